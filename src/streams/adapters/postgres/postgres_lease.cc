#include "streams/adapters/postgres/postgres_lease.h"

#include <fmt/format.h>

#include "streams/adapters/postgres/blockers.h"

namespace adapters {
namespace {

core::Life holder_in(const SqlRows& rows) {
  return {core::NodeId{static_cast<std::uint32_t>(rows.number(0, 0))},
          core::Epoch{rows.number(0, 1)}};
}

}  // namespace

using ports::Task;

core::Result<SqlRows> PostgresLease::run(SqlUse use, const std::string& statement,
                                         const std::vector<SqlParameter>& parameters) {
  auto rows = session_.run(statement, parameters);
  if (!rows && rows.error().end == SqlEnd::blocked) {
    (void)end_blockers(session_, "lease");
    rows = session_.run(statement, parameters);
  }
  if (rows) return std::move(*rows);
  return std::unexpected(error_of(rows.error(), use, "access the lease in", session_.place().name));
}

/// $1 node, $2 epoch, $3 microseconds. The row is written in any case: only so does the statement
/// see what another one made of it a moment ago. clock_timestamp() and not now(), which is of
/// before it waited.
///
/// Another node's lease is shortened to `ttl` plus a margin for nodes with a longer TTL. Otherwise
/// a dead node would keep a lease that it renewed while the database's clock was ahead.
Task<core::Result<core::Life>> PostgresLease::acquire(core::Life self, core::Time ttl) {
  const std::string free =
      "(held.expires <= clock_timestamp() OR held.node = $1 AND held.epoch <= $2)";
  std::string statement = fmt::format(
      "INSERT INTO {0} AS held (id, node, epoch, expires) "
      "SELECT 1, $1, $2, clock_timestamp() + $3 * interval '1 microsecond' WHERE {2} "
      "ON CONFLICT (id) DO UPDATE SET "
      "node = CASE WHEN {1} THEN excluded.node ELSE held.node END, "
      "epoch = CASE WHEN {1} THEN excluded.epoch ELSE held.epoch END, "
      "expires = CASE WHEN {1} THEN excluded.expires ELSE LEAST(held.expires, "
      "clock_timestamp() + $3 * interval '1 microsecond' + interval '30 seconds') END "
      "RETURNING node, epoch",
      session_.place().table("lease"), free, safely_written());
  auto work = [this, statement = std::move(statement), self, ttl]() -> core::Result<core::Life> {
    TRY(const SqlRows rows, run(SqlUse::changes, statement,
                                {sql_number(raw(self.node)), sql_number(raw(self.epoch)),
                                 sql_number(static_cast<std::uint64_t>(ttl.count()))}));
    return holder_in(rows);
  };
  return thread_.run(std::move(work));
}

Task<core::Result<void>> PostgresLease::release(core::Life self) {
  std::string statement = fmt::format("DELETE FROM {} WHERE node = $1 AND epoch = $2 AND {}",
                                      session_.place().table("lease"), safely_written());
  auto work = [this, statement = std::move(statement), self]() -> core::Result<void> {
    const auto done =
        run(SqlUse::changes, statement, {sql_number(raw(self.node)), sql_number(raw(self.epoch))});
    if (!done) return std::unexpected(done.error());
    return {};
  };
  return thread_.run(std::move(work));
}

Task<core::Result<std::optional<core::Life>>> PostgresLease::holder() {
  using Holder = std::optional<core::Life>;
  std::string statement =
      fmt::format("SELECT node, epoch FROM {} WHERE expires > clock_timestamp()",
                  session_.place().table("lease"));
  auto work = [this, statement = std::move(statement)]() -> core::Result<Holder> {
    TRY(const SqlRows rows, run(SqlUse::looks, statement, {}));
    return rows.size() == 0 ? Holder() : Holder(holder_in(rows));
  };
  return thread_.run(std::move(work));
}

}  // namespace adapters
