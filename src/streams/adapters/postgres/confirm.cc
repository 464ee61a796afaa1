#include "streams/adapters/postgres/confirm.h"

#include <fmt/format.h>

#include "streams/adapters/postgres/blockers.h"

namespace adapters {

/// A commit of its own, which is waited for: it covers all that was committed before, so also what
/// is visible to it.
SqlResult<SqlRows> select_confirmed(SqlSession& session, const std::string& table,
                                    const std::string& columns, const std::string& condition,
                                    const std::vector<SqlParameter>& parameters) {
  const std::string mark = fmt::format("/* clouduler confirms {} */", table);
  // One that waits for a standby does so for ever, also when nobody waits for it any more.
  const auto ended = session.run(
      "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep' "
      "AND starts_with(query, $1) AND state_change < clock_timestamp() - interval '3 seconds'",
      {sql_text(mark)});
  if (!ended) return std::unexpected(ended.error());
  auto rows = session.run(
      fmt::format("{} SELECT {}, (SELECT pg_logical_emit_message(true, 'clouduler', ''))::text "
                  "FROM {} WHERE {} AND {}",
                  mark, columns, table, condition, safely_written()),
      parameters);
  if (rows && session.was_warned()) return std::unexpected(unreplicated_commit());
  return rows;
}

SqlResult<bool> confirm(SqlSession& session, LogEnd end) {
  const auto rows =
      select_confirmed(session, session.place().table("log"), "idx", "idx = $1 AND checksum = $2",
                       {sql_number(core::raw(end.last)), sql_number(end.checksum)});
  if (!rows) return std::unexpected(rows.error());
  return rows->size() == 1;
}

}  // namespace adapters
