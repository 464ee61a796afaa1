#pragma once

#include <string>

#include "containers/model/state/state.h"

namespace container {

// With StackBehavior::instance_folder, a new anonymous or image volume is a directory on the
// default drive. Only a node knows an image's VOLUME paths, so it reports them before it creates a
// container. The rows then give the run its claims and mounts.

/// Whether the service's new anonymous and image volumes go to the drive.
bool has_drive_volumes(const State& state, const StackSpec& stack, const ServiceSpec& service);

/// Whether the rows of the instance's volumes on drives do not match these VOLUME paths.
bool needs_drive_volumes(const State& state, const InstanceKey& instance,
                         const Words& image_volumes);

/// Part of apply. Adds the missing rows, and marks those that the image does not declare.
void update_drive_volumes(State& state, const InstanceKey& instance, const Words& image_volumes);

}  // namespace container
