#pragma once

#include <cstdint>

#include "containers/model/state/state.h"

namespace container {

/// To be called by whatever changes what a backup holds: settings, stacks, configs, secrets.
void note_backup_change(State& state, core::WallMs at_ms);

/// To be called once an emergency has begun a generation after `generation`. The branch may have
/// more than the survivor had, which must not be buried.
void note_survival(State& state, std::uint64_t generation, core::WallMs at_ms);

}  // namespace container
