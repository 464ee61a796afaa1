#pragma once

#include <cstdint>
#include <functional>

#include "base/core/result.h"

namespace app {

/// Calls `listen` until it has its port, for ten seconds: whoever had it before may still be
/// ending, or a connection that goes out may have been given it by the system; both pass. Blocks.
core::Result<std::uint16_t> take_port(const std::function<core::Result<std::uint16_t>()>& listen);

/// Like take_port(), for a port that the process can run without: retries once, after a second, and
/// logs nothing. conflict: the port is taken.
core::Result<std::uint16_t> try_port(const std::function<core::Result<std::uint16_t>()>& listen);

}  // namespace app
