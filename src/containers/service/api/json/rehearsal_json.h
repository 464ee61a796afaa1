#pragma once

#include <optional>
#include <string>

#include "containers/service/api/json/view_json.h"

namespace drivers {

/// What would come of the node's death. None: there is no such node. Takes as long as a scheduling
/// pass or a few: not on the logic thread.
std::optional<ApiJson> rehearsal_json(const ApiMoment& moment, const std::string& name);

}  // namespace drivers
