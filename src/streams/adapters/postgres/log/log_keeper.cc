#include "streams/adapters/postgres/log/log_keeper.h"

#include <fmt/format.h>

#include "streams/adapters/postgres/blockers.h"

namespace adapters {
namespace {

using core::Errc;

/// A transaction of several statements: of a node that stands still in between, the server ends it.
constexpr const char* kLimitPauses =
    "set_config('idle_in_transaction_session_timeout', '10000', true)";

}  // namespace

core::Result<void> LogKeeper::store_snapshot(const ports::LogSnapshot& snapshot) {
  const auto stored = store_in_transaction(snapshot);
  if (stored) return {};
  // A transaction that is left open ends with its connection.
  session_.disconnect();
  return tl::unexpected(
      error_of(stored.error(), SqlUse::changes, "store a snapshot in", session_.place().name));
}

SqlResult<void> LogKeeper::store_in_transaction(const ports::LogSnapshot& snapshot) {
  const std::string heads = session_.place().table("snapshot");
  const std::string parts = session_.place().table("snapshot_part");
  const auto step = [this](const std::string& statement,
                           const std::vector<SqlParameter>& parameters = {}) -> SqlResult<SqlRows> {
    auto rows = session_.run(statement, parameters);
    // Until the last statement nothing has happened, whatever was lost.
    if (!rows && rows.error().end == SqlEnd::lost) rows.error().end = SqlEnd::refused;
    return rows;
  };
  const SqlParameter index = sql_number(core::raw(snapshot.index));
  if (auto begun = step("BEGIN"); !begun) return tl::unexpected(begun.error());
  const auto added =
      step(fmt::format("INSERT INTO {0} SELECT $1, $2 WHERE {1} AND {2} IS NOT NULL AND "
                       "NOT EXISTS (SELECT FROM {0} WHERE idx >= $1) RETURNING idx",
                       heads, safely_written(), kLimitPauses),
           {index, sql_number(snapshot.checksum)});
  // Another node that stores the same one at this moment does as well.
  if (!added) return tl::unexpected(added.error());
  if (added->size() == 0) {
    auto ended = step("ROLLBACK");
    return ended ? SqlResult<void>() : SqlResult<void>(tl::unexpected(ended.error()));
  }
  std::uint64_t number = 0;
  for (const std::string& part : snapshot.parts) {
    auto stored = step(fmt::format("INSERT INTO {} VALUES ($1, $2, $3)", parts),
                       {index, sql_number(++number), sql_bytes(part)});
    if (!stored) return tl::unexpected(stored.error());
  }
  auto dropped = step(fmt::format("DELETE FROM {} WHERE idx < $1", heads), {index});
  if (!dropped) return tl::unexpected(dropped.error());
  auto committed = session_.run("COMMIT");
  if (!committed) return tl::unexpected(committed.error());
  return {};
}

core::Result<bool> LogKeeper::truncate(core::Index upto, std::size_t limit) {
  const PostgresPlace& place = session_.place();
  const auto failed = [&](const SqlError& error) {
    return tl::unexpected(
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
