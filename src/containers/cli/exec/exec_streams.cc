#include "containers/cli/exec/exec_streams.h"

#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "base/adapters/await.h"
#include "base/cli/client/client_loop.h"
#include "base/core/json/json_reader.h"
#include "base/ports/concurrency.h"

namespace app {
namespace {

using ExecKind = container::ExecFrame::Kind;

constexpr std::chrono::seconds kExecPingInterval{5};
constexpr int kMaxExitStatus = 255;

ports::Task<core::Result<std::string>> read_stdin_task() {
  co_return read_stdin_blocking(container::kMaxExecPayload);
}

ports::Task<int> write_task(int descriptor, std::string bytes) {
  co_return write_blocking(descriptor, bytes);
}

core::Result<int> exit_status_in(const std::string& payload) {
  auto result = core::json_or_null<nlohmann::ordered_json>(payload);
  if (!result.is_object())
    return core::fail(core::Errc::unknown, "the node sent a malformed result");
  if (result["message"].is_string()) {
    return core::fail(core::Errc::unknown, result["message"].get<std::string>());
  }
  const nlohmann::ordered_json& code = result["exit_code"];
  if (code.is_number_unsigned() && code <= kMaxExitStatus) return code.get<int>();
  return core::fail(core::Errc::unknown, "the node sent an invalid exit status");
}

}  // namespace

bool is_valid_utf8(const nlohmann::ordered_json& json) {
  using Handler = nlohmann::ordered_json::error_handler_t;
  return json.dump(-1, ' ', false, Handler::replace) == json.dump(-1, ' ', false, Handler::ignore);
}

ExecStreams::ExecStreams(const ports::asio::any_io_executor& executor,
                         container::ExecOptions options, std::vector<int> fatal_signals)
    : executor_(executor),
      options_(std::move(options)),
      fatal_signals_(std::move(fatal_signals)),
      connection_(executor) {}

void ExecStreams::leave(int status) {
  terminal_.restore();
  std::_Exit(status);
}

ports::Task<core::Result<int>> ExecStreams::copy(Sink sink) {
  ports::spawn(executor_, watch_signals());
  ports::spawn(executor_, send_pings());
  if (options_.has_stdin && options_.has_terminal) terminal_.enable();
  if (options_.has_stdin) ports::spawn(executor_, send_input());
  auto status = co_await receive_output(std::move(sink));
  terminal_.restore();
  connection_.close();
  co_return status;
}

ports::Task<core::Result<int>> ExecStreams::receive_output(Sink sink) {
  for (;;) {
    auto frame = co_await connection_.receive();
    if (input_error_) co_return std::unexpected(*input_error_);
    if (!frame) co_return std::unexpected(frame.error());
    if (frame->kind == ExecKind::result) co_return exit_status_in(frame->payload);
    if (frame->kind == ExecKind::ping) continue;
    auto taking = sink(std::move(*frame));
    CO_TRY_VOID(co_await std::move(taking));
  }
}

ports::Task<int> ExecStreams::write(int descriptor, std::string bytes) {
  auto writing = write_task(descriptor, std::move(bytes));
  const ports::asio::any_io_executor threads = threads_.get_executor();
  co_return co_await ports::run_on(threads, std::move(writing));
}

ports::Task<void> ExecStreams::send_input() {
  const ports::asio::any_io_executor threads = threads_.get_executor();
  for (bool goes_on = true; goes_on;) {
    auto reading = read_stdin_task();
    auto bytes = co_await ports::run_on(threads, std::move(reading));
    if (!bytes) {
      input_error_ = bytes.error();
      connection_.close();
      co_return;
    }
    const ExecKind kind = bytes->empty() ? ExecKind::input_end : ExecKind::input;
    const bool is_sent = co_await connection_.send(kind, std::move(*bytes));
    goes_on = is_sent && kind == ExecKind::input;
  }
}

ports::Task<void> ExecStreams::send_pings() {
  for (bool is_sent = true; is_sent;) {
    co_await pause_for(kExecPingInterval);
    is_sent = co_await connection_.send(ExecKind::ping, std::string());
  }
}

ports::Task<void> ExecStreams::send_size() {
  std::string payload = container::resize_payload(local_terminal_size());
  co_await connection_.send(ExecKind::resize, std::move(payload));
}

/// Without raw mode there is nothing to restore, and signals keep their inherited effect.
ports::Task<void> ExecStreams::watch_signals() {
  if (!options_.has_terminal) co_return;
  ports::asio::signal_set signals(executor_, SIGWINCH);
  if (options_.has_stdin) {
    for (const int number : fatal_signals_) signals.add(number);
  }
  bool is_resized = local_terminal_size() != options_.size;
  for (;;) {
    if (is_resized) ports::spawn(executor_, send_size());
    const auto [error, number] = co_await signals.async_wait(adapters::kAwait);
    if (error) co_return;
    is_resized = number == SIGWINCH;
    if (!is_resized) leave(kSignalStatusBase + number);
  }
}

}  // namespace app
