#include "streams/adapters/postgres/replica_check.h"

#include <chrono>

#include "streams/adapters/postgres/session.h"

namespace adapters {
namespace {

constexpr auto kTimeout = std::chrono::seconds(3);

// Logical subscribers and base backups use WAL senders too, but cannot be promoted. Without
// pg_read_all_stats the state is null, so a running base backup is counted.
constexpr const char* kCount =
    "SELECT CASE WHEN current_setting('synchronous_standby_names') <> '' THEN 0 ELSE "
    "(SELECT count(*) FROM pg_catalog.pg_stat_replication AS sender "
    "WHERE state IS DISTINCT FROM 'backup' AND NOT EXISTS (SELECT FROM "
    "pg_catalog.pg_replication_slots WHERE active_pid = sender.pid AND slot_type = 'logical')) + "
    "(SELECT count(*) FROM pg_catalog.pg_replication_slots "
    "WHERE slot_type = 'physical' AND NOT active) END";

}  // namespace

core::Result<std::uint64_t> count_only_asynchronous_replicas(const PostgresPlace& place) {
  SqlSession session(place, kTimeout);
  const auto rows = session.run(kCount);
  if (rows) return rows->number(0, 0);
  return std::unexpected(error_of(rows.error(), SqlUse::looks, "list the replicas of", place.name));
}

}  // namespace adapters
