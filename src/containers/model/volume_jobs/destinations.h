#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/state/state.h"

namespace container {

// Chooses the storage that a volume gets at its destination. A volume that returns to a node or a
// drive gets the address that it had there.

/// Parses the name of a Docker volume, or `drive:DRIVE/PATH`. The path may be empty.
core::Result<Storage> parse_storage(const std::string& address);

/// To a Docker volume, or to the same path if the other node has the volume's local drive too.
VolumeTransfer transfer_to_node(const State& state, const VolumeKey& key, const std::string& node);

/// The transfers that satisfy VolumeJobRequest::to, best first. There is at least one.
core::Result<std::vector<VolumeTransfer>> candidate_transfers(const State& state,
                                                              const VolumeKey& key,
                                                              const std::string& to);

/// The members by the number of their instances.
Words nodes_by_load(const State& state);

}  // namespace container
