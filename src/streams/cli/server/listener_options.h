#pragma once

#include "base/cli/flags.h"
#include "streams/cli/server/serve_options.h"

namespace app {

/// Where `serve` is reached, by whom, and what others are told. invalid: one line, as of
/// parse_serve_options().
core::Result<void> parse_listeners(const Flags& flags, ServeOptions& options);

}  // namespace app
