#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "containers/adapters/ceph/ceph_options.h"
#include "containers/adapters/drives/drive_marker.h"
#include "containers/adapters/volume_backups/backup_task.h"
#include "containers/adapters/volume_copies/copy_task.h"
#include "containers/ports/host_files.h"

namespace adapters {

// Messages between a process and its drive workers. Both run the same program, so the format can
// change freely. Each message is preceded by its length, as a native 64-bit integer.

enum class DriveOperation : std::uint8_t {
  probe,
  flush,
  mark,
  read_mark,
  prepare,
  inspect,
  upload_digest,
  begin_seed,
  commit_seed,
  abort_seed,
  seed_path,
  create_directory,
  finish_volume_seed,
  check_mount_point,
  mount,
  unmount,
  check_client,
  close_mount,
  copy_volume,
  find_subpath,
  use_repository,
  use_cephfs,
};

struct ProbeOptions {
  std::string node = {};
  std::string file = "probe";  // Concurrent probes of one node need different names.
  bool is_replicated = false;
  bool is_one_off = false;       // Leaves nothing on the drive.
  bool may_mark = false;         // Writes the marker if the drive has none.
  std::uint64_t generation = 1;  // Replaces an earlier generation in the marker.
};

struct DriveRequest {
  DriveOperation operation = DriveOperation::probe;
  std::string root = {};  // Absolute.
  std::string path = {};  // Relative to `root`.
  std::string token = {};
  std::string source = {};  // The local directory that commit_seed copies.
  ports::SharedUpload upload = {};
  std::vector<std::string> paths = {};  // To flush.
  std::string id = {};                  // The drive ID that a flush must find.
  ProbeOptions probe = {};
  CephOptions ceph = {};
  std::string record = {};  // The local file that records a mount or an incomplete volume.
  /// A local file that the worker locks first. A worker that waits for the lock can be killed, so
  /// restarts of the daemon do not pile up unkillable workers on a hung mount.
  std::string lock = {};
  CopyTask copy = {};
  BackupTask backup = {};
};

struct ProbeResult {
  DriveMark mark = {};
  std::uint64_t read_at_ms = 0;  // CLOCK_BOOTTIME just before the marker was read.
  std::string real_path = {};
  bool is_full = false;
  bool is_in_memory = false;
  std::uint64_t free_bytes = 0;
  std::uint64_t total_bytes = 0;  // 0: unknown.
};

struct PathState {
  std::string absolute = {};
  bool exists = false;
  bool is_empty = false;  // It is a directory without entries.
  bool is_file = false;
};

struct DriveResponse {
  struct Failure {
    core::Errc code = core::Errc::unknown;
    std::string problem = {};
    std::string remedy = {};
    core::Cause cause = {};
  };
  std::optional<std::string> text = {};  // A path, an ID, a digest, or why a mount is dead.
  ProbeResult probe = {};
  bool is_mounted = false;
  PathState path = {};
  CopyResult copy = {};
  BackupResult backup = {};
  std::optional<Failure> error = {};
};

std::string with_length_prefix(const std::string& message);

/// Creates a directory that every user can read, unless the path exists. Blocks.
core::Result<void> create_if_missing(const std::string& directory);

/// Blocks.
core::Result<PathState> inspect_path(const std::string& path);

/// The main function of a worker process: serves requests until the socket is closed.
[[noreturn]] void run_drive_worker(int socket);

}  // namespace adapters
