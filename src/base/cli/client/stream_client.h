#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/adapters/http/client.h"
#include "base/cli/client/endpoints.h"
#include "base/core/result.h"
#include "base/ports/task.h"

namespace app {

using HeaderList = std::vector<std::pair<std::string, std::string>>;

/// `/v1/stream/NAME`, escaped; `name` may begin with a slash.
std::string stream_target(std::string_view name);

/// Of a query's value.
std::string escaped(std::string_view text);

/// Of a path: slashes stay.
std::string escaped_path(std::string_view text);

/// `404 Not Found: no such stream`: the answer's status and the first line of its body.
std::string describe(const adapters::HttpAnswer& answer);

/// What an unexpected answer means to the caller. 404 and 410 are not_found, 409 conflict, 429 and
/// 503 unavailable, other 5xx unknown, the rest invalid; the context is describe().
core::Error error_of(const adapters::HttpAnswer& answer);

std::string field_of(const adapters::HttpAnswer& answer, std::string_view name);

/// Whether the answer says that nothing was done and that it may be tried again, here or elsewhere.
bool is_undone(const adapters::HttpAnswer& answer);

/// Talks to a node about streams; one call at a time. Follows 307 to a stream's owner. A token goes
/// nowhere but over TLS, or to this machine.
/// Errors as HttpClient has them; answers of any status are values.
class StreamClient {
 public:
  /// Of several endpoints one is asked until it does not answer or says 503, then the next one, for
  /// the same request too unless something of it may have been done.
  /// `first`: where to begin, modulo their number, so that many clients spread.
  StreamClient(ports::asio::any_io_executor executor, Endpoints endpoints,
               adapters::HttpClientOptions options = {}, std::size_t first = 0);

  ports::Task<core::Result<adapters::HttpAnswer>> call(core::HttpMethod method, std::string target,
                                                       HeaderList headers = {},
                                                       std::string body = {});

  /// Sends HEAD. Its response has no body, so the reason for a refused credential is added as one.
  ports::Task<core::Result<adapters::HttpAnswer>> head(std::string target);

  /// Reads the head only; the rest by read_some().
  ports::Task<core::Result<adapters::HttpAnswer>> begin(std::string target);
  ports::Task<core::Result<std::string>> read_some();

  /// Drops all connections.
  void close();

 private:
  enum class Part : std::uint8_t { whole, head };
  ports::Task<core::Result<adapters::HttpAnswer>> enter(Part part, adapters::HttpCall call);
  ports::Task<core::Result<adapters::HttpAnswer>> follow(Part part, adapters::HttpCall call);
  core::Result<adapters::HttpClient*> connection(const HttpUrl& url);

  ports::asio::any_io_executor executor_;
  Endpoints endpoints_;
  std::size_t entry_;  // Which of them is asked first.
  adapters::HttpClientOptions options_;
  std::map<std::string, std::unique_ptr<adapters::HttpClient>> connections_;
  adapters::HttpClient* begun_ = nullptr;
};

}  // namespace app
