#pragma once

#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/core/time.h"
#include "containers/adapters/ceph/ceph_options.h"
#include "containers/adapters/drives/mount_table.h"

namespace adapters {

// Managed CephFS mounts: docs/internals/cephfs.md. The calls block, so only a drive worker makes
// them. `record_file` holds a CephMountRecord. Each call completes or undoes an interrupted one.

inline constexpr core::Time kCephMountTimeout = std::chrono::seconds(20);

/// The source of the empty, read-only tmpfs below every managed mount.
inline constexpr const char* kPlaceholderSource = "clouduler-drive";

/// A run record.
struct CephMountRecord {
  std::string path = {};    // As configured.
  MountEntry mount = {};    // Has only the resolved path until the mount is complete.
  std::string client = {};  // Empty until the mount is complete.
  CephClientKind kind = CephClientKind::fuse;
  std::string status_file = {};  // The admin socket of ceph-fuse, or the kernel's debugfs file.
  int pid = 0;                   // Of ceph-fuse or mount.ceph.
  std::string pid_start = {};    // Tells that process from a later one with the same PID.
};

/// Whether `path` has a managed mount. Fails if it has a foreign mount or files. Changes nothing.
core::Result<bool> check_ceph_mount_point(const std::string& path);

/// Does nothing if the record has a client.
core::Result<void> mount_ceph(const CephOptions& options, const std::string& path,
                              const std::string& record_file);

/// May discard cached writes, and needs no connection to Ceph.
core::Result<void> unmount_ceph(const std::string& record_file);

/// Flushes and unmounts, so that other clients need not wait for this one's session to time out.
/// Hangs while Ceph is unreachable. After an error, writes may still be cached.
core::Result<void> close_ceph(const std::string& record_file);

/// Returns the reason if the mount can never work again. A stall is no such reason.
/// Makes a stalled kernel client leave a monitor that does not respond.
core::Result<std::optional<std::string>> check_ceph_client(const std::string& path,
                                                           const std::string& record_file);

}  // namespace adapters
