#include "containers/adapters/docker/exec/docker_streams.h"

#include <utility>

#include "containers/adapters/docker/docker_request.h"

namespace adapters {
namespace {

/// A command may be silent for any time.
constexpr core::Time kExecLifetime = std::chrono::hours(24 * 3650);
constexpr std::size_t kDockerFrameHeader = 8;

}  // namespace

DockerStreams::DockerStreams(DockerApi& api, bool has_terminal)
    : api_(api),
      has_terminal_(has_terminal),
      client_(api.executor(), "docker", "",
              {.socket_path = api.socket_path(), .server_name = "Docker at " + api.socket_path()}) {
}

ports::Task<core::Result<void>> DockerStreams::open(std::string target, std::string body) {
  CO_TRY(const std::string version, co_await api_.version());
  HttpCall call;
  call.method = core::HttpMethod::post;
  call.target = version + target;
  call.headers.add_lines(
      "Upgrade: tcp\r\nConnection: Upgrade\r\nContent-Type: application/json\r\n");
  call.body = std::move(body);
  client_.finish_within(kExecStepTimeout);
  CO_TRY(HttpAnswer answer, co_await client_.begin(std::move(call)));
  if (answer.status != 101) {
    CO_TRY(answer.body, co_await client_.read_some());
    co_return std::unexpected(docker::error_of(answer));
  }
  client_.finish_within(kExecLifetime);
  co_return core::Result<void>();
}

ports::Task<core::Result<ports::ExecOutput>> DockerStreams::read() {
  for (;;) {
    ports::ExecOutput output = take_output();
    if (!output.bytes.empty()) co_return output;
    CO_TRY(const std::string bytes, co_await client_.read_some());
    if (bytes.empty() && (frame_left_ != 0 || !received_.empty())) {
      co_return core::fail(core::Errc::unknown, "Docker cut off the command's output");
    }
    if (bytes.empty()) co_return output;
    received_ += bytes;
  }
}

ports::Task<core::Result<void>> DockerStreams::write(std::string bytes) {
  if (!bytes.empty()) co_return co_await client_.write(std::move(bytes));
  // With a terminal, Docker would close the output instead of stdin.
  if (!has_terminal_) client_.shutdown_send();
  co_return core::Result<void>();
}

/// Without a terminal, each piece of output has a header with its stream and length.
ports::ExecOutput DockerStreams::take_output() {
  if (has_terminal_) return {.bytes = std::exchange(received_, std::string())};
  while (frame_left_ == 0 && received_.size() >= kDockerFrameHeader) {
    frame_is_stderr_ = received_[0] != 1;
    for (std::size_t i = 4; i < kDockerFrameHeader; ++i) {
      frame_left_ = (frame_left_ << 8U) | static_cast<unsigned char>(received_[i]);
    }
    received_.erase(0, kDockerFrameHeader);
  }
  ports::ExecOutput output{.is_stderr = frame_is_stderr_,
                           .bytes = received_.substr(0, frame_left_)};
  received_.erase(0, output.bytes.size());
  frame_left_ -= output.bytes.size();
  return output;
}

}  // namespace adapters
