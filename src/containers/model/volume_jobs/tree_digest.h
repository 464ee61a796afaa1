#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace container {

/// A checksum of a file's content that does not depend on which zeros are stored as holes.
class ContentDigest {
 public:
  static constexpr std::size_t kBlockBytes = std::size_t{64} << 10;

  /// Adds the bytes at `offset`, which is a multiple of kBlockBytes. Only the end of the file may
  /// be a partial block. Ranges of zeros may be left out.
  void add(std::uint64_t offset, std::string_view bytes);

  std::uint64_t value() const { return sum_; }

 private:
  std::uint64_t sum_ = 0;
};

/// The properties of a file that a digest covers. Times are not among them, because file systems
/// store them with different precision.
struct TreeEntry {
  std::string path;        // Relative; "" is the root, which may be a single file.
  std::uint32_t mode = 0;  // The type and permission bits of `st_mode`.
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  std::uint64_t size = 0;     // Of a regular file.
  std::uint64_t content = 0;  // A file's or link target's ContentDigest, or a device number.
  std::map<std::string, std::string> attributes = {};
};

/// Detects accidental differences between two trees of files, whose entries may be added in any
/// order. It is not a cryptographic hash. Sent between nodes: fields are only ever appended.
struct TreeDigest {
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;
  std::uint64_t checksum = 0;
  bool operator==(const TreeDigest&) const = default;

  void add(const TreeEntry& entry);
};

}  // namespace container
