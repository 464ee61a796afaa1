#pragma once

#include "streams/cli/server/serve_options.h"

namespace app {

/// If the command log's tables or its file do not exist, checks that the node may create a cluster.
/// Admission repeats the check, but only after the log was created, and new tables stop the nodes
/// that still serve from a dropped database. Blocks.
///
/// conflict: a stored cluster prevents a new one. unknown: a store is unavailable.
core::Result<void> check_may_create_log(const ServeOptions& options);

}  // namespace app
