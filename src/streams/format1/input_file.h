#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/adapters/files/file.h"
#include "base/core/result.h"

namespace format1 {

/// The error for a file whose content is not what was written.
std::unexpected<core::Error> corrupt_file(const std::string& path, std::string_view problem);

/// A file that is open for reading by position.
class InputFile {
 public:
  /// corrupt: the file does not exist.
  static core::Result<InputFile> open(std::string path);

  const std::string& path() const { return path_; }
  std::uint64_t size() const { return size_; }

  /// Returns fewer than `length` bytes only if the file ends earlier.
  core::Result<std::string> read(std::uint64_t position, std::uint64_t length) const;

 private:
  std::string path_;
  adapters::File file_;
  std::uint64_t size_ = 0;
};

}  // namespace format1
