#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "containers/adapters/ceph/ceph_mount.h"
#include "containers/adapters/drives/drive_worker.h"
#include "containers/adapters/drives/mount_table.h"
#include "containers/ports/drive_mounts.h"

namespace adapters {

/// A drive as this machine's configuration has it.
struct DriveMount {
  std::string name;
  std::string path;  // Absolute.
  bool is_replicated = false;
  std::optional<CephOptions> ceph = {};  // Set for a managed mount.
};

struct DriveOptions {
  using Log = std::function<void(const std::string&)>;

  std::string node;              // This node's name.
  std::uint64_t generation = 1;  // Replicated drives of an earlier one are marked with it.
  std::string keep_dir;          // For the files of specs.
  std::string run_dir;           // For records that last until a reboot.
  core::Time hung_after = std::chrono::seconds(3);
  Log log_info = [](const std::string&) {};
  Log log_warning = [](const std::string&) {};
};

/// Tracks the mount and the health of one drive, and owns the workers that access the drive.
/// ports::DriveMounts has the contracts of flush, mount and unmount.
class DriveMonitor {
 public:
  DriveMonitor(const ports::asio::any_io_executor& executor, ports::Timers& timers,
               MountTable& mounts, const DriveOptions& options,
               const ports::DriveMounts::KillWriters& kill_writers, DriveMount config);

  /// Drops what earlier daemon processes have recorded about the storage's identity.
  void forget_history() { history_ = {config_.path, config_.path, "", std::nullopt, {}}; }

  /// Starts a probe unless one is running, and removes a managed mount that is dead.
  void poll();
  ports::Task<void> wait_for_probe(core::Time deadline);

  container::DriveStatus status() const;
  bool is_lossy() const { return !ceph_.client.empty() && ceph_.kind == CephClientKind::kernel; }
  /// None: the drive does not respond.
  std::optional<ports::HostDrive> host_drive() const;

  const std::string& path() const { return config_.path; }

  /// Sends an encoded request. A `seeding` is a token for progress(); the request then has no
  /// timeout, and a worker of its own, which is killed when the caller is cancelled.
  ports::Task<core::Result<std::string>> access(std::string request,
                                                std::optional<std::string> seeding);
  std::string progress(const std::string& token) const;
  ports::Task<core::Result<void>> flush(std::vector<std::string> paths);
  ports::Task<core::Result<void>> mount();
  ports::Task<core::Result<void>> unmount();

 private:
  /// A run record.
  struct History {
    std::string path;
    std::string real_path;
    std::string id;
    std::optional<std::uint64_t> read_at_ms;
    /// The network file systems that have served the drive and still exist: by device number, the
    /// inode of the entry in /sys/class/bdi, which tells a reused number apart.
    std::map<std::string, std::uint64_t> caches;
  };

  void follow_mount();
  bool is_accessible() const;
  ports::Task<void> probe(std::uint64_t epoch);
  ports::Task<void> unmount_if_dead();
  void accept(const ProbeResult& result);
  core::Result<void> check_no_detached_cache();
  template <class Reply>
  ports::Task<core::Result<Reply>> manage(WorkerRequest<Reply> request, core::Time timeout);
  void set_state(container::DriveState state, const std::string& problem);
  std::string run_file(const std::string& suffix) const;

  ports::asio::any_io_executor executor_;
  ports::Timers& timers_;
  MountTable& mounts_;
  const DriveOptions& options_;
  const ports::DriveMounts::KillWriters& kill_writers_;
  const DriveMount config_;

  History history_;
  CephMountRecord ceph_;
  MountEntry mount_;
  std::uint64_t epoch_ = 0;  // Counts the changes of the mount.
  ProbeResult latest_;       // Of this mount.
  container::DriveState state_ = container::DriveState::hung;
  std::string problem_;
  std::string logged_problem_;
  bool is_probing_ = false;
  bool has_timed_out_ = false;  // Some probe of this mount took too long.
  std::shared_ptr<ports::Signal> probed_;

  // Separate processes, so that a long seeding or flush delays neither probes nor starts.
  DriveWorker prober_{executor_, timers_};
  DriveWorker preparer_{executor_, timers_};
  std::multimap<std::string, std::weak_ptr<DriveWorker>> seeders_;  // By token.
  DriveWorker flusher_{executor_, timers_};
  DriveWorker mounter_{executor_, timers_};
};

}  // namespace adapters
