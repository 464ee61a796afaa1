#pragma once

#include <map>
#include <string>

#include "containers/model/compose/rules.h"

namespace container::compose {

/// Warns where a file written for Docker Swarm relies on behaviour that only Swarm has: its restart
/// default and templates.
void warn_of_swarm_differences(const Place& root,
                               const std::map<std::string, ReadService>& services);

}  // namespace container::compose
