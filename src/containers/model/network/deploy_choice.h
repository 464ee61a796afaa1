#pragma once

#include <string>

#include "containers/model/state/state.h"

namespace container {

struct NetworkChoice {
  bool is_on_cluster_network = false;
  Words warnings;  // For the user who deploys.
};

/// Decides whether a parsed stack uses the cluster network, and records the decision in `spec`: in
/// NetworkSpec::is_cluster, PublishedPort::mode and ServiceSpec::is_dns_round_robin.
///
/// A stack that the cluster network cannot serve keeps single-node networks and host ports, and its
/// spec is then the same as at earlier format levels. The function therefore never fails.
NetworkChoice choose_network(const State& state, const std::string& stack, StackSpec& spec);

/// Renames each single-node network whose name Docker has for a cluster network, so that both can
/// exist during a rolling update. The new name stays while any stack uses it.
void avoid_cluster_names(const State& state, const std::string& stack, StackSpec& spec);

}  // namespace container
