#include "containers/cli/daemon/node_drives.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <filesystem>

#include "base/ports/concurrency.h"
#include "containers/cli/commands.h"

namespace app {
namespace {

/// A restart must renew the guard's deadlines soon, even while a drive hangs.
constexpr core::Time kFirstProbeWait = std::chrono::milliseconds(500);
constexpr core::Time kMarkTimeout = std::chrono::seconds(20);
constexpr core::Time kMountedCheckInterval = std::chrono::seconds(5);
constexpr core::Time kFenceCheckInterval = std::chrono::minutes(1);

/// Workers do not share the daemon's working directory.
std::string for_worker(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::absolute(path, ignored);
}

std::vector<adapters::DriveMount> drive_mounts(const NodeConfig& config) {
  std::vector<adapters::DriveMount> mounts;
  mounts.reserve(config.drives.size());
  for (auto [name, drive] : config.drives) {
    if (drive.ceph) {
      drive.ceph->config = for_worker(drive.ceph->config);
      drive.ceph->keyring = for_worker(drive.ceph->keyring);
    }
    mounts.push_back({name, for_worker(drive.path), drive.is_replicated, drive.ceph});
  }
  return mounts;
}

}  // namespace

NodeDrives::NodeDrives(const ports::asio::any_io_executor& executor, ports::Timers& timers,
                       const NodeConfig& config, std::uint64_t generation,
                       const std::string& run_dir)
    : executor_(executor),
      timers_(timers),
      files_(executor, timers,
             {.node = config.name,
              .generation = generation,
              .keep_dir = for_worker(config.data_dir + "/files"),
              .run_dir = run_dir,
              .log_info = [](const std::string& line) { spdlog::info("{}", line); },
              .log_warning = [](const std::string& line) { spdlog::warn("{}", line); }},
             drive_mounts(config)) {
  for (const auto& [name, drive] : config.drives) {
    if (drive.ceph) fences_.add_ceph(name, *drive.ceph);
    if (!drive.fence_command.empty()) fences_.add_command(name, drive.fence_command);
  }
}

ports::Task<void> NodeDrives::start() {
  co_await files_.probe_all(kFirstProbeWait);
  ports::spawn(executor_, files_.run());
  for (const auto& [name, status] : files_.statuses()) {
    if (status.is_managed) ports::spawn(executor_, check_fence(name));
  }
}

void NodeDrives::add(const std::string& name, const DriveConfig& drive) {
  if (files_.statuses().contains(name)) return;
  fences_.add_ceph(name, drive.ceph.value());
  files_.add({name, drive.path, drive.is_replicated, drive.ceph});
  ports::spawn(executor_, check_fence(name));
}

/// Reports missing Ceph caps before a failover needs them.
ports::Task<void> NodeDrives::check_fence(std::string drive) {
  for (;;) {
    co_await timers_.sleep_until(timers_.now() + kMountedCheckInterval);
    if (!files_.drives().contains(drive)) continue;
    const auto allowed = co_await fences_.check_ceph_access(drive);
    const bool lacks_caps = !allowed && allowed.error().code == core::Errc::invalid;
    files_.set_fence_problem(
        drive, lacks_caps ? "the node cannot fence others: " + allowed.error().context : "");
    if (allowed) co_return;
    spdlog::warn("drive {} cannot be fenced from this node: {}", drive, allowed.error().context);
    co_await timers_.sleep_until(timers_.now() + kFenceCheckInterval);
  }
}

core::Result<std::string> drive_id_at(const std::string& path, bool may_mark) {
  return may_mark ? adapters::call_drive_worker<adapters::mark_drive>(kMarkTimeout, path)
                  : adapters::call_drive_worker<adapters::read_drive_id>(kMarkTimeout, path);
}

CommandSpec drive_worker_command() {
  return {.path = adapters::kDriveWorkerCommand,
          .summary = "Access a drive for the daemon (internal)",
          .arguments = {},
          .flags = {},
          .examples =
              "  # Serve the requests that arrive on standard input, which is a socket\n"
              "  clouduler drive-worker\n",
          .run = [](const Invocation&) -> int { adapters::run_drive_worker(); },
          .details =
              "The daemon accesses drives in this separate process so that a hung drive cannot "
              "block it. You do not need to run this command yourself."};
}

}  // namespace app
