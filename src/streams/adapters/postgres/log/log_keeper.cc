#include "streams/adapters/postgres/log/log_keeper.h"

#include <fmt/format.h>

#include "streams/adapters/postgres/blockers.h"

namespace adapters {
namespace {

using core::Errc;

/// A transaction of several statements: of a node that stands still in between, the server ends it.
constexpr const char* kLimitPauses =
    "set_config('idle_in_transaction_session_timeout', '10000', true)";

// Appends of running nodes hold the table only briefly, but may wait for a standby.
constexpr int kReplaceLockTimeoutMs = 5'000;

}  // namespace

core::Result<void> LogKeeper::store_snapshot(const ports::LogSnapshot& snapshot,
                                             const std::string& expected_server) {
  const auto stored = store_in_transaction(snapshot, expected_server);
  if (stored) return {};
  // A transaction that is left open ends with its connection.
  session_.disconnect();
  return std::unexpected(
      error_of(stored.error(), SqlUse::changes, "store a snapshot in", session_.place().name));
}

core::Result<void> LogKeeper::replace(const ports::LogSnapshot& snapshot,
                                      const std::string& expected_server) {
  const auto replaced = replace_in_transaction(snapshot, expected_server);
  if (replaced) return {};
  session_.disconnect();
  const std::string& name = session_.place().name;
  if (replaced.error().end == SqlEnd::raced) {
    return core::fail(
        Errc::conflict,
        fmt::format("cannot replace the command log in PostgreSQL {}: it already reaches entry {}",
                    name, core::raw(snapshot.index)));
  }
  return std::unexpected(
      error_of(replaced.error(), SqlUse::changes, "replace the command log in", name));
}

/// Runs a statement that precedes the commit.
SqlResult<SqlRows> LogKeeper::step(const std::string& statement,
                                   const std::vector<SqlParameter>& parameters) {
  auto rows = session_.run(statement, parameters);
  // Until the last statement nothing has happened, whatever was lost.
  if (!rows && rows.error().end == SqlEnd::lost) rows.error().end = SqlEnd::refused;
  return rows;
}

/// Begins a transaction and inserts the snapshot. Returns false, without inserting it, if the
/// stored snapshot is at least as new.
SqlResult<bool> LogKeeper::begin_with_snapshot(const ports::LogSnapshot& snapshot,
                                               const std::string& expected_server) {
  const PostgresPlace& place = session_.place();
  const SqlParameter index = sql_number(core::raw(snapshot.index));
  if (auto begun = step("BEGIN"); !begun) return std::unexpected(begun.error());
  const auto server = step("SELECT " + server_identity_sql(place));
  if (!server) return std::unexpected(server.error());
  if (server->bytes(0, 0) != expected_server) {
    server_.note(server->bytes(0, 0));
    return std::unexpected(server_changed());
  }
  const auto added =
      step(fmt::format("INSERT INTO {0} SELECT $1, $2 WHERE {1} AND {2} IS NOT NULL AND "
                       "NOT EXISTS (SELECT FROM {0} WHERE idx >= $1) RETURNING idx",
                       place.table("snapshot"), safely_written(), kLimitPauses),
           {index, sql_number(snapshot.checksum)});
  // Another node that stores the same one at this moment does as well.
  if (!added) return std::unexpected(added.error());
  if (added->size() == 0) return false;
  std::uint64_t number = 0;
  for (const std::string& part : snapshot.parts) {
    auto stored =
        step(fmt::format("INSERT INTO {} VALUES ($1, $2, $3)", place.table("snapshot_part")),
             {index, sql_number(++number), sql_bytes(part)});
    if (!stored) return std::unexpected(stored.error());
  }
  return true;
}

SqlResult<void> LogKeeper::store_in_transaction(const ports::LogSnapshot& snapshot,
                                                const std::string& expected_server) {
  const auto is_added = begin_with_snapshot(snapshot, expected_server);
  if (!is_added) return std::unexpected(is_added.error());
  if (!*is_added) {
    auto ended = step("ROLLBACK");
    return ended ? SqlResult<void>() : SqlResult<void>(std::unexpected(ended.error()));
  }
  auto dropped =
      step(fmt::format("DELETE FROM {} WHERE idx < $1", session_.place().table("snapshot")),
           {sql_number(core::raw(snapshot.index))});
  if (!dropped) return std::unexpected(dropped.error());
  auto committed = session_.run("COMMIT");
  if (!committed) return std::unexpected(committed.error());
  return {};
}

/// `raced`: the log already reaches the snapshot's index.
SqlResult<void> LogKeeper::replace_in_transaction(const ports::LogSnapshot& snapshot,
                                                  const std::string& expected_server) {
  const auto is_added = begin_with_snapshot(snapshot, expected_server);
  if (!is_added) return std::unexpected(is_added.error());
  if (!*is_added) return std::unexpected(SqlError{SqlEnd::raced, "a newer snapshot exists"});
  // One message takes the lock and commits: running nodes terminate a session that holds this lock
  // while it waits for its client.
  const PostgresPlace& place = session_.place();
  const auto committed = session_.run_script(fmt::format(
      "SET LOCAL lock_timeout = {5};"
      "LOCK TABLE {0} IN EXCLUSIVE MODE;"
      "DO $$ BEGIN IF EXISTS (SELECT FROM {0} WHERE idx >= {2}) THEN RAISE unique_violation; END "
      "IF; END $$;"
      "DELETE FROM {0};"
      "DELETE FROM {1} WHERE idx < {2};"
      "INSERT INTO {0} VALUES ({2}, '{3}', '');"
      "SELECT pg_notify('{4}', '');"
      "COMMIT",
      place.table("log"), place.table("snapshot"), core::raw(snapshot.index),
      static_cast<std::int64_t>(snapshot.checksum), place.channel(), kReplaceLockTimeoutMs));
  if (!committed) return std::unexpected(committed.error());
  if (session_.was_warned()) return std::unexpected(unreplicated_commit());
  return {};
}

core::Result<bool> LogKeeper::truncate(core::Index upto, std::size_t limit) {
  const PostgresPlace& place = session_.place();
  const auto failed = [&](const SqlError& error) {
    return std::unexpected(
        error_of(error, SqlUse::changes, "truncate the command log in", place.name));
  };
  const auto stored =
      session_.run(fmt::format("SELECT coalesce(max(idx), 0) FROM {}", place.table("snapshot")));
  if (!stored) return failed(stored.error());
  if (core::raw(upto) > stored->number(0, 0)) {
    return core::fail(Errc::invalid,
                      fmt::format("cannot truncate up to entry {} of the command log in PostgreSQL "
                                  "{}: the entry is beyond its snapshot, which ends at entry {}",
                                  core::raw(upto), place.name, stored->number(0, 0)));
  }
  const auto dropped = session_.run(
      fmt::format("WITH target AS (SELECT least($1, min(idx) + $2) AS idx FROM {0}), "
                  "dropped AS (DELETE FROM {0} WHERE idx < (SELECT idx FROM target) AND {1} "
                  "RETURNING idx) SELECT (SELECT idx FROM target), count(*) FROM dropped",
                  place.table("log"), safely_written()),
      {sql_number(core::raw(upto)), sql_number(limit)});
  if (!dropped) return failed(dropped.error());
  return dropped->number(0, 0) >= core::raw(upto);
}

}  // namespace adapters
