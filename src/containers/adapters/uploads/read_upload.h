#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "base/core/result.h"
#include "containers/ports/volume_data.h"

namespace adapters {

// Reads the files of a relative bind mount. The calls block, and follow no symbolic link.

/// Reads a file, or a directory with everything in it. Fails with `limit` as soon as the source
/// exceeds `max_bytes` or the entries of an upload.
core::Result<container::Upload> read_upload(const std::filesystem::path& source,
                                            std::size_t max_bytes);

struct SourceSummary {
  std::string fingerprint;  // Of the names, modes and owners, and the files' sizes and times.
  std::uint64_t files = 0;
  std::uint64_t bytes = 0;
};

/// Summarizes a source of any size without reading its files. It skips unreadable directories.
SourceSummary summarize_source(const std::filesystem::path& source);

/// Implements VolumeData::upload_digest() for a path that exists.
core::Result<std::string> read_upload_digest(const std::filesystem::path& path);

}  // namespace adapters
