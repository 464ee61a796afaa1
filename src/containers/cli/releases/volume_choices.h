#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/cli/client/admin_call.h"
#include "containers/model/api/deploys.h"

namespace app {

/// Adds --new-volume, --adopt-volume and --allow-foreign-writers.
std::vector<FlagSpec> with_volume_choices(std::vector<FlagSpec> flags);

api::VolumeChoices volume_choices(const Flags& flags);

/// One line for each entry of `volumes`.
std::string volume_plan_text(const std::optional<api::VolumeOutcomes>& outcomes);

/// Prints those lines on stderr if the request changes a volume.
void print_volume_changes(const std::optional<api::VolumeOutcomes>& outcomes);

}  // namespace app
