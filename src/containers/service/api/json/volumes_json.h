#pragma once

#include <map>
#include <string>
#include <vector>

#include "containers/model/api/stacks.h"
#include "containers/model/api/volumes.h"
#include "containers/model/volumes/volume_inventory.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

/// The Docker volumes of each node that responded, by the node's name.
using NodeVolumes = std::map<std::string, std::vector<container::VolumeEntry>>;

/// The `volumes` of `GET /v1/volumes`, sorted by node and name: every row, and the Docker volumes
/// that have no row. `node` selects one node unless it is empty.
std::vector<api::Volume> listed_volumes(const container::State& state, const std::string& node,
                                        const NodeVolumes& found);

/// A warning for each `present` row whose node has responded without its Docker volume.
container::Words lost_volume_warnings(const container::State& state, const NodeVolumes& found);

/// The anonymous and image volumes on nodes, as a list: those of `stack`, or of all stacks,
/// removed ones included, if `stack` is empty.
std::vector<api::InstanceVolume> listed_instance_volumes(const container::State& state,
                                                         const std::string& stack);

/// Warnings for a user who has deployed `stack`: one for each service and path whose data would be
/// left behind by a move, and one for each volume that was left behind.
api::Strings stack_volume_warnings(const container::State& state, const std::string& stack);

/// Each copy of the stack's writable relative binds, and how it relates to its source.
std::vector<api::Bind> listed_binds(const container::State& state, const std::string& stack);

/// Names the volumes that a removed node has taken with it; empty: there are none.
std::string removed_node_warning(const container::State& state, const std::string& node);

}  // namespace drivers
