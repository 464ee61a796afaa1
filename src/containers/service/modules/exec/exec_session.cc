#include "containers/service/modules/exec/exec_session.h"

#include <fmt/format.h>

#include <utility>

#include "base/ports/concurrency.h"

namespace drivers {

ExecSession::ExecSession(ports::asio::any_io_executor executor, ports::Timers& timers,
                         std::unique_ptr<ports::ExecProcess> process,
                         const container::ExecOptions& options)
    : executor_(executor),
      timers_(timers),
      process_(std::move(process)),
      has_terminal_(options.has_terminal),
      takes_input_(options.has_stdin),
      changed_(std::move(executor)),
      used_at_(timers.now()) {}

void ExecSession::start() {
  ports::spawn(executor_, pump_output(shared_from_this()));
  ports::spawn(executor_, pump_input(shared_from_this()));
}

void ExecSession::close() {
  if (std::exchange(is_closed_, true)) return;
  process_->hang_up();
  changed_.notify_all();
}

bool ExecSession::is_output_full() const {
  if (output_bytes_ < kOutputWindow) return false;
  return output_bytes_ >= kOutputAfterExit || process_->is_running();
}

void ExecSession::queue_output(std::string frames) {
  output_bytes_ += frames.size();
  if (!output_.empty() && output_.back().size() + frames.size() <= kOutputWindow) {
    output_.back() += frames;
  } else {
    output_.push_back(std::move(frames));
  }
  changed_.notify_all();
}

ports::Task<void> ExecSession::pump_output(std::shared_ptr<ExecSession> self) {
  using Kind = container::ExecFrame::Kind;
  core::Result<std::int64_t> result = 0;
  for (;;) {
    while (!self->is_closed_ && self->is_output_full()) co_await self->changed_.wait();
    if (self->is_closed_) co_return;
    const auto output = co_await self->process_->read();
    if (self->is_closed_) co_return;
    if (!output) result = std::unexpected(output.error());
    if (!output || output->bytes.empty()) break;
    const Kind kind = output->is_stderr ? Kind::error_output : Kind::output;
    self->queue_output(container::exec_frame_bytes(kind, output->bytes));
  }
  if (result) result = co_await self->process_->exit_code();
  self->has_result_ = true;
  self->queue_output(exec_result_frame(result));
}

ports::Task<void> ExecSession::pump_input(std::shared_ptr<ExecSession> self) {
  while (self->takes_input_) {
    while (!self->is_closed_ && !self->input_) co_await self->changed_.wait();
    if (self->is_closed_) co_return;
    std::string bytes = std::move(*self->input_);
    const bool is_end = bytes.empty();
    self->input_.reset();
    self->changed_.notify_all();
    const auto written = co_await self->process_->write(std::move(bytes));
    // A command may end without reading all its input.
    self->takes_input_ = written.has_value() && !is_end;
  }
  self->changed_.notify_all();
}

ports::Task<core::Result<ExecFrames>> ExecSession::read() {
  used_at_ = timers_.now();
  const core::Time deadline = used_at_ + kExecPollTime;
  while (output_.empty() && !is_closed_ && timers_.now() < deadline) co_await changed_.wait();
  if (is_closed_) co_return core::fail(core::Errc::unknown, "the exec session was closed");
  ExecFrames frames;
  if (output_.empty()) co_return frames;
  frames.bytes = std::move(output_.front());
  output_.pop_front();
  output_bytes_ -= frames.bytes.size();
  frames.is_last = has_result_ && output_.empty();
  changed_.notify_all();
  co_return frames;
}

ports::Task<bool> ExecSession::queue_input(std::string bytes) {
  const core::Time deadline = timers_.now() + kExecPollTime;
  while (input_ && takes_input_ && !is_closed_) {
    if (timers_.now() >= deadline) co_return false;
    co_await changed_.wait();
  }
  if (takes_input_) input_ = std::move(bytes);
  changed_.notify_all();
  co_return true;
}

ports::Task<core::Result<bool>> ExecSession::send(container::ExecFrame frame) {
  using Kind = container::ExecFrame::Kind;
  used_at_ = timers_.now();
  if (frame.kind == Kind::ping) co_return true;
  if (frame.kind == Kind::input && frame.payload.empty()) co_return true;
  if (frame.kind == Kind::input_end) frame.payload.clear();
  if (frame.kind == Kind::input || frame.kind == Kind::input_end) {
    co_return co_await queue_input(std::move(frame.payload));
  }
  if (frame.kind != Kind::resize) {
    co_return core::fail(core::Errc::invalid, fmt::format("a client must not send frame type {}",
                                                          static_cast<int>(frame.kind)));
  }
  CO_TRY(const container::TerminalSize size, container::parse_resize_payload(frame.payload));
  // A failure is harmless: the command has usually just ended.
  if (has_terminal_) co_await process_->resize(size);
  co_return true;
}

}  // namespace drivers
