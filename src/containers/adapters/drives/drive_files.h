#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/adapters/files/worker_pool.h"
#include "base/ports/timers.h"
#include "containers/adapters/drives/drive_monitor.h"
#include "containers/ports/host_files.h"

namespace adapters {

/// The drives of this machine, and the files that come with specs. Every call that can reach a
/// drive runs in a DriveWorker. The executor must not run after this object is destroyed.
class DriveFiles final : public ports::HostFiles, public ports::DriveMounts {
 public:
  DriveFiles(const ports::asio::any_io_executor& executor, ports::Timers& timers,
             DriveOptions options, const std::vector<DriveMount>& mounts);
  ~DriveFiles() override;

  /// Adds a new drive. Earlier storage of that name is not taken for it.
  void add(const DriveMount& mount);

  /// Starts a probe of each drive that has none running, and waits at most `wait` for the results.
  ports::Task<void> probe_all(core::Time wait);

  /// Probes the drives every two seconds, forever.
  ports::Task<void> run();

  /// Reported as the drive's problem while the mount has none of its own.
  void set_fence_problem(const std::string& drive, const std::string& problem) {
    fence_problems_[drive] = problem;
  }

  container::DriveStatuses statuses() const override;
  ports::Task<core::Result<void>> flush(std::string drive, std::vector<std::string> paths) override;
  ports::Task<core::Result<void>> mount(std::string drive) override;
  ports::Task<core::Result<void>> unmount(std::string drive) override;
  bool is_lossy(const std::string& drive) const override { return drives_.at(drive).is_lossy(); }

  ports::Task<core::Result<PathState>> inspect(std::string drive, std::string path);
  /// For an absolute path on a local disk.
  ports::Task<core::Result<PathState>> inspect_local(std::string path);
  /// For any absolute path. unknown: its mount hangs.
  ports::Task<core::Result<PathState>> inspect_host_path(std::string path);
  /// See VolumeData::upload_digest(). Without a drive, the path is absolute and on a local disk.
  ports::Task<core::Result<std::string>> upload_digest(std::string drive, std::string path);

  std::map<std::string, ports::HostDrive> drives() const override;
  ports::Task<core::Result<std::string>> prepare(std::string drive, std::string path) override;
  ports::Task<core::Result<ports::Subpath>> find_subpath(std::string root,
                                                         std::string path) override;
  ports::Task<core::Result<std::optional<std::string>>> begin_seed(std::string drive,
                                                                   std::string path,
                                                                   std::string token) override;
  ports::Task<core::Result<void>> commit_seed(std::string drive, std::string path,
                                              std::string token) override;
  ports::Task<core::Result<void>> abort_seed(std::string drive, std::string path,
                                             std::string token) override;
  std::string seed_progress(const std::string& drive, const std::string& token) const override;
  ports::Task<core::Result<void>> create_once(std::string path, std::string owner,
                                              std::uint64_t version) override;
  ports::Task<core::Result<std::string>> keep(std::string content, bool is_executable) override;
  ports::Task<core::Result<std::string>> keep_directory(ports::SharedUpload upload,
                                                        std::string token) override;
  ports::Task<core::Result<void>> seed_path(std::string drive, std::string path,
                                            ports::SharedUpload upload, std::string token) override;
  ports::Task<core::Result<void>> begin_volume_seed(std::string token) override;
  ports::Task<core::Result<void>> finish_volume_seed(std::string token, std::string directory,
                                                     ports::SharedUpload upload) override;

 private:
  core::Result<DriveMonitor*> find(const std::string& drive);
  /// Docker's copy of an image's files cannot be cancelled, so it goes to this local folder first.
  std::string seed_folder() const { return options_.keep_dir + "/image-files"; }
  ports::Task<core::Result<void>> remove_local(std::string path);
  DriveWorker& binder_for(const std::string& path);
  /// Calls the function with the drive's root and the arguments; see DriveMonitor::access().
  template <auto kFunction, class... Arguments>
  ports::Task<std::invoke_result_t<decltype(kFunction), std::string, Arguments...>> access(
      std::string drive, std::optional<std::string> seeding, Arguments... arguments);

  ports::asio::any_io_executor executor_;
  ports::Timers& timers_;
  DriveOptions options_;
  MountTable mount_table_;
  std::map<std::string, DriveMonitor> drives_;
  std::map<std::string, std::string> fence_problems_;
  /// Create bind directories. By mount ID, so that a hung mount delays only the binds on it.
  std::map<std::string, DriveWorker> binders_;
  DriveWorker volume_seeder_{executor_,
                             timers_};  // One, so that a volume's seedings never overlap.
  WorkerPool keeper_{1};
  WorkerPool uploader_{1};
};

}  // namespace adapters
