#pragma once

#include "base/core/result.h"
#include "base/ports/command_log.h"
#include "base/ports/task.h"
#include "streams/cli/server/serve_options.h"
#include "streams/node/fsck/findings.h"

namespace app {

/// Looks at the command log, and at the write-ahead logs and data objects where `options` says that
/// they are. Opens them without a trace and changes nothing. An error is what kept it from looking.
///
/// `is_running`: their node works with them meanwhile. What changes under the look may then be
/// called damaged, but not twice in the same words.
ports::Task<core::Result<void>> check_all(ports::CommandLog& log, drivers::FindingSink& sink,
                                          const ServeOptions& options, bool is_running);

}  // namespace app
