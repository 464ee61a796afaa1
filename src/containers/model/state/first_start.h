#pragma once

#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

// Storage that does not exist yet is created at an instance's first start. Later, a missing
// directory means that data is missing.

/// Clears the first-start options of `spec` that must not take effect: all of them if the cluster's
/// format level cannot store them, and `creates_source` of a path that the deployed stack already
/// binds without it. Returns warnings for the user.
std::vector<std::string> restrict_first_start_options(const State& state, const std::string& stack,
                                                      StackSpec& spec);

/// Whether the node of `row` may create the source of a bind mount, provided that it has not
/// prepared that mount since the instance arrived.
bool may_create_source(const InstanceRow& row, const ServiceSpec& service, const Mount& mount);

}  // namespace container
