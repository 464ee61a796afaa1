#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/time.h"
#include "base/http/http_message.h"
#include "base/ports/request_memory.h"
#include "base/ports/task.h"

namespace ports {

using core::HttpRequest;
using core::HttpResponse;

enum class HttpWake {
  woken,  // wake() was called.
  timeout,
  peer_gone,  // Nobody is there to answer any more: return from the handler.
};

/// One request and the answer to it. Belongs to one network thread; all calls come from there.
class HttpExchange {
 public:
  HttpExchange() = default;
  HttpExchange(const HttpExchange&) = delete;
  HttpExchange& operator=(const HttpExchange&) = delete;
  virtual ~HttpExchange() = default;

  /// The handler may move parts of it out, the body above all.
  virtual HttpRequest& request() = 0;

  /// Which network thread this is: 0, 1, 2 ... as in HttpHandler's notes.
  virtual std::size_t thread() const = 0;

  /// The whole answer; sent when the handler returns. The last call counts.
  virtual void respond(HttpResponse response) = 0;

  /// Begins an answer of unknown length; the head goes out with the first write(). The body of
  /// `head` must be empty. It is complete when the handler returns.
  virtual void begin(HttpResponse head) = 0;

  /// Sends a piece of the body in one go and returns once the system has taken it. False: the peer
  /// is gone, or took nothing for too long; nothing more can be written.
  virtual Task<bool> write(std::vector<core::Bytes> parts) = 0;

  /// After begin() with status 101 the connection is upgraded: write() sends its bytes unchanged
  /// and without a time limit, and read() returns the next bytes from the peer. One read() and one
  /// write() may be in progress together; abort() ends both. An empty result means that the peer is
  /// gone or sent nothing for `timeout`.
  virtual Task<std::string> read(core::Time timeout);

  /// Closes the connection at once, so that the peer sees an incomplete response.
  virtual void abort() = 0;

  /// Waits for wake(), the end of `timeout`, or the loss of the peer. A wake() that came since the
  /// last wait counts.
  virtual Task<HttpWake> wait(core::Time timeout) = 0;

  /// Ends the present or the next wait().
  virtual void wake() = 0;

  /// The connection's share of the memory for requests. The connection itself counts the request's
  /// body, and the part of a stalled response that the handler has not counted.
  virtual MemoryAccount memory() const { return {}; }

  /// When the request's credential expires. No record may be sent from then on.
  virtual std::optional<core::WallMs> credential_expiry_ms() const { return std::nullopt; }
};

/// Answers requests. `handle` runs on the connection's network thread, one request of a connection
/// at a time; the exchange outlives the returned coroutine.
class HttpHandler {
 public:
  virtual ~HttpHandler() = default;
  virtual Task<void> handle(HttpExchange& exchange) = 0;

  /// The head of a request is here, and a body follows that is worth sparing: it is long, or the
  /// client asked whether to send it. True: it was refused, by respond(), and nothing more of it is
  /// wanted. `handle` is called for all others; the request must be left as it is.
  virtual Task<bool> refuse(HttpExchange& exchange);
};

}  // namespace ports
