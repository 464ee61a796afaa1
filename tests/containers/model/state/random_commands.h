#pragma once

#include "base/core/random.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace tests {

/// The next command of a random history of `state`: mostly what a sane proposer would say,
/// sometimes stale, repeated or senseless.
container::Command random_command(core::Random& random, const container::State& state);

}  // namespace tests
