#pragma once

#include "adapters/postgres/log_end.h"
#include "adapters/postgres/session.h"

namespace adapters {

/// Whether the entry at `end` is in the log, and as durable as one whose append was answered. What
/// can be read need not be: a session that is ended while it waits for a synchronous standby leaves
/// its entry behind, on the primary alone, and so does a restart of the server.
SqlResult<bool> confirm(SqlSession& session, LogEnd end);

}  // namespace adapters
