#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "containers/model/drives/drive_status.h"

namespace ports {

/// The mounts behind this machine's drives. Called from one thread, which a hung drive never
/// blocks.
class DriveMounts {
 public:
  DriveMounts() = default;
  DriveMounts(const DriveMounts&) = delete;
  DriveMounts& operator=(const DriveMounts&) = delete;
  virtual ~DriveMounts() = default;

  /// Every configured drive, without I/O. From the first call on, a managed mount of an earlier
  /// daemon process has its `client`. A drive responds if and only if HostFiles::drives() has it.
  virtual container::DriveStatuses statuses() const = 0;

  /// Succeeds once every earlier write of this machine to `paths` has reached the storage. A path
  /// is relative to the drive, includes everything below it, and need not exist. There is no
  /// timeout, but the call fails when the mount is removed or replaced. One call per drive at a
  /// time. Any error: writes may still be cached.
  virtual Task<core::Result<void>> flush(std::string drive, std::vector<std::string> paths) = 0;

  /// Mounts a managed drive that has no client. Nothing else ever creates a client or reconnects an
  /// evicted one. Returns in bounded time; the status then has the new client or the problem.
  virtual Task<core::Result<void>> mount(std::string drive) = 0;

  /// Removes a managed mount without flushing it, and fails the calls that hang on it. Returns in
  /// bounded time. A mount whose client has died or was evicted is removed without this call.
  virtual Task<core::Result<void>> unmount(std::string drive) = 0;

  /// See model/drives/lossy_mounts.h.
  virtual bool is_lossy(const std::string& drive) const = 0;

  /// If it is set, a lossy mount is removed only after this call has returned.
  using KillWriters = std::function<Task<void>(std::string drive)>;
  KillWriters kill_writers;
};

}  // namespace ports
