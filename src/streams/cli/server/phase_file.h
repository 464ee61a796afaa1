#pragma once

#include <string>

#include "base/core/result.h"
#include "base/drivers/phases.h"

namespace app {

/// Counts in a file of eight bytes for each phase, little-endian. All zero at first; what is there
/// after a kill was under way when it came. Lives as long as the process. invalid: says why not.
core::Result<drivers::Phases*> open_phase_file(const std::string& path);

}  // namespace app
