#pragma once

#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"

namespace drivers {

// The log and the node's status use the same words.

std::string clock_jump_warning(core::WallMs jump_ms);

std::string clock_disagreement_warning(const std::vector<core::NodeId>& nodes);

inline constexpr const char* kRetentionPausedWarning =
    "retention is paused by --pause-retention: this node deletes nothing by age or size";

}  // namespace drivers
