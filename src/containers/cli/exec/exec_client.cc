#include "containers/cli/exec/exec_client.h"

#include <fmt/format.h>
#include <unistd.h>

#include <csignal>
#include <system_error>
#include <utility>

#include "base/cli/client/client_loop.h"
#include "base/core/encoding/base64.h"
#include "containers/cli/exec/exec_streams.h"
#include "containers/model/api/monitoring.h"

namespace app {
namespace {

/// --json keeps all output in memory.
constexpr std::size_t kMaxExecJsonOutput = std::size_t{64} << 20;

api::ExecRequest exec_request(const container::ExecOptions& options) {
  return {.command = options.command,
          .env = options.env,
          .user = options.user,
          .workdir = options.workdir,
          .stdin_ = options.has_stdin,
          .tty = options.has_terminal,
          .size = api::TerminalSize{options.size.rows, options.size.columns}};
}

class ExecClient {
 public:
  ExecClient(const ports::asio::any_io_executor& executor, ExecJob job)
      : job_(std::move(job)),
        streams_(executor, job_.options, {SIGHUP, SIGINT, SIGQUIT, SIGTERM}) {}

  ports::Task<int> run() {
    std::string target = "/v1/instances/" + escaped(job_.instance) + "/exec";
    std::string body = core::json_of(exec_request(job_.options)).dump();
    const auto opened =
        co_await streams_.connection().open(job_.api.nodes, std::move(target), std::move(body));
    if (!opened && opened.error().code == core::Errc::unknown) fail(opened.error().context);
    if (!opened) co_return complain(job_.api.command, opened.error());
    const ExecStreams::Sink sink = std::bind_front(&ExecClient::show, this);
    const auto status = co_await streams_.copy(sink);
    if (!status) fail(status.error().context);
    const auto printed = job_.api.json ? print_json(*status) : core::Result<void>();
    if (!printed) fail(printed.error().context);
    streams_.leave(*status);
  }

 private:
  [[noreturn]] void fail(const std::string& why) {
    streams_.leave(complain(job_.api.command, why + "; the command's exit status is unknown",
                            kExecStatusUnknown));
  }

  core::Result<void> check_written(int error) {
    if (error == EPIPE) streams_.leave(kSignalStatusBase + SIGPIPE);
    if (error == 0) return {};
    return core::fail(core::Errc::unknown,
                      "cannot write the output: " + std::generic_category().message(error));
  }

  core::Result<void> print_json(int exit_code) {
    ApiJson json{
        {"id", job_.instance}, {"node", streams_.connection().node()}, {"exit_code", exit_code}};
    const auto add = [&json](const std::string& name, const std::string& bytes) {
      json[name] = bytes;
      if (!is_valid_utf8(json[name])) json[name + "_base64"] = core::to_base64(bytes);
    };
    add("stdout", output_);
    add("stderr", error_output_);
    const std::string text = json.dump(2, ' ', false, ApiJson::error_handler_t::replace);
    return check_written(write_blocking(STDOUT_FILENO, text + "\n"));
  }

  ports::Task<core::Result<void>> show(container::ExecFrame frame) {
    const bool is_stdout = frame.kind == container::ExecFrame::Kind::output;
    if (job_.api.json) {
      (is_stdout ? output_ : error_output_) += frame.payload;
      if (output_.size() + error_output_.size() <= kMaxExecJsonOutput)
        co_return core::Result<void>();
      co_return core::fail(core::Errc::limit,
                           fmt::format("the output exceeds {} MiB, which is the limit with --json",
                                       kMaxExecJsonOutput >> 20));
    }
    const int error = co_await streams_.write(is_stdout ? STDOUT_FILENO : STDERR_FILENO,
                                              std::move(frame.payload));
    co_return check_written(error);
  }

  const ExecJob job_;
  ExecStreams streams_;
  std::string output_;  // With --json.
  std::string error_output_;
};

ports::Task<int> run_exec_client(ports::asio::any_io_executor executor, ExecJob job) {
  ExecClient client(executor, std::move(job));
  co_return co_await client.run();
}

}  // namespace

int run_exec(const ExecJob& job) {
  if (!is_valid_utf8(core::json_of(exec_request(job.options)))) {
    return complain(job.api.command,
                    "the command and its options must be valid UTF-8; send binary data on stdin",
                    kUsage);
  }
  return run_client([&](auto executor) { return run_exec_client(executor, job); });
}

}  // namespace app
