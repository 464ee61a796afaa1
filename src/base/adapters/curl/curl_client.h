#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/result.h"
#include "base/core/time.h"

// HTTP/1.1 through libcurl, for requests that need a proxy or run outside an event loop. Redirects
// are not followed, and failed requests are not retried.

namespace adapters {

struct CurlRequest {
  std::string method = "GET";
  std::string url;
  std::vector<std::pair<std::string, std::string>> headers;
  std::vector<core::Bytes> body;  // Of a PUT or POST.
  std::uint64_t max_response_bytes = 0;
  core::Time timeout{};          // Of the whole request. 0: none.
  core::Time connect_timeout{};  // 0: libcurl's default.
  core::Time stall_timeout{};    // The longest time without a transferred byte. 0: none.
  std::string ca_bundle;         // Empty: the system's.
  std::string socket_path;       // A Unix socket to use instead of the URL's host.
  std::string s3_login;          // ACCESS_KEY:SECRET_KEY, with which libcurl signs the request.
  bool may_use_proxy = false;
  /// At a timeout or a shutdown, libcurl does not wait for the thread of a hung DNS lookup.
  bool abandons_lookup = false;
  const std::atomic<bool>* cancel = nullptr;       // The request ends soon after this is set.
  std::shared_ptr<std::atomic<bool>> has_content;  // If given, it is set when a 2xx body begins.

  /// Adds a signature, on the thread that sends the request. A signed path is not normalized.
  std::function<void(CurlRequest&)> sign;
  /// Replaces `body`. Fills the buffer and returns the number of bytes, which is 0 at the end.
  std::function<core::Result<std::size_t>(std::span<char>)> produce;
  /// Receives the parts of a 200 response, which is then neither stored nor limited.
  std::function<core::Result<void>(std::string_view)> consume;
};

struct CurlResponse {
  int status = 0;                              // 0: no status line arrived.
  bool was_sent = false;                       // Part of the request left this machine.
  std::map<std::string, std::string> headers;  // Names in lower case.
  std::string body;
  std::string problem;        // Why the response is missing or incomplete. Otherwise empty.
  std::string brief_problem;  // The same without addresses and durations.
  bool is_untrusted = false;  // The server's certificate could not be verified.

  /// Empty if the header is missing.
  std::string header(const std::string& name) const;

  /// The Date header in seconds since 1970, or -1 if it is missing or malformed.
  std::int64_t date_sec() const;
};

/// Every request does this. Call it before constructing a static object whose destructor ends a
/// request, so that libcurl outlives that object.
void initialize_curl();

/// Blocks until the response has ended. Fails only with the error of a callback.
core::Result<CurlResponse> send_blocking(CurlRequest request);

/// Sends requests concurrently on its own thread, and reuses connections. The destructor ends the
/// remaining requests with a `problem`.
class CurlPool {
 public:
  using Callback = std::function<void(core::Result<CurlResponse>)>;

  /// Further requests wait in a queue.
  explicit CurlPool(std::size_t max_concurrent);
  CurlPool(const CurlPool&) = delete;
  CurlPool& operator=(const CurlPool&) = delete;
  ~CurlPool();

  /// Calls `done` once, on the pool's thread. Thread-safe.
  void send(CurlRequest request, Callback done);

 private:
  class Worker;
  std::unique_ptr<Worker> worker_;
};

struct CurlOrigin {
  std::string scheme;
  std::string host;
};

/// The server that libcurl would contact, in lower case. A security check must use this, because
/// another parser may find another host. Empty unless the URL is HTTP or HTTPS without a user name.
std::optional<CurlOrigin> curl_origin(const std::string& url);

}  // namespace adapters
