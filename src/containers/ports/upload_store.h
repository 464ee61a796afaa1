#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/task.h"

namespace ports {

/// A node's durable copies of the cluster's uploads. The caller encrypts and verifies the bytes.
///
/// Called from one thread. Calls take effect in the order in which they were made. A name has 64
/// lower-case hexadecimal digits, and any other name is `invalid`. After the error `unknown`, a
/// change may or may not take effect.
class UploadStore {
 public:
  UploadStore() = default;
  UploadStore(const UploadStore&) = delete;
  UploadStore& operator=(const UploadStore&) = delete;
  virtual ~UploadStore() = default;

  /// Creates or replaces a file, atomically and durably.
  virtual Task<core::Result<void>> write(std::string name, std::string bytes) = 0;

  /// Returns up to `limit` bytes from `offset` on, and fewer only at the end of the file.
  /// not_found: there is no such file.
  virtual Task<core::Result<std::string>> read(std::string name, std::uint64_t offset,
                                               std::uint64_t limit) = 0;

  /// Returns the names of all files, sorted. The listed files are durable.
  virtual Task<core::Result<std::vector<std::string>>> list() = 0;

  /// Succeeds if there is no such file. The file may be back after a loss of power.
  virtual Task<core::Result<void>> remove(std::string name) = 0;
};

inline bool is_upload_name(const std::string& name) {
  constexpr std::size_t kDigits = 64;
  return name.size() == kDigits && name.find_first_not_of("0123456789abcdef") == std::string::npos;
}

}  // namespace ports
