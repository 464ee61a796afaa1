#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/result.h"
#include "ports/task.h"

namespace ports {

/// Storage of this machine that containers may be given, as it is found at this moment.
struct HostDrive {
  std::string path;  // Absolute.
  bool is_replicated = false;
  std::string id;  // As it lies on the drive (rule Q42).
  /// Of the cluster: that of the newest node which has had it, if it is replicated. A node makes it
  /// its own one unless it is newer (rule Q33).
  std::uint64_t generation = 1;
  bool operator==(const HostDrive&) const = default;
};

/// What a node prepares on its own file system before it makes a container.
///
/// Called from one thread. Storage that hangs holds up nobody but who asks for it.
class HostFiles {
 public:
  HostFiles() = default;
  HostFiles(const HostFiles&) = delete;
  HostFiles& operator=(const HostFiles&) = delete;
  virtual ~HostFiles() = default;

  /// The drives that could be read and written when that was last tried, by name. One that is not
  /// mounted is not among them.
  virtual std::map<std::string, HostDrive> drives() const = 0;

  /// Makes sure that there is a folder (or a file) at `path` on the drive; returns its absolute
  /// path. unavailable: the drive cannot be used now. unknown: it hangs.
  virtual Task<core::Result<std::string>> prepare(std::string drive, std::string path) = 0;

  /// Keeps a file of that content, which containers only read; returns its absolute path.
  virtual Task<core::Result<std::string>> keep(std::string content, bool is_executable) = 0;
};

}  // namespace ports
