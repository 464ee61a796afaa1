#pragma once

#include <map>
#include <string>

#include "containers/model/state/state.h"

namespace container {

// Selects the volume rows that one node checks and reports. There are none below kVolumeRows. A
// `run` must be placed in `state`.

/// The run's copies that have had data, so that the node must not create them. Of its anonymous and
/// image volumes, only those at `targets` count.
std::map<VolumeKey, Storage> volumes_with_data(const State& state, const Run& run,
                                               const Words& targets);

/// Whether a row's data is gone. Docker creates a deleted volume again, empty and without labels,
/// for any container that mounts its name.
bool has_lost_data(const VolumeRow& row, const StorageState& found);

/// The names that rows give to the run's anonymous and image volumes on its node, by target.
Texts recorded_instance_volumes(const State& state, const Run& run);

/// The rows that a node must report before it creates the run's container with these anonymous and
/// image volumes, given by target. Those that the container lacks have `unused_by_image`.
VolumeRows volumes_to_confirm(const State& state, const Run& run, const Texts& instance_volumes);

/// The rows in the node's reach that are missing, or were derived from placements and are not
/// confirmed.
VolumeRows unconfirmed_volumes(const State& state, core::NodeId node);

/// Whether the storage is evidence that such a row has its data.
bool confirms_row(const VolumeRow& row, const StorageState& found);

/// Rows for the named volumes that removed stacks left on the node before the cluster had rows.
/// `labelled` has the labels of the node's Docker volumes that belong to this cluster.
VolumeRows unrecorded_volumes(const State& state, core::NodeId node,
                              const std::map<std::string, Texts>& labelled);

}  // namespace container
