#pragma once

#include "containers/service/api/json/view_json.h"

namespace drivers {

/// Simulates the failure of a member. It takes as long as a few scheduling passes, so do not call
/// it on the logic thread.
api::Rehearsal rehearse_failure(const ApiMoment& moment, core::NodeId node);

}  // namespace drivers
