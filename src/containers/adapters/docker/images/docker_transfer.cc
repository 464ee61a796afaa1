#include "containers/adapters/docker/images/docker_transfer.h"

#include <fmt/format.h>

#include "base/adapters/curl/curl_client.h"
#include "containers/adapters/docker/docker_request.h"

namespace adapters {

core::Result<void> run_transfer(const DockerTransfer& transfer) {
  // Docker sends nothing while it prepares or unpacks a large image.
  constexpr core::Time kMaxStall = std::chrono::minutes(30);
  constexpr std::size_t kMaxErrorBodyBytes = 64 << 10;
  CurlRequest request;
  request.url = "http://docker" + transfer.target;
  request.socket_path = transfer.socket_path;
  request.stall_timeout = kMaxStall;
  request.max_response_bytes = kMaxErrorBodyBytes;
  request.consume = transfer.consume;
  if (transfer.produce) {
    request.method = "POST";
    request.headers.emplace_back("Content-Type", "application/x-tar");
    request.produce = transfer.produce;
  }
  TRY(const CurlResponse response, send_blocking(std::move(request)));
  if (response.status > 200) {
    return std::unexpected(docker::error_of(
        {.status = static_cast<unsigned>(response.status), .fields = {}, .body = response.body}));
  }
  if (response.problem.empty()) return {};
  return core::fail(core::Errc::unknown,
                    fmt::format("Docker at {}: {}", transfer.socket_path, response.brief_problem));
}

}  // namespace adapters
