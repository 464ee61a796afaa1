#include "containers/adapters/drives/drive_monitor.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <boost/asio/steady_timer.hpp>

#include "base/ports/concurrency.h"
#include "containers/adapters/drives/run_record.h"

namespace adapters {
namespace {

using container::DriveState;

/// Allows for an attempt with each kind of client.
constexpr core::Time kMountCallTimeout = 2 * kCephMountTimeout + std::chrono::seconds(10);
constexpr core::Time kUnmountCallTimeout = std::chrono::seconds(5);
constexpr const char* kMountReplaced = "the drive's mount was removed or replaced";

/// The kernel keeps this entry for as long as a FUSE or NFS file system can hold dirty pages.
/// 0: there is none.
std::uint64_t cache_identity(const std::string& device) {
  struct stat status {};
  if (!device.starts_with("0:")) return 0;
  return ::stat(("/sys/class/bdi/" + device).c_str(), &status) == 0 ? status.st_ino : 0;
}

}  // namespace

DriveMonitor::DriveMonitor(const ports::asio::any_io_executor& executor, ports::Timers& timers,
                           MountTable& mounts, const DriveOptions& options,
                           const ports::DriveMounts::KillWriters& kill_writers, DriveMount config)
    : executor_(executor),
      timers_(timers),
      mounts_(mounts),
      options_(options),
      kill_writers_(kill_writers),
      config_(std::move(config)),
      history_(read_run_record<History>(run_file("probe")).value_or(History())),
      probed_(std::make_shared<ports::Signal>(executor)) {
  if (history_.path != config_.path) forget_history();
  follow_mount();
}

std::string DriveMonitor::run_file(const std::string& suffix) const {
  return fmt::format("{}/{}.{}", options_.run_dir, config_.name, suffix);
}

bool DriveMonitor::is_accessible() const {
  if (!config_.ceph) return true;
  return !ceph_.client.empty() && ceph_.path == config_.path && ceph_.mount == mount_;
}

/// Starts over with new workers when the mount has changed: the old ones may hang forever.
void DriveMonitor::follow_mount() {
  const std::string client = ceph_.client;
  if (config_.ceph) ceph_ = read_run_record<CephMountRecord>(run_file("ceph")).value_or(ceph_);
  MountEntry mount = mounts_.containing(config_.ceph ? ceph_.mount.path : history_.real_path);
  if (config_.ceph && ceph_.client.empty()) mount = {};
  if (epoch_ > 0 && mount == mount_ && client == ceph_.client) return;
  mount_ = std::move(mount);
  ++epoch_;
  for (DriveWorker* worker : {&prober_, &preparer_, &flusher_}) worker->abandon(kMountReplaced);
  for (const auto& [token, seeder] : seeders_) {
    if (const auto worker = seeder.lock()) worker->abandon(kMountReplaced);
  }
  is_probing_ = false;
  latest_ = {};
  has_timed_out_ = false;
  state_ = is_accessible() ? DriveState::hung : DriveState::unmounted;
  if (is_accessible()) {
    problem_ = fmt::format("the first probe of {} has not finished yet", config_.path);
  } else if (ceph_.client.empty()) {
    problem_ = "CephFS is not mounted yet; the daemon mounts it automatically";
  } else {
    set_state(state_,
              fmt::format("the daemon's CephFS mount is no longer visible at {}; remove any "
                          "other mount there",
                          config_.path));
  }
}

void DriveMonitor::poll() {
  follow_mount();
  for (DriveWorker* worker : {&preparer_, &flusher_, &mounter_}) worker->stop_if_idle();
  if (!ceph_.client.empty() && !status().responds() && !mounter_.is_busy()) {
    ports::spawn(executor_, unmount_if_dead());
  }
  if (is_probing_ || !is_accessible()) return;
  is_probing_ = true;
  ports::spawn(executor_, probe(epoch_));
}

ports::Task<void> DriveMonitor::probe(std::uint64_t epoch) {
  if (epoch != epoch_) co_return;
  const ProbeOptions options{.node = options_.node,
                             .is_replicated = config_.is_replicated,
                             .may_mark = config_.ceph && latest_.mark.id.empty(),
                             .generation = config_.is_replicated ? options_.generation : 1};
  auto request = DriveOperations::request<lock_and_probe>(config_.path,
                                                          run_file(mount_.id + ".lock"), options);
  const auto timer = std::make_shared<ports::asio::steady_timer>(executor_, options_.hung_after);
  timer->async_wait(
      [this, epoch, running = std::weak_ptr(timer)](const boost::system::error_code&) {
        if (running.expired() || epoch != epoch_) return;
        set_state(DriveState::hung, not_responding(config_.path).context);
        has_timed_out_ = true;
      });
  const auto response = co_await prober_.call(std::move(request));
  follow_mount();
  probed_->notify_all();
  if (epoch != epoch_) co_return;
  const bool was_hung = has_timed_out_ && state_ == DriveState::hung;
  is_probing_ = false;
  if (response) {
    accept(*response);
  } else if (was_hung && response.error().code == core::Errc::unknown) {
    set_state(DriveState::hung, not_responding(config_.path).context);
  } else if (config_.ceph && response.error().code == core::Errc::fenced) {
    // An evicted client may never receive the OSD map that would show it as blocklisted.
    set_state(DriveState::unmounted,
              "Ceph rejects the client, so the daemon makes a new mount; if this persists, check "
              "the Ceph user's caps");
    (void)co_await unmount();
  } else if (config_.ceph && response.error().code == core::Errc::unavailable) {
    // The probe's remedies are for a mount that the operator manages.
    set_state(DriveState::unmounted, response.error().problem() +
                                         "; the daemon replaces a dead or evicted mount; if this "
                                         "persists, check the Ceph user's caps");
  } else {
    set_state(DriveState::unmounted, response.error().context);
  }
}

void DriveMonitor::accept(const ProbeResult& result) {
  latest_ = result;
  if (!config_.ceph) {
    if (history_.real_path != result.real_path) mount_ = mounts_.containing(result.real_path);
    history_.real_path = result.real_path;
    std::erase_if(history_.caches,
                  [](const auto& cache) { return cache_identity(cache.first) != cache.second; });
    if (const auto cache = cache_identity(mount_.device)) history_.caches[mount_.device] = cache;
  }
  if (!config_.is_replicated || result.mark.generation <= options_.generation) {
    history_.id = result.mark.id;
    history_.read_at_ms = result.read_at_ms;
  }
  // Without the record, the next daemon process assumes a longer outage, which is safe.
  (void)write_run_record(run_file("probe"), core::encoded(history_));
  if (!result.is_full) return set_state(DriveState::mounted, "");
  set_state(DriveState::full, config_.path + " has no free space; delete files or add capacity");
}

void DriveMonitor::set_state(DriveState state, const std::string& problem) {
  state_ = state;
  problem_ = problem;
  if (std::exchange(logged_problem_, problem) == problem) return;
  if (problem.empty()) {
    options_.log_info(fmt::format("drive {} is available again", config_.name));
  } else if (state == DriveState::full) {
    options_.log_warning(fmt::format("drive {} is full: {}", config_.name, problem));
  } else {
    options_.log_warning(fmt::format("drive {} is unavailable: {}", config_.name, problem));
  }
}

ports::Task<void> DriveMonitor::wait_for_probe(core::Time deadline) {
  for (bool is_in_time = true; is_in_time && is_probing_;) {
    is_in_time = co_await wait_for_signal(probed_, timers_, deadline);
  }
}

container::DriveStatus DriveMonitor::status() const {
  container::DriveStatus status{.state = state_,
                                .is_replicated = config_.is_replicated,
                                .is_managed = config_.ceph.has_value(),
                                .client = ceph_.client,
                                .id = history_.id,
                                .free_bytes = latest_.free_bytes,
                                .total_bytes = latest_.total_bytes,
                                .problem = problem_};
  if (history_.read_at_ms) {
    const auto now_ms = static_cast<std::uint64_t>(timers_.now() / std::chrono::milliseconds(1));
    status.silent_ms = now_ms - std::min(now_ms, *history_.read_at_ms);
  }
  return status;
}

std::optional<ports::HostDrive> DriveMonitor::host_drive() const {
  if (!status().responds()) return std::nullopt;
  return ports::HostDrive{.path = config_.path,
                          .is_replicated = config_.is_replicated,
                          .id = latest_.mark.id,
                          .generation = latest_.mark.generation};
}

ports::Task<core::Result<std::string>> DriveMonitor::access(std::string request,
                                                            std::optional<std::string> seeding) {
  follow_mount();
  if (!status().responds()) {
    co_return core::fail(
        core::Errc::unavailable,
        fmt::format("drive {} is currently unavailable on this node", config_.name));
  }
  // Every start makes the other calls, and must not wait for another instance's seeding.
  if (!seeding) {
    auto sending =
        preparer_.send(std::move(request), drive_timeout(config_.path, options_.hung_after));
    co_return co_await std::move(sending);
  }
  const auto worker = std::make_shared<DriveWorker>(executor_, timers_);
  std::erase_if(seeders_, [](const auto& seeder) { return seeder.second.expired(); });
  seeders_.emplace(*seeding, worker);
  co_return co_await worker->send(std::move(request), std::nullopt);
}

std::string DriveMonitor::progress(const std::string& token) const {
  const auto found = seeders_.find(token);
  const auto worker = found == seeders_.end() ? nullptr : found->second.lock();
  return worker ? worker->progress() : "";
}

/// After `umount -l`, a flush of the new mount does not reach the writes that the old one caches.
core::Result<void> DriveMonitor::check_no_detached_cache() {
  for (const auto& [device, cache] : history_.caches) {
    if (device == mount_.device || cache_identity(device) != cache) continue;
    return core::fail(
        core::Errc::unavailable,
        fmt::format("an earlier mount of {} (device {}) is still in use and may cache "
                    "writes; stop the processes that use it",
                    config_.path, device));
  }
  return {};
}

ports::Task<core::Result<void>> DriveMonitor::flush(std::vector<std::string> paths) {
  follow_mount();
  if (!is_accessible()) co_return core::fail(core::Errc::unavailable, problem_);
  CO_TRY_VOID(check_no_detached_cache());
  const std::uint64_t epoch = epoch_;
  const ProbeOptions options{
      .node = options_.node, .file = "flush", .is_replicated = config_.is_replicated};
  auto request = DriveOperations::request<lock_and_flush>(
      config_.path, run_file(mount_.id + ".flush"), options, history_.id, paths);
  const auto response = co_await flusher_.call(std::move(request));
  follow_mount();
  if (epoch == epoch_) co_return response;
  co_return core::fail(core::Errc::unknown, kMountReplaced);
}

template <class Reply>
ports::Task<core::Result<Reply>> DriveMonitor::manage(WorkerRequest<Reply> request,
                                                      core::Time timeout) {
  if (!config_.ceph) {
    co_return core::fail(core::Errc::invalid,
                         fmt::format("drive {} does not have `type: cephfs`", config_.name));
  }
  const core::Time deadline = timers_.now() + timeout;
  auto calling = mounter_.call(std::move(request), drive_timeout(config_.path, timeout));
  const auto response = co_await std::move(calling);
  if (!response && timers_.now() >= deadline) mounter_.abandon(kMountReplaced);
  follow_mount();
  if (ceph_.client.empty() && !response) set_state(DriveState::unmounted, response.error().context);
  co_return response;
}

ports::Task<void> DriveMonitor::unmount_if_dead() {
  const std::string client = ceph_.client;
  const auto request = DriveOperations::request<check_ceph_client>(config_.path, run_file("ceph"));
  const auto cause = co_await manage(request, kUnmountCallTimeout);
  if (!cause || !*cause || client != ceph_.client) co_return;
  (void)co_await unmount();
  if (!ceph_.client.empty()) co_return;
  set_state(DriveState::unmounted, **cause + "; the daemon mounts it again automatically");
}

ports::Task<core::Result<void>> DriveMonitor::mount() {
  const auto request = DriveOperations::request<mount_ceph>(config_.ceph.value_or(CephOptions()),
                                                            config_.path, run_file("ceph"));
  CO_TRY_VOID(co_await manage(request, kMountCallTimeout));
  options_.log_info(
      fmt::format("drive {} is mounted as Ceph client {}", config_.name, ceph_.client));
  poll();
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> DriveMonitor::unmount() {
  const std::string client = ceph_.client;
  if (is_lossy() && kill_writers_) {
    co_await kill_writers_(config_.name);
    if (client != ceph_.client) co_return core::Result<void>();
  }
  if (mounter_.is_busy()) mounter_.abandon(kMountReplaced);
  const auto request = DriveOperations::request<unmount_ceph>(run_file("ceph"));
  const auto removed = co_await manage(request, kUnmountCallTimeout);
  if (removed) co_return core::Result<void>();
  // The kernel client can block its caller after the mount is detached. A new worker finishes.
  co_return co_await manage(request, kUnmountCallTimeout);
}

}  // namespace adapters
