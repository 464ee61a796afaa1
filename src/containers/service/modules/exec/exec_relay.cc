#include "containers/service/modules/exec/exec_relay.h"

#include <fmt/format.h>

#include <utility>

#include "base/ports/concurrency.h"

namespace drivers {
namespace {

/// Longer than a long poll and than a resize, and shorter than kExecIdleTimeout.
constexpr core::Time kExecRequestTimeout = std::chrono::seconds(20);

}  // namespace

ExecRelay::ExecRelay(const ModuleContext& context, ports::asio::any_io_executor executor,
                     ports::HttpExchange& client, RemoteExec remote)
    : context_(context),
      executor_(executor),
      client_(client),
      remote_(std::move(remote)),
      input_ended_(std::move(executor)) {}

ports::Task<void> ExecRelay::run() {
  ports::spawn(executor_, relay_input());
  co_await relay_output();
  co_await close_remote();
  // The client closes first. Otherwise its next frame would reset the connection, and it could
  // lose the output that it has not read yet.
  while (!has_input_ended_) co_await input_ended_.wait();
}

ports::Task<core::Result<std::string>> ExecRelay::send(NodeMessage request) {
  auto sending = context_.requests.send(remote_.node, std::move(request), kExecRequestTimeout);
  auto response = co_await ports::run_on(context_.logic, std::move(sending));
  if (!response && response.error().code != core::Errc::invalid) {
    co_return core::fail(core::Errc::unknown,
                         fmt::format("lost the session on node {}: {}", remote_.node_name,
                                     response.error().context));
  }
  co_return response;
}

ports::Task<bool> ExecRelay::write(std::string bytes) {
  std::vector<core::Bytes> parts;
  parts.emplace_back(std::move(bytes));
  return client_.write(std::move(parts));
}

ports::Task<void> ExecRelay::close_remote() {
  if (std::exchange(is_remote_closed_, true)) co_return;
  const ExecClose request{remote_.session};
  co_await call(request);  // If this fails, the session expires.
}

ports::Task<void> ExecRelay::relay_output() {
  ExecFrames frames;  // The first write sends the response's head at once.
  for (;;) {
    if (frames.bytes.empty()) {
      frames.bytes = container::exec_frame_bytes(container::ExecFrame::Kind::ping);
    }
    const bool is_sent = co_await write(std::move(frames.bytes));
    if (!is_sent) client_.abort();
    if (!is_sent || frames.is_last) co_return;
    const ExecRead request{remote_.session};
    auto next = co_await call(request);
    if (input_error_) next = std::unexpected(*input_error_);
    if (next) {
      frames = std::move(*next);
    } else {
      frames = {.bytes = exec_result_frame(std::unexpected(next.error())), .is_last = true};
    }
  }
}

ports::Task<core::Result<void>> ExecRelay::forward_frames() {
  for (;;) {
    CO_TRY(auto frame, reader_.next());
    if (!frame) co_return core::Result<void>();
    const ExecSend request{remote_.session, std::move(*frame)};
    bool is_taken = false;
    while (!is_taken && !is_remote_closed_) {
      CO_TRY(is_taken, co_await call(request));
    }
  }
}

ports::Task<void> ExecRelay::relay_input() {
  for (;;) {
    const std::string bytes = co_await client_.read(kExecIdleTimeout);
    if (bytes.empty()) break;
    if (is_remote_closed_) continue;
    reader_.add(bytes);
    const auto forwarded = co_await forward_frames();
    if (forwarded) continue;
    input_error_ = forwarded.error();
    co_await close_remote();
  }
  client_.abort();
  co_await close_remote();
  has_input_ended_ = true;
  input_ended_.notify_all();
}

}  // namespace drivers
