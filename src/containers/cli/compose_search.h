#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"

namespace app {

/// The compose files that `place` names: itself, or all within a folder whose name says what they
/// are, in order. What only changes another file is left out. not_found: there is none.
core::Result<std::vector<std::string>> find_compose_files(const std::string& place);

/// Returns the files that are meant to be merged into the compose file `file`: override files in
/// its folder, and the other entries of `listed` (the value of COMPOSE_FILE) if that includes it.
std::vector<std::string> find_override_files(const std::string& file, const std::string& listed);

}  // namespace app
