#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/state/state.h"

namespace container {

// Allocation of subnets and addresses. All of it is part of what apply decides. Each search starts
// after the previous result, so that a freed subnet or address is reused as late as possible.

/// The names of the cluster networks that a service uses, in ascending order.
Words cluster_networks_of(const StackSpec& stack, const std::string& stack_name,
                          const ServiceSpec& service);

/// The stacks with a service on the network, in ascending order.
Words stacks_on(const State& state, const std::string& network);

/// Whether a service of any stack uses a single-node network of this name, external or not.
bool has_single_node_network(const State& state, const std::string& name);

/// How many addresses of the network can still be assigned.
std::uint64_t free_addresses(const State& state, const NetworkRow& network);

/// The first cluster network of the instance's service that has no free address; empty: none.
std::string find_full_network(const State& state, const InstanceKey& instance);

/// Assigns the run one address in each of its cluster networks, none of which may be full.
Addresses assign_addresses(State& state, const Run& run);

/// Frees the addresses of a run that has stopped, and removes the networks that only it kept.
void release_addresses(State& state, const Addresses& addresses);

/// The network state after a stack is deployed with `spec`, or removed if `spec` is empty: with the
/// stack's networks and virtual IPs, and without those that are no longer used.
///
/// invalid: an external network does not exist, a shared network would be less isolated than the
/// stack requires, no subnet or address is free, or another service has an ingress port.
core::Result<NetworkState> networks_after_deploy(const State& state, const std::string& stack,
                                                 const StackSpec& spec);

/// The network state with a new standalone network. invalid: the name is invalid or no subnet is
/// free.
core::Result<NetworkState> networks_after_create(const State& state, const std::string& name,
                                                 bool is_internal);

/// Removes the network if nothing keeps it.
void remove_if_unused(State& state, const std::string& network);

}  // namespace container
