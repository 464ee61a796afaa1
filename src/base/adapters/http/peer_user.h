#pragma once

#include <sys/types.h>

#include "base/core/result.h"
#include "base/ports/http.h"

namespace adapters {

/// Returns the user who owns the client's end of a loopback connection. `exchange` must come
/// directly from HttpServer. Does not block. Fails if the client has closed its socket, or if the
/// kernel lacks socket diagnostics.
core::Result<uid_t> peer_user(const ports::HttpExchange& exchange);

}  // namespace adapters
