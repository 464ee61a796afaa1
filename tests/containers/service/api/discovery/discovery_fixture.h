#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/network/allocation.h"
#include "containers/service/api/discovery/discovery.h"

namespace drivers {

/// A cluster with the nodes a and b, and the networks edge (10.84.1.0) and back (10.84.2.0).
class DiscoveryTest : public testing::Test {
 protected:
  DiscoveryTest() {
    state.network.settings.is_enabled = true;
    for (const std::uint32_t number : {1U, 2U}) {
      container::NodeRow& node = state.nodes[core::NodeId{number}];
      node.name = number == 1 ? "a" : "b";
      node.facts.has_engine = true;
      node.facts.network.public_key = "key";
      state.network.networks[number == 1 ? "edge" : "back"].subnet = {
          container::make_ipv4(10, 84, number, 0), 24};
    }
  }

  /// Adds a service that exposes port 8080. Its running instances alternate between a and b, and
  /// their addresses end in 21, 22 and so on, counted over all services.
  container::ServiceSpec& add(const std::string& stack, const std::string& name,
                              container::Texts labels, std::uint32_t replicas = 1,
                              const container::Words& networks = {"edge"}) {
    container::StackSpec& spec = state.stacks[stack].spec;
    container::ServiceSpec& service = spec.services[name];
    service.labels = std::move(labels);
    service.engine.exposed = {"8080/tcp"};
    for (const std::string& network : networks) {
      spec.networks["key-" + network].name = network;
      spec.networks["key-" + network].is_cluster = true;
      service.networks.push_back({"key-" + network, {}});
    }
    for (std::uint32_t slot = 1; slot <= replicas; ++slot) {
      container::InstanceRow& row = state.instances[{stack, name, slot}];
      row.node = core::NodeId{2 - slot % 2};
      row.seen.state = container::RunState::running;
      last_host_ += 1;
      for (const std::string& network : networks) {
        row.addresses[network] = state.network.networks.at(network).subnet.first + last_host_;
      }
    }
    return service;
  }

  std::vector<std::string> warnings() const { return discovery_warnings(state); }

  container::State state;

 private:
  std::uint32_t last_host_ = 20;
};

}  // namespace drivers
