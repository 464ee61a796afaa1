#include "streams/adapters/postgres/blockers.h"

#include <fmt/format.h>

namespace adapters {
namespace {

// A transaction of ours is one statement: it takes milliseconds, but for a slow disk.
constexpr int kPatienceMs = 300;

}  // namespace

std::string safely_written() {
  return fmt::format(
      "(SELECT set_config('synchronous_commit', CASE current_setting('synchronous_commit') "
      "WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END, true) || "
      // A cancelled wait for a standby is reported only by a warning, which a role may suppress.
      "set_config('client_min_messages', 'warning', true) || "
      "set_config('lock_timeout', '{}', true)) IS NOT NULL",
      kPatienceMs);
}

SqlResult<void> end_blockers(SqlSession& session, const std::string& table) {
  // pg_blocking_pids() tells only while somebody waits. What can be in the way of a writer is known
  // without it: whoever has written to the table, or locked it against writers.
  const auto ended = session.run(
      "SELECT count(pg_terminate_backend(pid)) FROM (SELECT DISTINCT l.pid "
      "FROM pg_locks l JOIN pg_stat_activity a ON a.pid = l.pid "
      "JOIN pg_class c ON c.oid = l.relation JOIN pg_namespace n ON n.oid = c.relnamespace "
      "WHERE l.locktype = 'relation' AND l.granted AND n.nspname = $1 AND c.relname = $3 "
      "AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database()) "
      "AND (l.mode = 'RowExclusiveLock' AND a.backend_xid IS NOT NULL OR l.mode IN "
      "('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')) "
      "AND a.wait_event_type = 'Client' AND l.pid <> pg_backend_pid() "
      "AND a.state_change < clock_timestamp() - $2 * interval '1 millisecond') AS stuck",
      {sql_text(session.place().schema), sql_number(kPatienceMs), sql_text(table)});
  if (!ended) return std::unexpected(ended.error());
  return {};
}

}  // namespace adapters
