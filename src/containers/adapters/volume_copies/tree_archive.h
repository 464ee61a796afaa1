#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "containers/ports/volume_copies.h"

namespace adapters {

// Converts between files and tar archives with libarchive. The calls block. They rely on the C
// locale, in which libarchive passes names on as bytes.

/// Writes a pax archive of a directory, whose entry is `./`, or of a single file. After an error
/// the archive has no end marker. Changes the working directory.
core::Result<void> archive_tree(const std::string& root, int output, ports::ArchiveUse use);

struct ExtractedTree {
  bool has_root = false;  // The archive has an entry for the directory itself.
  std::vector<std::string> warnings = {};
};

/// Extracts an archive, which may be compressed, into the new directory `name` in the working
/// directory, and writes nothing outside it. invalid: the archive is malformed, truncated or
/// unsafe.
core::Result<ExtractedTree> extract_tree(int input, const std::string& name, ports::ArchiveUse use);

/// invalid: the input that begins with these bytes is not a tar archive. Succeeds if they are too
/// few to tell.
core::Result<void> check_archive_head(std::string_view head);

}  // namespace adapters
