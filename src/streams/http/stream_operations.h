#pragma once

#include <optional>
#include <string>

#include "base/drivers/router/router.h"
#include "streams/http/serve_thread.h"

/// The operations of Durable Streams. Each runs on the request's network thread, and `name` is the
/// stream's stored name.
namespace drivers::stream_ops {

/// Counts the request and sends its response.
void finish(ServeThread& thread, ports::HttpExchange& exchange, core::HttpResponse response);

/// Sends the response itself, because it may be streamed.
ports::Task<void> read_stream(ServeThread& thread, const RouteCall& call, std::string name);

ports::Task<core::HttpResponse> append_or_trim(ServeThread& thread, const RouteCall& call,
                                               std::string name);
ports::Task<core::HttpResponse> create_stream(ServeThread& thread, const RouteCall& call,
                                              std::string name);
ports::Task<core::HttpResponse> describe_stream(ServeThread& thread, const RouteCall& call,
                                                std::string name);
ports::Task<core::HttpResponse> delete_stream(ServeThread& thread, const RouteCall& call,
                                              std::string name);
ports::Task<core::HttpResponse> list_streams(ServeThread& thread, const RouteCall& call,
                                             std::string name);

/// Returns the refusal of an append, if its headers alone decide it.
ports::Task<std::optional<core::HttpResponse>> judge_append(ServeThread& thread,
                                                            const core::HttpRequest& request,
                                                            std::string name);

}  // namespace drivers::stream_ops
