#pragma once

#include <string>

#include "containers/model/spec/service_spec.h"

namespace container {

/// What lets the service's processes leave their cgroup, end the guard, or start something outside
/// of either, such as `is privileged`; empty: nothing does. On a node that is cut off the guard
/// kills cgroups (docs/internals/guard.md), so that who gets out of one may go on writing while
/// another copy runs elsewhere (rule Q44).
std::string way_out(const ServiceSpec& spec);

}  // namespace container
