#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/http/target.h"
#include "base/ports/http.h"
#include "base/ports/timers.h"
#include "streams/engine/stream_service.h"
#include "streams/http/metrics.h"
#include "streams/http/serve_thread.h"
#include "streams/protocol/http/read.h"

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
  using Response = core::HttpResponse;

  /// The stream that is meant, empty if they are to be listed; or the answer, whatever else the
  /// request holds.
  tl::expected<std::string, Response> name_in(core::HttpMethod method, const http::Target& target);
  ports::Task<std::optional<Response>> judge_append(ServeThread& thread,
                                                    const core::HttpRequest& request,
                                                    std::string name);
  ports::Task<void> get(ServeThread& thread, ports::HttpExchange& exchange, std::string name,
                        http::Target target);
  ports::Task<Response> append(ServeThread& thread, const core::HttpRequest& request,
                               std::string name, std::string_view query);
  ports::Task<Response> create(ServeThread& thread, const core::HttpRequest& request,
                               std::string name, std::string_view path);
  ports::Task<Response> refuse_for_topic(ServeThread& thread, std::string name, std::size_t bytes);
  ports::Task<Response> trim(ServeThread& thread, std::string name, core::Offset before,
                             std::string_view target);
  ports::Task<Response> head(ServeThread& thread, const core::HttpRequest& request,
                             std::string name);
  ports::Task<Response> remove(ServeThread& thread, std::string name, std::string_view target);
  ports::Task<Response> list(ServeThread& thread, std::string_view target, std::string_view query);
  void finish(ports::HttpExchange& exchange, core::HttpMethod method, Response response);

  StreamService& service_;
  const ports::Timers& clock_;
  HttpMetrics& metrics_;
  ServeOptions options_;
  std::vector<ports::asio::any_io_executor> executors_;
  std::vector<std::unique_ptr<ServeThread>> threads_;
};

}  // namespace drivers
