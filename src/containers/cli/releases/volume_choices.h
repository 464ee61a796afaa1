#pragma once

#include <string>
#include <vector>

#include "base/cli/client/admin_call.h"

namespace app {

/// Adds --new-volume, --adopt-volume and --allow-foreign-writers.
std::vector<FlagSpec> with_volume_choices(std::vector<FlagSpec> flags);

/// The request fields for those of the flags that were given.
ApiJson volume_choice_fields(const Flags& flags);

/// One line for each entry of the response's `volumes`.
std::string volume_plan_text(const ApiJson& response);

/// Prints those lines on stderr if the request changes a volume.
void print_volume_changes(const ApiJson& response);

}  // namespace app
