#pragma once

#include <string>
#include <vector>

#include "base/core/time.h"
#include "containers/model/network/network_state.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/spec/service_spec.h"
#include "containers/model/state/state.h"
#include "containers/ports/container_engine.h"

namespace drivers {

/// A container's place in a cluster network.
struct ClusterEndpoint {
  container::Subnet subnet;
  container::Ipv4 address = 0;
  std::string docker_name;
};

/// What a node has prepared for one container.
struct ContainerPlace {
  container::RunLabels labels;
  std::vector<std::string> sources;  // Paths on this node, of drives and files; by mount.
  std::string cgroup_parent;
  std::vector<std::string> files;  // Paths on this node of ServiceSpec::files, in order.
  container::Texts volumes = {};   // Names of the instance volumes, by path in the container.
  std::map<std::string, ClusterEndpoint> endpoints = {};  // By the cluster network's name.
  std::string resolv_conf = {};  // A path on this node. Empty: Docker writes the file.
};

/// The cluster network's DNS server for a container with at least one endpoint.
container::Ipv4 dns_server(const ContainerPlace& place);

/// Whether the container asks the cluster network's DNS server directly. Docker's own server would
/// answer a service name with the address of a local container of the same name, so it is asked
/// first only where it alone knows the names of a single-node network.
bool needs_resolv_conf(const container::StackSpec& stack, const container::ServiceSpec& service,
                       const ContainerPlace& place);

/// A container of `service` in the engine's own terms. Docker restarts nothing: policies are the
/// node's own affair.
ports::ContainerConfig container_config(const container::StackSpec& stack,
                                        const container::ServiceSpec& service,
                                        const ContainerPlace& place);

/// Expands Swarm's placeholders in the host name and environment of a placed run's container.
void fill_placeholders(const container::State& view, const container::Run& run,
                       ports::ContainerConfig& config);

}  // namespace drivers
