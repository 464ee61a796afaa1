#pragma once

#include <string>
#include <vector>

#include "containers/model/network/network_plan.h"
#include "containers/model/network/node_health.h"
#include "containers/model/state/state.h"

namespace container {

/// The names under which a service is known on one network: its own name, STACK_SERVICE and its
/// aliases, in lower case. Aliases that are not valid DNS names are left out.
Words service_names(const StackSpec& stack, const ServiceKey& service, const std::string& network);

/// The DNS views of the runs on node `self`. In a run's chain, the stack's own networks come before
/// external ones, so their names take precedence.
std::vector<NameView> plan_name_views(const State& state, const NetworkHealth& health,
                                      core::NodeId self);

/// The settings of a host's resolv.conf that containers inherit.
struct ResolverSettings {
  Words search;
  Words options;
  bool operator==(const ResolverSettings&) const = default;
};

/// The resolv.conf of a container whose DNS server is `server`. The service's `dns_search` and
/// `dns_opt` replace the host's settings, as they do in Docker.
std::string resolv_conf(Ipv4 server, const EngineOptions& service, const ResolverSettings& host);

}  // namespace container
