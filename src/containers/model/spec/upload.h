#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>

namespace container {

// Stored: fields are only ever appended.

struct UploadEntry {
  enum class Kind : std::uint8_t { file, directory, symlink };
  Kind kind = Kind::file;
  std::uint32_t mode = 0;  // Permission bits.
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  std::string content = {};  // A file's bytes, or a symlink's target.
  bool operator==(const UploadEntry&) const = default;
};

/// The source of a relative bind mount, as the command line read it.
struct Upload {
  std::map<std::string, UploadEntry> entries;  // By relative path; "" is the source itself.
  bool operator==(const Upload&) const = default;
};

/// The digest of the encoded upload, as in its UploadRef.
std::string upload_digest(const Upload& upload);

/// Refers to bytes in the nodes' upload stores; see model/uploads/upload_refs.h.
struct UploadRef {
  std::string digest = {};  // Empty: there is no reference.
  std::uint64_t bytes = 0;
  auto operator<=>(const UploadRef&) const = default;

  bool empty() const { return digest.empty(); }
};

}  // namespace container
