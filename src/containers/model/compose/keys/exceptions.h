#pragma once

#include <map>
#include <string>

#include "containers/model/compose/rules.h"

namespace container::compose {

/// Warns of the services that may notice a difference from docker compose which no single key
/// causes: virtual IPs, and the choice of a node. docs/reference/compose.md lists all differences.
void warn_of_exceptions(const std::map<std::string, ReadService>& services);

}  // namespace container::compose
