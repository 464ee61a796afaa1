#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/adapters/tls/trust.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/http/http_message.h"
#include "base/ports/task.h"

namespace adapters {

/// An http or https URL, taken apart.
struct HttpUrl {
  std::string host;  // Without the brackets of an IPv6 address.
  std::string port;
  std::string target;  // Path and query; "/" if the URL has none.
  bool is_secure = false;
  bool operator==(const HttpUrl&) const = default;
};

core::Result<HttpUrl> parse_http_url(std::string_view text);

struct HttpClientOptions {
  core::Time connect_timeout = std::chrono::seconds(5);
  core::Time silence_timeout = std::chrono::seconds(60);  // Without a byte while one is expected.
  std::size_t max_body = std::size_t{1} << 30;            // Of request(): more is Errc::limit.
  /// Whether a request is sent again if a kept-alive connection turns out to be dead, which nobody
  /// hears of: not for who must know that the first one may have arrived.
  bool repeats = true;
  std::shared_ptr<TlsTrust> tls{};  // By whom the server is to be vouched for; null: no TLS.
  /// If not empty, the client connects to this Unix socket; the host is only the Host header.
  std::string socket_path{};
  std::string server_name{};  // Names the server in errors. Empty: HOST:PORT.
  /// If set, the client calls this instead of connecting, and owns the stream socket that it
  /// returns. The host is only the Host header.
  std::function<core::Result<int>()> dial{};
};

struct HttpCall {
  core::HttpMethod method = core::HttpMethod::get;
  std::string target;            // Path and query, encoded.
  core::HttpHeaderText headers;  // Host and Content-Length are added.
  std::string body;
};

struct HttpAnswer {
  unsigned status = 0;
  core::HttpFields fields;
  std::string body;
};

/// One HTTP/1.1 connection to one server, kept alive between calls and made again when it is gone.
/// One call at a time; all of it on the executor it was given.
///
/// Errors: unavailable: nothing of the request was acted on (no connection; or a kept-alive one
/// that the server had closed, tried again once on a fresh one if it is safe).
/// unknown: it was sent, and no complete answer came. limit: the body is larger than max_body.
class HttpClient {
 public:
  HttpClient(ports::asio::any_io_executor executor, std::string host, std::string port,
             HttpClientOptions options = {});
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;
  ~HttpClient();

  /// Sends and reads the whole answer.
  ports::Task<core::Result<HttpAnswer>> request(HttpCall call);

  /// Sends and reads the head only; the body follows by read_some().
  ports::Task<core::Result<HttpAnswer>> begin(HttpCall call);

  /// The next piece of the body that begin() left; empty at its end. A piece of a chunked body is
  /// whatever arrived, not a chunk.
  ports::Task<core::Result<std::string>> read_some();

  /// If begin() sent an Upgrade header and returned status 101, the connection is upgraded:
  /// read_some() returns the server's bytes unchanged, and write() sends bytes without a time
  /// limit. One of each may be in progress together.
  ports::Task<core::Result<void>> write(std::string bytes);

  /// Closes the sending side of an upgraded connection without TLS.
  void shutdown_send();

  /// Everything from now on must finish within `limit`. Replaces the timeouts of the options, and
  /// any earlier limit.
  void finish_within(core::Time limit);

  /// Drops the connection; a call in progress fails with unknown.
  void close();

 private:
  class Connection;
  std::shared_ptr<Connection> connection_;
};

}  // namespace adapters
