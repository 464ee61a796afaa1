#pragma once

#include "base/core/random.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "streams/cli/server/serve_options.h"

namespace app {

/// Converts the node's stores if the first release wrote them (docs/internals/formats/format-1.md).
/// Call it with the directory of the SQLite command log locked, before any store is opened.
core::Result<void> convert_format1(const ServeOptions& options, core::Random& random,
                                   core::WallMs now_ms);

/// Whether the journal of an interrupted conversion exists.
bool has_unfinished_conversion(const ServeOptions& options);

}  // namespace app
