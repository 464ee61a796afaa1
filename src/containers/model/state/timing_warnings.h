#pragma once

#include <map>
#include <string>

#include "base/cluster/problem.h"
#include "containers/model/state/state.h"

namespace container {

/// What is allowed and yet not safe, or slow: a container may outlast the time after which its
/// node's work goes elsewhere (C16), or two copies may write at once (Handover::prompt). A sentence
/// each, for the log, the API and the page.
cluster::Problems timing_problems(const FailoverSettings& settings,
                                  const std::map<std::string, StackRow>& stacks);

}  // namespace container
