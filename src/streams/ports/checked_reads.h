#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/result.h"
#include "base/ports/task.h"

namespace ports {

/// An optional interface of an object store, for which a gap between two ranges costs nothing. The
/// reading thread also computes the checksums, which keeps that work off the logic thread.
class CheckedReads {
 public:
  struct Range {
    std::uint64_t position = 0;
    std::uint64_t length = 0;
  };
  struct Content {
    core::Bytes bytes;                  // All ranges, without gaps.
    std::vector<std::uint32_t> crc32c;  // One for each complete range.
  };

  /// Reads the ranges in the given order, and stops where the object ends. Errors are those of
  /// ObjectStore::get_range.
  virtual Task<core::Result<Content>> get_checked(std::string name, std::vector<Range> ranges) = 0;

 protected:
  ~CheckedReads() = default;
};

}  // namespace ports
