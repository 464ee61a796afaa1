#pragma once

#include <algorithm>

#include "containers/ports/network_probe.h"
#include "sim/containers/host_network.h"

namespace sim {

/// Probes the tunnels of a simulated machine, and reports its taken ports.
class SimNetworkProbe final : public ports::NetworkProbe {
 public:
  SimNetworkProbe(SimWorld& world, const MachineNetwork& host) : world_(world), host_(host) {}

  ports::Task<std::vector<container::ProbeResult>> probe() override {
    using Outcome = container::ProbeResult::Outcome;
    co_await world_.pass(std::chrono::milliseconds(10));
    std::vector<container::ProbeResult> results;
    for (const container::ProbedTunnel& tunnel : host_.rules().probes.tunnels) {
      const MachineNetwork* other =
          host_.tunnel_end(core::NodeId{tunnel.address - container::kTunnelRange.first});
      const bool is_up = other != nullptr && host_.has_link_to(*other);
      results.push_back({"tunnel", is_up ? Outcome::ok : Outcome::failed, "node " + tunnel.node});
    }
    co_return results;
  }

  ports::Task<std::map<std::string, std::string>> port_users(
      std::vector<std::string> ports) override {
    std::map<std::string, std::string> users = host_.taken_ports;
    std::erase_if(users,
                  [&](const auto& one) { return std::ranges::count(ports, one.first) == 0; });
    co_return users;
  }

 private:
  SimWorld& world_;
  const MachineNetwork& host_;
};

}  // namespace sim
