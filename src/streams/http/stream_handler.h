#pragma once

#include <memory>
#include <vector>

#include "base/http/route_table.h"
#include "base/ports/http.h"
#include "base/ports/timers.h"
#include "streams/engine/stream_service.h"
#include "streams/http/metrics.h"
#include "streams/http/serve_thread.h"

namespace drivers {

/// Durable Streams over HTTP (docs/reference/http.md): parses on the network thread, asks the
/// service on the logic thread, answers on the network thread. Outlives the server that calls it.
class StreamHandler : public ports::HttpHandler {
 public:
  /// `threads`: the server's network threads, in their order. `clock`: only its now() and
  /// wall_now() are used, from any thread.
  StreamHandler(StreamService& service, ports::asio::any_io_executor logic,
                const std::vector<ports::asio::any_io_executor>& threads,
                const ports::Timers& clock, HttpMetrics& metrics, ServeOptions options);

  ports::Task<void> handle(ports::HttpExchange& exchange) override;
  ports::Task<bool> refuse(ports::HttpExchange& exchange) override;

  /// Live reads end, those that wait with 503, and so do new ones. From any thread.
  void end_live_reads();

 private:
  ServeOptions options_;
  std::vector<ports::asio::any_io_executor> executors_;
  std::vector<std::unique_ptr<ServeThread>> threads_;
};

/// The routes of the stream listener.
const http::RouteTable& stream_routes();

/// The rights that a request to the stream listener needs: its row's grant, over the names that it
/// uses.
std::vector<permit::Need> stream_needs(const core::HttpRequest& request,
                                       const durable::StreamRoots& roots);

}  // namespace drivers
