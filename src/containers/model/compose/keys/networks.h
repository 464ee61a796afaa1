#pragma once

#include "containers/model/compose/syntax/place.h"

namespace container::compose {

/// The top-level `networks`.
void read_networks(const Place& place);

}  // namespace container::compose
