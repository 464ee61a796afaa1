#pragma once

#include <string>

#include "base/http/http_message.h"
#include "base/ports/http.h"
#include "streams/http/serve_thread.h"
#include "streams/protocol/http/read.h"

namespace drivers {

/// Waits for something new and answers it, or that there is nothing, after the timeout.
ports::Task<core::HttpResponse> long_poll(ServeThread& thread, ports::HttpExchange& exchange,
                                          std::string name, durable::ReadQuery query);

/// Streams events until the stream or the time ends, or the peer is gone. Returns the status; an
/// answer that is no event stream was given with respond().
ports::Task<unsigned> stream_events(ServeThread& thread, ports::HttpExchange& exchange,
                                    std::string name, durable::ReadQuery query);

}  // namespace drivers
