#pragma once

#include <string>
#include <vector>

#include "streams/adapters/postgres/log/log_end.h"
#include "streams/adapters/postgres/session.h"

namespace adapters {

/// Runs `SELECT columns FROM table WHERE condition` in a transaction whose commit waits for the
/// synchronous standbys, so that all returned rows are durable. The result has one extra column at
/// its end. Fails with `lost` if the wait was cancelled or timed out.
SqlResult<SqlRows> select_confirmed(SqlSession& session, const std::string& table,
                                    const std::string& columns, const std::string& condition,
                                    const std::vector<SqlParameter>& parameters);

/// Whether the entry at `end` is in the log, and as durable as one whose append was answered. What
/// can be read need not be: a session that is ended while it waits for a synchronous standby leaves
/// its entry behind, on the primary alone, and so does a restart of the server.
SqlResult<bool> confirm(SqlSession& session, LogEnd end);

}  // namespace adapters
