#include "containers/cli/exec/exec_client.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/asio/signal_set.hpp>
#include <boost/asio/thread_pool.hpp>
#include <csignal>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "base/adapters/await.h"
#include "base/cli/client/client_loop.h"
#include "base/core/encoding/base64.h"
#include "base/core/json/json_reader.h"
#include "base/ports/concurrency.h"
#include "containers/cli/exec/exec_connection.h"
#include "containers/cli/exec/local_terminal.h"

namespace app {
namespace {

using ExecKind = container::ExecFrame::Kind;

constexpr std::chrono::seconds kExecPingInterval{5};
/// --json keeps all output in memory.
constexpr std::size_t kMaxExecJsonOutput = std::size_t{64} << 20;
constexpr int kSignalStatusBase = 128;

bool is_valid_utf8(const ApiJson& json) {
  return json.dump(-1, ' ', false, ApiJson::error_handler_t::replace) ==
         json.dump(-1, ' ', false, ApiJson::error_handler_t::ignore);
}

ApiJson exec_body(const container::ExecOptions& options) {
  return {{"command", options.command}, {"env", options.env},
          {"user", options.user},       {"workdir", options.workdir},
          {"stdin", options.has_stdin}, {"tty", options.has_terminal},
          {"rows", options.size.rows},  {"columns", options.size.columns}};
}

ports::Task<core::Result<std::string>> read_stdin_task() {
  co_return read_stdin_blocking(container::kMaxExecPayload);
}

ports::Task<int> write_task(int descriptor, std::string bytes) {
  co_return write_blocking(descriptor, bytes);
}

/// Copies between the standard streams and the connection. The streams are shared with other
/// processes and must stay blocking, so two threads serve them while pings continue.
class ExecClient {
 public:
  ExecClient(ports::asio::any_io_executor executor, ExecJob job)
      : executor_(executor), job_(std::move(job)), connection_(std::move(executor)) {}

  ports::Task<int> run() {
    std::string body = exec_body(job_.options).dump();
    const auto opened = co_await connection_.open(job_.api.nodes, job_.instance, std::move(body));
    if (!opened && opened.error().code == core::Errc::unknown) fail(opened.error().context);
    if (!opened) co_return complain(job_.api.command, opened.error());
    ports::spawn(executor_, watch_signals());
    ports::spawn(executor_, send_pings());
    if (job_.options.has_stdin) {
      ports::spawn(executor_, send_input());
    }
    for (;;) {
      auto frame = co_await connection_.receive();
      if (!frame) fail(frame.error().context);
      if (frame->kind == ExecKind::result) finish_with(frame->payload);
      if (frame->kind == ExecKind::ping) continue;
      co_await show(std::move(*frame));
    }
  }

 private:
  [[noreturn]] void leave(int status) {
    terminal_.restore();
    std::_Exit(status);
  }

  [[noreturn]] void fail(const std::string& why) {
    terminal_.restore();
    leave(complain(job_.api.command, why + "; the command's exit status is unknown",
                   kExecStatusUnknown));
  }

  void check_written(int error) {
    if (error == EPIPE) leave(kSignalStatusBase + SIGPIPE);
    if (error != 0) fail("cannot write the output: " + std::generic_category().message(error));
  }

  [[noreturn]] void finish_with(const std::string& payload) {
    ApiJson result = core::json_or_null<ApiJson>(payload);
    if (!result.is_object()) fail("the node sent a malformed result");
    if (result["message"].is_string()) fail(result["message"].get<std::string>());
    const ApiJson code = result["exit_code"];
    if (!code.is_number_unsigned() || code > 255) fail("the node sent an invalid exit status");
    if (job_.api.json) print_json(code.get<int>());
    leave(code.get<int>());
  }

  void print_json(int exit_code) {
    ApiJson json{{"id", job_.instance}, {"node", connection_.node()}, {"exit_code", exit_code}};
    const auto add = [&json](const std::string& name, const std::string& bytes) {
      json[name] = bytes;
      if (!is_valid_utf8(json[name])) json[name + "_base64"] = core::to_base64(bytes);
    };
    add("stdout", output_);
    add("stderr", error_output_);
    const std::string text = json.dump(2, ' ', false, ApiJson::error_handler_t::replace);
    check_written(write_blocking(STDOUT_FILENO, text + "\n"));
  }

  ports::Task<void> show(container::ExecFrame frame) {
    const bool is_stdout = frame.kind == ExecKind::output;
    if (job_.api.json) {
      (is_stdout ? output_ : error_output_) += frame.payload;
      if (output_.size() + error_output_.size() <= kMaxExecJsonOutput) co_return;
      fail(fmt::format("the output exceeds {} MiB, which is the limit with --json",
                       kMaxExecJsonOutput >> 20));
    }
    auto writing = write_task(is_stdout ? STDOUT_FILENO : STDERR_FILENO, std::move(frame.payload));
    const int error = co_await ports::run_on(blocking_executor(), std::move(writing));
    check_written(error);
  }

  ports::Task<void> send_input() {
    if (job_.options.has_terminal) terminal_.enable();
    for (bool goes_on = true; goes_on;) {
      auto reading = read_stdin_task();
      auto bytes = co_await ports::run_on(blocking_executor(), std::move(reading));
      if (!bytes) fail(bytes.error().context);
      const ExecKind kind = bytes->empty() ? ExecKind::input_end : ExecKind::input;
      const bool is_sent = co_await connection_.send(kind, std::move(*bytes));
      goes_on = is_sent && kind == ExecKind::input;
    }
  }

  ports::Task<void> send_pings() {
    for (bool is_sent = true; is_sent;) {
      co_await pause_for(kExecPingInterval);
      is_sent = co_await connection_.send(ExecKind::ping, std::string());
    }
  }

  ports::Task<void> send_size() {
    std::string payload = container::resize_payload(local_terminal_size());
    co_await connection_.send(ExecKind::resize, std::move(payload));
  }

  /// Without raw mode there is nothing to restore, and signals keep their inherited effect.
  ports::Task<void> watch_signals() {
    if (!job_.options.has_terminal) co_return;
    ports::asio::signal_set signals(executor_, SIGWINCH);
    if (job_.options.has_stdin) {
      for (const int number : {SIGHUP, SIGINT, SIGQUIT, SIGTERM}) signals.add(number);
    }
    bool is_resized = local_terminal_size() != job_.options.size;
    for (;;) {
      if (is_resized) ports::spawn(executor_, send_size());
      const auto [error, number] = co_await signals.async_wait(adapters::kAwait);
      if (error) co_return;
      is_resized = number == SIGWINCH;
      if (!is_resized) leave(kSignalStatusBase + number);
    }
  }

  ports::asio::any_io_executor blocking_executor() { return threads_.get_executor(); }

  ports::asio::any_io_executor executor_;
  const ExecJob job_;
  ExecConnection connection_;
  RawTerminal terminal_;
  ports::asio::thread_pool threads_{2};
  std::string output_;  // With --json.
  std::string error_output_;
};

ports::Task<int> run_exec_client(ports::asio::any_io_executor executor, ExecJob job) {
  ExecClient client(std::move(executor), std::move(job));
  co_return co_await client.run();
}

}  // namespace

int run_exec(const ExecJob& job) {
  if (!is_valid_utf8(exec_body(job.options))) {
    return complain(job.api.command,
                    "the command and its options must be valid UTF-8; send binary data on stdin",
                    kUsage);
  }
  return run_client([&](auto executor) { return run_exec_client(executor, job); });
}

}  // namespace app
