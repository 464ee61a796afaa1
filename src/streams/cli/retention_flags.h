#pragma once

#include <vector>

#include "base/cli/flags.h"
#include "streams/model/retention/retention_state.h"

namespace app {

/// Adds --max-age and --max-bytes to `flags`.
std::vector<FlagSpec> with_retention_flags(std::vector<FlagSpec> flags);

core::Result<stream::Retention> retention_from(const Flags& flags);

}  // namespace app
