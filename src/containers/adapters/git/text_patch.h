#pragma once

#include <string>

namespace adapters {

/// How a file differs, as `git diff` shows it; empty: not at all.
std::string text_patch(const std::string& path, const std::string& before,
                       const std::string& after);

}  // namespace adapters
