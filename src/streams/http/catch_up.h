#pragma once

#include <string>

#include "base/ports/http.h"
#include "streams/http/serve_thread.h"
#include "streams/protocol/http/read.h"

namespace drivers {

/// Answers a read that does not wait: everything up to the tail that it saw at its start, however
/// much that is, with no more of it in memory than one chunk. A fault on the way breaks the
/// connection, so that nobody takes a part for the whole. Returns the status.
///
/// A part alone is answered if the client or `--max-answer-bytes` wants it so, or if what follows
/// the first part cannot be read: the next request begins there and is told why.
ports::Task<unsigned> catch_up(ServeThread& thread, ports::HttpExchange& exchange, std::string name,
                               durable::ReadQuery query);

}  // namespace drivers
