#include "containers/adapters/docker/exec/docker_exec.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/core/json/json_reader.h"
#include "containers/adapters/docker/docker_json.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/adapters/docker/exec/container_process.h"
#include "containers/adapters/docker/exec/docker_streams.h"

namespace adapters {
namespace {

std::string exec_create_body(const ports::ExecOptions& options) {
  nlohmann::json body{{"Cmd", options.command},
                      {"Env", options.env},
                      {"User", options.user},
                      {"WorkingDir", options.workdir},
                      {"AttachStdin", options.has_stdin},
                      {"AttachStdout", true},
                      {"AttachStderr", true},
                      {"Tty", options.has_terminal},
                      {"Privileged", false},
                      {"DetachKeys", kUnusedDetachKeys}};
  // Docker ignores this before API 1.42.
  if (options.has_terminal && options.size.rows != 0) {
    body["ConsoleSize"] = {options.size.rows, options.size.columns};
  }
  return body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

struct ExecStatus {
  std::int64_t pid = 0;
  std::optional<std::int64_t> exit_code = {};
};

ExecStatus exec_status_in(const std::string& body) {
  nlohmann::json json = core::json_or_null<nlohmann::json>(body);
  ExecStatus status;
  if (!json.is_object()) return status;
  if (json["Pid"].is_number_integer()) status.pid = json["Pid"].get<std::int64_t>();
  if (json["Running"] == false && json["ExitCode"].is_number_integer()) {
    status.exit_code = json["ExitCode"].get<std::int64_t>();
  }
  return status;
}

class DockerExecProcess final : public ports::ExecProcess {
 public:
  DockerExecProcess(DockerApi& api, ports::Timers& timers, const std::string& id, bool has_terminal)
      : api_(api),
        timers_(timers),
        path_("/exec/" + docker::encoded(id)),
        has_terminal_(has_terminal),
        streams_(api, has_terminal) {}

  ports::Task<core::Result<void>> start(std::string container) {
    std::string body = has_terminal_ ? R"({"Tty":true})" : R"({"Tty":false})";
    CO_TRY_VOID(co_await streams_.open(path_ + "/start", std::move(body)));
    // Docker upgrades the connection before it starts the process.
    CO_TRY(const ExecStatus status, co_await await_status(false));
    has_started_ = status.pid != 0;
    if (has_started_) process_.open(status.pid, container);
    co_return core::Result<void>();
  }

  ports::Task<core::Result<ports::ExecOutput>> read() override {
    auto output = co_await streams_.read();
    // If the command could not start, Docker writes the reason to stdout.
    if (output && !has_started_) output->is_stderr = true;
    co_return output;
  }

  ports::Task<core::Result<void>> write(std::string bytes) override {
    return streams_.write(std::move(bytes));
  }

  ports::Task<core::Result<void>> resize(ports::TerminalSize size) override {
    return api_.tell(core::HttpMethod::post,
                     fmt::format("{}/resize?h={}&w={}", path_, size.rows, size.columns), "", 0,
                     kExecStepTimeout);
  }

  bool is_running() const override { return process_.exists(); }

  ports::Task<core::Result<std::int64_t>> exit_code() override {
    CO_TRY(const ExecStatus status, co_await await_status(true));
    co_return status.exit_code.value_or(-1);
  }

  void hang_up() override {
    process_.signal(SIGHUP);
    streams_.close();
  }

 private:
  /// Waits until the command has ended or, unless `needs_exit`, has started.
  ports::Task<core::Result<ExecStatus>> await_status(bool needs_exit) {
    const core::Time deadline = timers_.now() + kExecStepTimeout;
    while (timers_.now() < deadline) {
      const auto body = co_await api_.get(path_ + "/json");
      if (!body) co_return core::fail(core::Errc::unknown, body.error().context);
      const ExecStatus status = exec_status_in(*body);
      if (status.exit_code || (!needs_exit && status.pid != 0)) co_return status;
      co_await timers_.sleep_until(timers_.now() + kExecPollInterval);
    }
    co_return core::fail(core::Errc::unknown, needs_exit
                                                  ? "Docker did not report an exit status in time"
                                                  : "Docker did not start the command in time");
  }

  DockerApi& api_;
  ports::Timers& timers_;
  const std::string path_;
  const bool has_terminal_;
  DockerStreams streams_;
  ContainerProcess process_;
  bool has_started_ = false;
};

}  // namespace

ports::Task<core::Result<std::unique_ptr<ports::ExecProcess>>> DockerExec::start(
    std::string container, ports::ExecOptions options) {
  std::string target = "/containers/" + docker::encoded(container) + "/exec";
  std::string body = exec_create_body(options);
  CO_TRY(const DockerAnswer created, co_await api_.ask(core::HttpMethod::post, std::move(target),
                                                       std::move(body), kExecStepTimeout));
  if (created.status != 201) co_return std::unexpected(docker::error_of(created));
  auto process = std::make_unique<DockerExecProcess>(api_, timers_, text_in(created.body, "Id"),
                                                     options.has_terminal);
  CO_TRY_VOID(co_await process->start(std::move(container)));
  // This fails if the command has ended already, which is no error.
  if (options.has_terminal && options.size.rows != 0) co_await process->resize(options.size);
  co_return std::unique_ptr<ports::ExecProcess>(std::move(process));
}

}  // namespace adapters
