#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/task.h"

namespace ports {

struct MemoryFile {
  std::string content;
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  std::uint32_t mode = 0444;
  bool operator==(const MemoryFile&) const = default;
};

/// Files that lie in this machine's memory and on no disk, for containers to read. They outlive the
/// process, and are gone when the machine is off. Called from one thread.
class MemoryFiles {
 public:
  MemoryFiles() = default;
  MemoryFiles(const MemoryFiles&) = delete;
  MemoryFiles& operator=(const MemoryFiles&) = delete;
  virtual ~MemoryFiles() = default;

  /// Makes the files of `owner`, in place of what it had; returns their absolute paths, in order.
  virtual Task<core::Result<std::vector<std::string>>> put(std::string owner,
                                                           std::vector<MemoryFile> files) = 0;

  /// Also fine if it has none.
  virtual Task<core::Result<void>> remove(std::string owner) = 0;

  /// Who has files here.
  virtual Task<core::Result<std::vector<std::string>>> owners() = 0;
};

}  // namespace ports
