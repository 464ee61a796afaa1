#pragma once

#include <string>

#include "containers/service/api/json/view_json.h"

namespace drivers {

/// The instance volumes that the nodes report, as a list: those of `stack`, or of all stacks,
/// removed ones included, if `stack` is empty.
ApiJson volumes_json(const container::State& state, const std::string& stack);

/// Warnings for a user who has deployed `stack`: one for each service and path whose data would be
/// left behind by a move, and one for each volume that was left behind.
ApiJson volume_warnings_json(const container::State& state, const std::string& stack);

}  // namespace drivers
