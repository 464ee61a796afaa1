#pragma once

#include <string>

namespace adapters {

/// As make_directories(), which lets nobody else in: for what containers of any user read.
int make_shared_directories(const std::string& path);

}  // namespace adapters
