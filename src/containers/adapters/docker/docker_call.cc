#include "containers/adapters/docker/docker_call.h"

#include <fmt/format.h>

#include <utility>

namespace adapters {
namespace {

// A list of ten thousand containers with their labels has some twenty.
constexpr std::size_t kMaxDockerResponseBytes = std::size_t{64} << 20;

}  // namespace

DockerCall::DockerCall(ports::asio::any_io_executor executor, std::string socket_path)
    : client_(std::move(executor), "docker", "",
              {.socket_path = socket_path, .server_name = "Docker at " + socket_path}) {}

ports::Task<core::Result<unsigned>> DockerCall::begin(core::HttpMethod method, std::string target,
                                                      std::string body, core::Time limit,
                                                      core::HttpHeaderText headers) {
  HttpCall call{method, std::move(target), std::move(headers), std::move(body)};
  call.headers.add("Connection", "close");
  if (method == core::HttpMethod::post) call.headers.add("Content-Type", "application/json");
  client_.finish_within(limit);
  CO_TRY(answer_, co_await client_.begin(std::move(call)));
  co_return answer_.status;
}

ports::Task<core::Result<std::string>> DockerCall::read_some(core::Time limit) {
  if (limit > core::Time(0)) client_.finish_within(limit);
  return client_.read_some();
}

ports::Task<core::Result<DockerAnswer>> DockerCall::finish() {
  for (;;) {
    CO_TRY(const std::string piece, co_await client_.read_some());
    if (piece.empty()) co_return std::move(answer_);
    answer_.body += piece;
    if (answer_.body.size() > kMaxDockerResponseBytes) {
      co_return core::fail(
          core::Errc::limit,
          fmt::format("the response from Docker is larger than {} bytes", kMaxDockerResponseBytes));
    }
  }
}

}  // namespace adapters
