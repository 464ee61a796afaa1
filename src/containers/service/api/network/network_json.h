#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "containers/model/api/network.h"
#include "containers/model/network/backends.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

// The API's responses about the cluster network (docs/reference/container-api.md). Pure.

api::NodeNetwork node_network_status(const container::State& state,
                                     const container::NetworkHealth& health, core::NodeId node);

api::NetworkStatus cluster_network_status(const container::State& state);

api::NetworkList list_networks(const container::State& state);
/// The network must exist.
api::Network describe_network(const container::State& state, const container::NetworkHealth& health,
                              const std::string& name);

/// The services of all stacks, including those that do not use the cluster network.
api::ServiceList list_services(const container::State& state);
/// The service must exist.
api::Service describe_service(const container::State& state, const container::NetworkHealth& health,
                              const container::ServiceKey& key);

/// The backends of any service. Outside the cluster network, these are its placed instances, and
/// the running ones count as serving.
std::vector<container::Backend> service_backends(const container::State& state,
                                                 const container::NetworkHealth& health,
                                                 const container::ServiceKey& service);

/// Leaves out backends behind a broken tunnel, which only their own node can reach.
std::size_t count_serving(const container::NetworkHealth& health,
                          const std::vector<container::Backend>& backends);

std::map<std::string, std::string> address_texts(const container::Addresses& addresses);

/// `ingress` or `host`.
const char* port_mode_name(const container::PublishedPort& port);

}  // namespace drivers
