#pragma once

#include "containers/model/api/deploys.h"
#include "containers/model/volumes/plan/volume_plan.h"
#include "containers/service/api/api_call.h"

namespace drivers {

/// Asks the nodes about the stack's volumes, and plans them with the choices, the bind sources and
/// the saved volumes of `asked`. Below kVolumeRows the plan changes nothing, and a choice is
/// refused.
ports::Task<core::Result<container::VolumePlan>> plan_stack_volumes(
    const ApiCall& call, const api::Deploy& asked, container::VolumeRequest request);

api::VolumeOutcomes outcomes_of(const container::VolumePlan& plan);

}  // namespace drivers
