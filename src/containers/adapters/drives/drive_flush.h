#pragma once

#include <string>

#include "base/core/result.h"

namespace adapters {

/// Sends this machine's cached writes at and below `path`, which is relative to `root`, to the
/// storage. Follows no symbolic link below `root`, and opens no special file. Can hang forever.
core::Result<void> flush_path(const std::string& root, const std::string& path);

}  // namespace adapters
