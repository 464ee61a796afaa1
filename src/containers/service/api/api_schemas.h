#pragma once

#include <vector>

#include "base/http/route_table.h"

namespace drivers {

/// The schemas to which the rows of the route table refer by name.
std::vector<http::NamedSchema> container_schemas();

}  // namespace drivers
