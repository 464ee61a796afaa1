#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/network/backends.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

// The API's responses about the cluster network (docs/reference/container-api.md). Pure.

/// The condition of one node's part of the cluster network.
struct NodeNetworkStatus {
  const char* state = "up";  // up, down, fenced, suspect, unsupported or unknown.
  std::string problem = {};  // Empty if the state is up.
};

NodeNetworkStatus node_network_status(const container::State& state,
                                      const container::NetworkHealth& health, core::NodeId node);

/// `{state, problem}`.
ApiJson node_network_json(const container::State& state, const container::NetworkHealth& health,
                          core::NodeId node);

/// `GET /v1/network`.
ApiJson network_status_json(const container::State& state);

ApiJson networks_json(const container::State& state);
/// None: there is no such cluster network.
std::optional<ApiJson> network_json(const container::State& state, const std::string& name);

/// The services of all stacks, including those that do not use the cluster network.
ApiJson services_json(const container::State& state);
/// `id` is STACK.SERVICE. None: there is no such service.
std::optional<ApiJson> service_json(const container::State& state, const std::string& id);

/// The backends of any service. Outside the cluster network, these are its placed instances, and
/// the running ones count as serving.
std::vector<container::Backend> service_backends(const container::State& state,
                                                 const container::NetworkHealth& health,
                                                 const container::ServiceKey& service);

/// Leaves out backends behind a broken tunnel, which only their own node can reach.
std::size_t count_serving(const container::NetworkHealth& health,
                          const std::vector<container::Backend>& backends);

/// `{NETWORK: ADDRESS}`.
ApiJson addresses_json(const container::Addresses& addresses);

/// `ingress` or `host`.
const char* port_mode_name(const container::PublishedPort& port);

}  // namespace drivers
