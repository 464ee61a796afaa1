#pragma once

#include <string>
#include <vector>

#include "base/adapters/files/file.h"

namespace adapters {

struct MountEntry {
  std::string id = {};
  std::string device = {};  // MAJOR:MINOR
  std::string path = {};
  std::string type = {};
  std::string source = {};
  bool operator==(const MountEntry&) const = default;
};

/// Parses the format of /proc/self/mountinfo.
std::vector<MountEntry> parse_mount_table(const std::string& text);

/// This process's current mounts. No call touches a mounted file system, so none can hang.
class MountTable {
 public:
  MountTable();

  /// Mounts on the same path are ordered from bottom to top. Valid until the next call.
  const std::vector<MountEntry>& entries();

  /// The mount that contains an absolute path without symbolic links.
  MountEntry containing(const std::string& path);

 private:
  File changes_;
  bool is_stale_ = true;
  std::vector<MountEntry> entries_;
};

}  // namespace adapters
