#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <filesystem>

#include "base/adapters/clock/asio_timers.h"
#include "base/cli/tell.h"
#include "base/core/json/json_reader.h"
#include "containers/adapters/ceph/ceph_mount.h"
#include "containers/adapters/docker/docker_engine.h"
#include "containers/adapters/drives/drive_worker.h"
#include "containers/adapters/drives/run_record.h"
#include "containers/adapters/guard/guard_client.h"
#include "containers/cli/commands.h"
#include "containers/cli/shutdown/shutdown_unit.h"
#include "containers/guard/process.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/reconcile/reconcile_plan.h"
#include "containers/service/task_group.h"

namespace app {
namespace {

/// Outlasts the failover of a metadata server.
constexpr core::Time kShutdownFlushTimeout = std::chrono::seconds(35);
constexpr core::Time kForcedUnmountTimeout = std::chrono::seconds(5);

/// Stops the containers of one node, and then flushes and removes its CephFS mounts. Every step has
/// a deadline, and a failed step does not prevent the next.
class NodeShutdown {
 public:
  NodeShutdown(const ports::asio::any_io_executor& executor, std::string folder,
               ShutdownRecord record)
      : executor_(executor), folder_(std::move(folder)), record_(std::move(record)) {}

  ports::Task<void> run() {
    if (!record_.has_stopped_containers) co_await stop_containers();
    co_await kill_remaining_containers();
    co_await close_mounts();
  }

  bool has_failed() const { return has_failed_; }

 private:
  using Steps = drivers::TaskGroup<std::string, core::Result<void>>;

  void report(const std::string& subject, const core::Error& error) {
    has_failed_ = true;
    tell("{}: {}\n", subject, error.context);
  }

  ports::Task<void> finish(Steps& steps) {
    const auto results = co_await steps.results();
    for (const auto& [subject, result] : results) {
      if (!result) report(subject, result.error());
    }
  }

  /// Without the command log, a service that sets no grace period gets the default.
  ports::Task<core::Result<void>> stop_container(ports::ContainerSeen seen) {
    container::Found found;
    found.has_compose_grace = container::from_labels(seen.labels).has_compose_grace;
    core::Time grace = stop_time_of(container::State(), found);
    const std::string target = "/containers/" + seen.id + "/json";
    const auto body = co_await docker_.api().get(target);
    const auto json = core::json_or_null<nlohmann::json>(body.value_or(""));
    const nlohmann::json::json_pointer timeout("/Config/StopTimeout");
    if (json.contains(timeout) && json[timeout].is_number_unsigned()) {
      grace = std::chrono::seconds(json[timeout].get<std::uint32_t>());
    }
    co_return co_await docker_.stop(seen.id, std::string(), grace);
  }

  ports::Task<void> stop_containers() {
    const std::string label = container::kClusterLabel;
    const auto all = co_await docker_.list(label, record_.cluster);
    if (!all) co_return report("cannot list the containers", all.error());
    Steps steps(executor_);
    for (const ports::ContainerSeen& seen : *all) {
      using State = ports::ContainerSeen::State;
      if (seen.state != State::running && seen.state != State::paused) continue;
      steps.start("cannot stop container " + seen.name, stop_container(seen));
    }
    co_await finish(steps);
  }

  /// A kill also freezes the run's cgroup, so Docker cannot start a writer after the flush.
  ports::Task<void> kill_remaining_containers() {
    const auto runs = co_await guard_.list();
    if (!runs) co_return;  // A guard exits when it has no containers.
    Steps steps(executor_);
    for (const auto& one : *runs) steps.start("cannot kill a container", guard_.kill(one.run));
    co_await finish(steps);
  }

  ports::Task<core::Result<void>> close_mount(std::string drive, std::string record) {
    using adapters::DriveOperations;
    const auto mount = adapters::read_run_record<adapters::CephMountRecord>(record);
    auto timeout = adapters::drive_timeout(mount ? mount->path : "", kShutdownFlushTimeout);
    adapters::DriveWorker closer(executor_, timers_);
    auto closing = closer.call(DriveOperations::request<adapters::close_ceph>(record), timeout);
    const auto closed = co_await std::move(closing);
    if (closed) {
      tell("drive {} is unmounted\n", drive);
      co_return core::Result<void>();
    }
    closer.abandon();
    timeout.after = kForcedUnmountTimeout;
    auto forcing = closer.call(DriveOperations::request<adapters::unmount_ceph>(record), timeout);
    const auto forced = co_await std::move(forcing);
    co_return core::fail(
        core::Errc::unknown,
        fmt::format(
            "{}; {}, and writes that were not synced may be lost", closed.error().problem(),
            forced ? "the mount was removed by force" : "the forced unmount has not finished"));
  }

  ports::Task<void> close_mounts() {
    Steps steps(executor_);
    const std::filesystem::path drives = folder_ + "/drives";
    for (const std::string& name : adapters::list_directory(drives).value_or(container::Words())) {
      const std::filesystem::path file = drives / name;
      if (file.extension() != ".ceph") continue;
      steps.start("cannot flush drive " + file.stem().string(), close_mount(file.stem(), file));
    }
    co_await finish(steps);
  }

  const ports::asio::any_io_executor executor_;
  const std::string folder_;
  const ShutdownRecord record_;
  adapters::AsioTimers timers_;
  adapters::DockerEngine docker_{executor_, record_.docker_socket};
  adapters::GuardClient guard_{executor_, folder_ + "/" + guard::kSocketName, {}};
  bool has_failed_ = false;
};

int run_stop_node(const Invocation& /*invocation*/) {
  // systemd sets this variable for the stop commands of a unit.
  if (std::getenv("SERVICE_RESULT") == nullptr) {
    return complain(kStopNodeCommand,
                    "only systemd runs this command, at shutdown; to move a node's containers, use "
                    "`clouduler node drain`",
                    kUsage);
  }
  int status = kDone;
  for (const std::string& name :
       adapters::list_directory(kRunFolder).value_or(container::Words())) {
    const std::string folder = fmt::format("{}/{}", kRunFolder, name);
    const auto record =
        adapters::read_run_record<ShutdownRecord>(folder + "/" + kShutdownRecordName);
    if (!record || record->cluster.empty()) continue;
    boost::asio::io_context loop{1};
    NodeShutdown shutdown(loop.get_executor(), folder, *record);
    ports::spawn(loop.get_executor(), shutdown.run());
    loop.run();
    if (shutdown.has_failed()) status = kFailed;
  }
  return status;
}

}  // namespace

CommandSpec stop_node_command() {
  return {.path = kStopNodeCommand,
          .summary = "Stop this machine's containers and CephFS mounts at shutdown (internal)",
          .arguments = {},
          .flags = {},
          .examples =
              "  # The stop command of the unit stop-clouduler.service\n"
              "  clouduler stop-node\n",
          .run = run_stop_node,
          .details =
              "systemd runs this command at shutdown, whether or not the daemon is running. You do "
              "not need to run it yourself."};
}

}  // namespace app
