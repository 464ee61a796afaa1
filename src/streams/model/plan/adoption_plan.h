#pragma once

#include <cstddef>
#include <vector>

#include "base/core/ids.h"
#include "streams/model/state/command.h"
#include "streams/model/state/view.h"

namespace stream {

/// Of one AdoptLife, so that it is applied within a slice.
inline constexpr std::size_t kAdoptedAtOnce = 512;

/// What gives `self` all that the earlier lives of its node own, to be proposed together. Nodes
/// that share the log serve their clients while they apply it, so for them it comes in pieces
/// (decision 3). Walks all streams: for a node that does not serve yet.
std::vector<Command> plan_adoption(const View& view, core::Life self, bool is_log_shared);

}  // namespace stream
