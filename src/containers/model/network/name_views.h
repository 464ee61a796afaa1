#pragma once

#include <map>
#include <string>
#include <vector>

#include "containers/model/network/network_plan.h"
#include "containers/model/network/node_health.h"
#include "containers/model/state/state.h"

namespace container {

/// The names under which a service is known on one network: its own name, STACK_SERVICE and its
/// aliases, in lower case. Aliases that are not valid DNS names are left out.
Words service_names(const StackSpec& stack, const ServiceKey& service, const std::string& network);

/// The names that the runs on node `self` can resolve. The names on a stack's own networks take
/// precedence over those on external ones.
NamePlan plan_names(const State& state, const NetworkHealth& health, core::NodeId self);

/// The names of a leaving run by network. Without its service's spec, only the default names.
std::map<std::string, Words> names_of_leaving(const State& state, const InstanceKey& instance,
                                              const Addresses& addresses);

/// The settings that containers inherit from the host's resolv.conf or from Docker.
struct ResolverSettings {
  Words search;
  Words options;
  Words servers = {};
  bool operator==(const ResolverSettings&) const = default;
};

/// The resolv.conf of a container whose DNS server is `server`. The service's `dns_search` and
/// `dns_opt` replace the host's settings, as they do in Docker.
std::string resolv_conf(Ipv4 server, const EngineOptions& service, const ResolverSettings& host);

}  // namespace container
