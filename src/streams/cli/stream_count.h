#pragma once

#include <cstdint>

#include "streams/model/state/view.h"

namespace app {

/// How many streams users have: those in which nodes keep tokens and groups are not theirs.
std::uint64_t streams_of_users(const stream::View& view);

}  // namespace app
