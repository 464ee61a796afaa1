#pragma once

#include <string>

#include "streams/adapters/postgres/session.h"

namespace adapters {

/// A condition for statements that write, `(…) IS NOT NULL`, whose evaluation makes their
/// transaction durable before it is answered, whatever the role, the session or a pooler has set,
/// and lets it wait for others at most a moment. Rule P11.
std::string safely_written();

/// For whoever was told `blocked`: ends the sessions that hold what a writer of that table of ours
/// needs and wait for their own client meanwhile, so that a node that stands still stops nobody.
/// What they did is rolled back. Sessions that are at work, or wait for a replica, are left alone.
SqlResult<void> end_blockers(SqlSession& session, const std::string& table);

}  // namespace adapters
