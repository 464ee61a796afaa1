#pragma once

#include <string>

#include "containers/model/volumes/plan/volume_plan.h"
#include "containers/service/api/api_call.h"

namespace drivers {

/// Reads a request's `new_volumes`, `adopt_volumes`, `allow_foreign_writers` and
/// `stop_if_volumes_missing`.
core::Result<container::VolumeChoices> read_volume_choices(const ApiJson& asked);

/// The sources of relative binds among the request's `files`.
container::Words sent_bind_sources(const ApiJson& asked);

/// Asks the nodes about the stack's volumes, and plans them. Below kVolumeRows the plan changes
/// nothing, and a choice is refused.
ports::Task<core::Result<container::VolumePlan>> plan_stack_volumes(
    const ApiCall& call, container::VolumeRequest request);

/// The fields `volumes` and `volumes_changed` of a response.
ApiJson volume_plan_json(const container::VolumePlan& plan);

}  // namespace drivers
