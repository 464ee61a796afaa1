#pragma once

#include <cstdint>
#include <string>

#include "containers/model/state/state.h"

namespace container {

// Docker cannot change the settings of a network. A node recreates the network, which is possible
// only while no container is attached to it. In this file, NetworkSpec::name is Docker's name.

/// Adds the labels by which a node recognizes its own network and the options it was created with.
NetworkSpec labelled(NetworkSpec network, const core::ClusterIdentity& cluster,
                     const std::string& stack);

/// The labelled bridge that a node needs for the cluster network `name`.
NetworkSpec cluster_bridge(const State& state, const std::string& name);

enum class NetworkFit : std::uint8_t {
  same,
  outdated,  // This stack created it with other settings.
  foreign,   // It has other settings, and another stack or a user created it.
};

/// Compares an existing network with the labelled() one that a stack asks for.
NetworkFit fit_of(const NetworkSpec& existing, const NetworkSpec& wanted);

/// Whether containers may join an existing Docker network that has the name of the wanted one. A
/// cluster network needs its own bridge and subnet, and a single-node network must not be a bridge.
bool is_usable_as(const Texts& labels, const std::string& subnet, const Texts& wanted_labels,
                  const std::string& wanted_subnet);

/// Whether containers of an earlier version of the stack are still to be stopped on `node`.
bool has_old_runs(const State& state, core::NodeId node, const std::string& stack);

/// Refuses a changed network that could never be recreated, because a rolling update would keep old
/// containers attached to it while the first new one waits.
core::Result<void> check_network_changes(const State& state, const std::string& stack,
                                         const StackSpec& spec);

}  // namespace container
