#pragma once

#include <map>
#include <string>

#include "containers/model/compose/rules.h"

namespace container::compose {

/// Copies the mounts that each service takes with `volumes_from` into its own. An anonymous volume
/// among them becomes a named one for both services. Call it before any step that reads mounts.
void expand_volumes_from(std::map<std::string, ReadService>& services);

}  // namespace container::compose
