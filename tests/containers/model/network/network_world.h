#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tests/containers/support/container_world.h"

namespace tests {

/// A ContainerWorld at the newest format level with the cluster network enabled. Every node has a
/// tunnel key and is directly connected to 192.0.2.0/24.
class NetworkWorld : public ContainerWorld {
 public:
  explicit NetworkWorld(std::uint32_t nodes = 3, std::uint32_t level = container::kNewestFormat);

  void change_settings(const std::function<void(container::NetworkSettings&)>& change);
  void change_facts(std::uint32_t node, const std::function<void(container::NodeFacts&)>& change);

  /// Makes new networks take /27 subnets from 10.84.0.0/24. Each has 15 usable addresses.
  void use_small_subnets();

  /// Reports the state of an instance's current run.
  void report(const std::string& instance, container::RunState state);
  /// Places an instance and reports it as running.
  container::Run start(const std::string& instance, std::uint32_t node);
  /// Confirms that a withdrawn run has stopped.
  void confirm(const container::Run& run);

  const container::NetworkRow& network(const std::string& name) const;
  bool has_network(const std::string& name) const;
  /// The address of an instance in a network, or in its first network.
  container::Ipv4 address(const std::string& instance, const std::string& network = "") const;
};

/// The address or subnet with this text, which must be well-formed.
container::Ipv4 ip(const std::string& text);
container::Subnet subnet(const std::string& text);

/// A service on the networks with these keys.
container::ServiceSpec networked(const std::string& name, std::uint32_t replicas = 1,
                                 const container::Words& networks = {"default"});

/// A stack as the compose parser returns it, with the networks that its services use.
container::StackSpec parsed_stack(std::vector<container::ServiceSpec> services);
/// The same stack on the cluster network.
container::StackSpec cluster_stack(std::vector<container::ServiceSpec> services);

/// A TCP port that is published to the container's port 8080.
container::PublishedPort published(std::uint16_t port, container::PortMode mode);

container::DeployStack deploying(const std::string& name, container::StackSpec spec);

}  // namespace tests
