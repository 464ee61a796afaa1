#pragma once

#include <string>

#include "base/core/result.h"

// Copies and syncs directories. The calls block without a timeout. While one takes long, it prints
// its progress to standard output for DriveWorker::progress().

namespace adapters {

/// Gives the empty directory `target` the owner, mode and content of `source`. The copy ends with
/// this process. Sets the cause `ownership_refused`.
core::Result<void> copy_tree(const std::string& source, const std::string& target);

/// Syncs one file or directory, and does not follow a symbolic link.
core::Result<void> sync_path(const std::string& path);

core::Result<void> sync_tree(const std::string& root);

}  // namespace adapters
