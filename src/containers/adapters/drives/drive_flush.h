#pragma once

#include <string>

#include "base/core/result.h"

namespace adapters {

/// Sends this machine's cached writes at and below `path`, which is relative to `root`, to the
/// storage. Follows no symbolic link below `root`, and opens no special file. Can hang forever.
core::Result<void> flush_path(const std::string& root, const std::string& path);

/// Like flush_path(), for writers that are frozen. A sync of the mount waits for other volumes'
/// data, and a sync of each file is slow with many files, so this returns when either has ended.
/// The other continues in a thread until the process exits.
core::Result<void> flush_path_promptly(const std::string& root, const std::string& path);

}  // namespace adapters
