#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "base/adapters/process/worker.h"
#include "containers/adapters/ceph/ceph_mount.h"
#include "containers/adapters/drives/drive_probe.h"
#include "containers/adapters/volume_backups/backup_task.h"
#include "containers/ports/host_files.h"

namespace adapters {

struct PathState {
  std::string absolute = {};
  bool exists = false;
  bool is_empty = false;  // It is a directory without entries.
  bool is_file = false;
};

// These functions block. `root` is absolute, and `path` is relative to it.

/// Creates a directory that every user can read, unless the path exists.
core::Result<void> create_if_missing(const std::string& directory);
core::Result<PathState> inspect_path(const std::string& path);

/// Both first lock the local file `lock`. A worker that waits for the lock can be killed, so
/// restarts of the daemon do not pile up unkillable workers on a hung mount.
core::Result<ProbeResult> lock_and_probe(const std::string& root, const std::string& lock,
                                         const ProbeOptions& options);
core::Result<void> lock_and_flush(const std::string& root, const std::string& lock,
                                  const ProbeOptions& options, const std::string& drive_id,
                                  const std::vector<std::string>& paths);

/// Makes sure that there is a directory or a file at `path`, and returns its absolute path.
core::Result<std::string> prepare_path(const std::string& root, const std::string& path);
core::Result<PathState> find_volume_subpath(const std::string& root, const std::string& path);

/// For both, `root` is a drive or is empty.
core::Result<PathState> inspect_drive_path(const std::string& root, const std::string& path);
core::Result<std::string> digest_drive_path(const std::string& root, const std::string& path);

/// Returns whether the path needs seeding. The root of a drive is never seeded.
core::Result<bool> begin_drive_seed(const std::string& root, const std::string& path,
                                    const std::string& token);
/// Copies the local directory `source`.
core::Result<void> commit_drive_seed(const std::string& root, const std::string& path,
                                     const std::string& token, const std::string& source);
core::Result<void> abort_drive_seed(const std::string& root, const std::string& path,
                                    const std::string& token);
core::Result<void> seed_drive_path(const std::string& root, const std::string& path,
                                   const std::string& token, const ports::SharedUpload& upload);

/// Fills a volume's directory if the local file `record` marks it as incomplete.
core::Result<void> complete_volume_seed(const std::string& directory, const std::string& record,
                                        const std::string& token,
                                        const ports::SharedUpload& upload);

using DriveOperations = WorkerOperations<
    lock_and_probe, lock_and_flush, mark_drive, read_drive_id, create_if_missing, prepare_path,
    find_volume_subpath, inspect_drive_path, digest_drive_path, begin_drive_seed, commit_drive_seed,
    abort_drive_seed, seed_drive_path, complete_volume_seed,
    // Managed CephFS mounts
    check_ceph_mount_point, mount_ceph, unmount_ceph, close_ceph, check_ceph_client,
    // Volume jobs
    run_copy_task<pack_storage>, run_copy_task<stage_archive>, run_copy_task<find_staged>,
    run_copy_task<digest_storage>, run_copy_task<publish_staged>, run_copy_task<retire_storage>,
    run_copy_task<erase_storage>, run_copy_task<erase_if_empty>,
    // Volume backups and quotas
    open_restic_repository, save_snapshot, list_snapshots, stage_snapshot, expire_snapshots,
    prune_repository, flush_cephfs_path, create_cephfs_snapshot, observe_cephfs_snapshot,
    remove_cephfs_snapshots, apply_cephfs_quota>;

/// The argument with which this program calls run_drive_worker().
inline constexpr const char* kDriveWorkerCommand = "drive-worker";

[[noreturn]] void run_drive_worker();

/// Runs DriveOperations. unknown: a timeout has passed, or the process has exited.
class DriveWorker : public Worker {
 public:
  DriveWorker(const ports::asio::any_io_executor& executor, ports::Timers& timers);
};

/// The problem of a path that hangs, with the remedy.
core::Error not_responding(const std::string& path);

inline WorkerTimeout drive_timeout(const std::string& path, core::Time after) {
  return {after, not_responding(path)};
}

ports::Task<core::Result<std::string>> send_to_new_worker(ports::asio::any_io_executor executor,
                                                          ports::Timers& timers,
                                                          std::string request);
core::Result<std::string> send_and_wait(std::string request, const WorkerTimeout& timeout);

/// Runs the request in a process of its own, which is killed with the caller.
template <class Reply>
ports::Task<core::Result<Reply>> call_new_worker(const ports::asio::any_io_executor& executor,
                                                 ports::Timers& timers,
                                                 WorkerRequest<Reply> request) {
  return ports::decode_reply<Reply>(send_to_new_worker(executor, timers, std::move(request.bytes)));
}

/// Calls the function in a new worker, for a command without an event loop. `root` may be relative.
template <auto kFunction, class... Arguments>
auto call_drive_worker(core::Time timeout, const std::string& root, const Arguments&... arguments) {
  std::error_code ignored;
  const std::string path = std::filesystem::absolute(root, ignored);
  auto request = DriveOperations::request<kFunction>(path, arguments...);
  return ports::decode_reply<typename decltype(request)::Reply>(
      send_and_wait(std::move(request.bytes), drive_timeout(path, timeout)));
}

}  // namespace adapters
