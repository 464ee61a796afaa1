#pragma once

#include <cstdint>
#include <string>

#include "base/core/bytes.h"
#include "base/core/result.h"
#include "base/ports/task.h"

namespace ports {

/// What an object store may offer besides: who has to check what was read gets its checksum along,
/// made by the thread that read it and not by the caller's, which others wait for.
class CheckedReads {
 public:
  struct Range {
    core::Bytes bytes;
    std::uint32_t crc32c = 0;
  };

  /// As ObjectStore::get_range.
  virtual Task<core::Result<Range>> get_checked(std::string name, std::uint64_t position,
                                                std::uint64_t length) = 0;

 protected:
  ~CheckedReads() = default;
};

}  // namespace ports
