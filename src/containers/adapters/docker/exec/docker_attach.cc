#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "base/core/json/json_reader.h"
#include "base/ports/concurrency.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/adapters/docker/exec/container_process.h"
#include "containers/adapters/docker/exec/docker_exec.h"
#include "containers/adapters/docker/exec/docker_streams.h"
#include "containers/adapters/docker/exec/output_loss.h"
#include "containers/ports/container_engine.h"

namespace adapters {
namespace {

struct AttachedStatus {
  bool has_started = false;
  bool has_exited = false;
  std::int64_t pid = 0;
  std::int64_t exit_code = 0;
  std::string error;  // Why a start failed.
};

ports::Task<core::Result<AttachedStatus>> inspect_attached(DockerApi& api, std::string path) {
  CO_TRY(const std::string body, co_await api.get(path + "/json"));
  auto json = core::json_or_null<nlohmann::json>(body);
  nlohmann::json state = json.is_object() ? json["State"] : nlohmann::json();
  if (!state.is_object() || !state["Pid"].is_number_integer() ||
      !state["ExitCode"].is_number_integer() || !state["Error"].is_string()) {
    co_return core::fail(core::Errc::corrupt, "Docker returned a malformed container state");
  }
  co_return AttachedStatus{.has_started = state["Status"] != "created",
                           .has_exited = state["Status"] == "exited",
                           .pid = state["Pid"].get<std::int64_t>(),
                           .exit_code = state["ExitCode"].get<std::int64_t>(),
                           .error = state["Error"].get<std::string>()};
}

/// Closing the connection first would show the command a regular end of its input.
ports::Task<void> kill_and_detach(DockerApi& api, std::string path,
                                  std::shared_ptr<DockerStreams> streams) {
  (void)co_await api.ask(core::HttpMethod::post, path + "/kill", std::string(), kExecStepTimeout);
  streams->close();
}

/// If Docker cannot deliver output, it discards the input that the command has not read yet.
ports::Task<void> discard_output(std::shared_ptr<DockerStreams> streams) {
  for (;;) {
    const auto output = co_await streams->read();
    if (!output || output->bytes.empty()) co_return;
  }
}

class AttachedContainer final : public ports::ExecProcess {
 public:
  AttachedContainer(DockerApi& api, ports::Timers& timers, std::string id,
                    const ports::ExecOptions& options)
      : api_(api),
        timers_(timers),
        id_(std::move(id)),
        path_("/containers/" + docker::encoded(id_)),
        has_terminal_(options.has_terminal),
        input_(options.has_stdin ? Input::open : Input::none),
        streams_(std::make_shared<DockerStreams>(api, options.has_terminal)) {}

  ports::Task<core::Result<void>> connect() {
    std::string target =
        fmt::format("{}/attach?stream=1&stdout=1&stderr=1&stdin={:d}&detachKeys={}", path_,
                    input_ == Input::open, docker::encoded(kUnusedDetachKeys));
    CO_TRY_VOID(co_await streams_->open(std::move(target), std::string()));
    // Only this order proves that no output came before the connection.
    CO_TRY(const AttachedStatus status, co_await inspect_attached(api_, path_));
    if (!status.has_started) co_return core::Result<void>();
    co_return core::fail(core::Errc::conflict, "the container has already started");
  }

  ports::Task<core::Result<void>> await_start() {
    const core::Time deadline = timers_.now() + ports::kChangeLimit;
    while (timers_.now() < deadline) {
      loss_.on_safe(timers_.now());
      const auto status = co_await inspect_attached(api_, path_);
      // Docker does not respond while it starts the container.
      if (!status && status.error().code != core::Errc::unknown) {
        co_return core::fail(core::Errc::conflict, status.error().context);
      }
      if (status && status->has_started) {
        process_.open(status->pid, id_);
        co_return core::Result<void>();
      }
      if (status && !status->error.empty()) {
        co_return core::fail(core::Errc::conflict, status->error);
      }
      co_await timers_.sleep_until(timers_.now() + kExecPollInterval);
    }
    co_return core::fail(core::Errc::conflict, "Docker did not start the container in time");
  }

  ports::Task<core::Result<ports::ExecOutput>> read() override {
    (void)is_running();
    loss_.on_read_begin(timers_.now());
    is_reading_ = true;
    auto output = co_await streams_->read();
    is_reading_ = false;
    if (discards_output_) ports::spawn(api_.executor(), discard_output(streams_));
    if (!output) co_return output;
    loss_.on_read_end(timers_.now(), output->bytes.size());
    if (!output->bytes.empty()) co_return output;
    input_ = Input::none;
    if (!loss_.is_possible()) co_return output;
    co_return core::fail(core::Errc::unknown,
                         "the output was read too slowly, and Docker may have discarded its end");
  }

  ports::Task<core::Result<void>> write(std::string bytes) override {
    if (bytes.empty() && !has_terminal_ && input_ == Input::open) input_ = Input::ended;
    return streams_->write(std::move(bytes));
  }

  ports::Task<core::Result<void>> resize(ports::TerminalSize size) override {
    return api_.tell(core::HttpMethod::post,
                     fmt::format("{}/resize?h={}&w={}", path_, size.rows, size.columns), "", 0,
                     kExecStepTimeout);
  }

  bool is_running() const override {
    const bool exists = process_.exists();
    if (exists) loss_.on_safe(timers_.now());
    return exists;
  }

  ports::Task<core::Result<std::int64_t>> exit_code() override {
    const core::Time deadline = timers_.now() + ports::kChangeLimit;
    while (timers_.now() < deadline) {
      const auto status = co_await inspect_attached(api_, path_);
      if (status && status->has_exited) co_return status->exit_code;
      if (!status && status.error().code != core::Errc::unknown) {
        co_return core::fail(core::Errc::unknown, status.error().context);
      }
      co_await timers_.sleep_until(timers_.now() + kExecPollInterval);
    }
    co_return core::fail(core::Errc::unknown, "Docker ended the output of a running container");
  }

  void hang_up() override {
    switch (std::exchange(input_, Input::none)) {
      case Input::none: streams_->close(); break;
      case Input::open:
        ports::spawn(api_.executor(), kill_and_detach(api_, path_, streams_));
        break;
      case Input::ended:
        discards_output_ = true;
        if (!is_reading_) ports::spawn(api_.executor(), discard_output(streams_));
        break;
    }
  }

 private:
  enum class Input : std::uint8_t { none, open, ended };

  DockerApi& api_;
  ports::Timers& timers_;
  const std::string id_;
  const std::string path_;
  const bool has_terminal_;
  Input input_;
  bool is_reading_ = false;
  bool discards_output_ = false;
  const std::shared_ptr<DockerStreams> streams_;
  ContainerProcess process_;
  mutable OutputLoss loss_;
};

}  // namespace

ports::Task<core::Result<std::unique_ptr<ports::ExecProcess>>> DockerExec::attach(
    std::string container, ports::ExecOptions options, std::function<void()> on_attached) {
  auto process = std::make_unique<AttachedContainer>(api_, timers_, std::move(container), options);
  CO_TRY_VOID(co_await process->connect());
  on_attached();
  const auto started = co_await process->await_start();
  if (!started) co_return std::unexpected(started.error());
  // This fails if the command has ended already, which is no error.
  if (options.has_terminal && options.size.rows != 0) co_await process->resize(options.size);
  co_return std::unique_ptr<ports::ExecProcess>(std::move(process));
}

}  // namespace adapters
