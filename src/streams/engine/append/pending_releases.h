#pragma once

#include <map>

#include "base/core/ids.h"

namespace drivers {

/// The streams that the command log was asked to close, and may still close. A release applies only
/// at the stream epoch that it names, which is the value here.
using PendingReleases = std::map<core::StreamId, core::Epoch>;

}  // namespace drivers
