#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace adapters {

/// Gives `{directory}/{name}` the content `bytes`, whole or not at all, durable on return. One
/// caller at a time for each name. A failed sync ends the process. Secrets have mode 0600.
core::Result<void> replace_file(const std::string& directory, const std::string& name,
                                std::string_view bytes, unsigned mode = 0644);

/// All that a small file has, or that comes through a pipe; none if there is no such file.
core::Result<std::optional<std::string>> read_file(const std::string& path);

/// Also fine if it is not there. Durable once its directory is synced.
core::Result<void> remove_file(const std::string& path);

}  // namespace adapters
