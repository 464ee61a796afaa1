#pragma once

#include "containers/model/compose/syntax/place.h"

namespace container::compose {

// The top-level `configs` and `secrets`; `root` is the file's.

/// Notes which there are, so that a service can be told that it uses one that is not there.
void declare_configs(const Place& root);

/// Reads those that services use, once these are read: as with docker compose, nobody misses the
/// file of another.
void read_configs(const Place& root);

}  // namespace container::compose
