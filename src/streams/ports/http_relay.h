#pragma once

#include <string>

#include "base/ports/http.h"

namespace ports {

/// Has another server answer a request, for clients that cannot go there themselves.
class HttpRelay {
 public:
  virtual ~HttpRelay() = default;

  /// Sends the exchange's request on to `url` (its body is moved out) and its answer back, piece by
  /// piece. Redirects are followed. If nobody answers: 503, which says so if a change may have
  /// happened all the same. `is_live`: the answer waits for news. Runs on the exchange's thread.
  virtual Task<void> relay(HttpExchange& exchange, std::string url, bool is_live) = 0;

  /// Ends live reads that are under way, and those that come, as if the other servers were gone.
  /// All else gets its time, as at this server itself. From any thread.
  virtual void end_live_reads() = 0;
};

}  // namespace ports
