#pragma once

#include "base/cluster/problem.h"
#include "containers/model/https/certificates.h"
#include "containers/model/state/state.h"

namespace container {

/// The problems of the domains, their certificates and the public address. Of many, it returns the
/// most severe.
cluster::Problems https_problems(const State& state, const Certificates& certificates,
                                 core::WallMs now_ms);

}  // namespace container
