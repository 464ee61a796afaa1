#pragma once

#include <string>
#include <vector>

#include "containers/model/volumes/volume_placement.h"

namespace container {

/// The command that moves a local copy to `node`.
std::string volume_move_text(const VolumeKey& copy, const std::string& node);

/// Services that must run on one node can have their data on different nodes, for example if one of
/// them was scaled to 0 during a failover or a move. The scheduler would then leave an image's
/// volume behind, or find no node.
///
/// Returns the volumes that are apart from their group in `after`, but not in the running services
/// of `before`. Each text follows the volume's name, and ends with the command that moves it.
Texts find_separated_volumes(const State& before, const State& after, const std::string& stack);

struct GroupPin {
  InstanceKey member;
  DataPin pin;
};

/// The data that keeps the users of a transfer's volume, or the instances beside them, on another
/// node than its destination. A volume with a running job counts at both ends, since the job may
/// fail.
std::vector<GroupPin> pins_against(const State& state, const VolumeTransfer& transfer);

}  // namespace container
