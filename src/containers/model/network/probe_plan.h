#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "containers/model/network/ipv4.h"

namespace container {

/// A running container from which test packets go to DNS and to a virtual IP.
struct ProbedContainer {
  std::string instance;
  Ipv4 address = 0;
  Ipv4 dns_server = 0;
  std::string name;     // It must resolve. Empty: the container has no valid name.
  Ipv4 virtual_ip = 0;  // Of its service; 0: there is none.
  bool operator==(const ProbedContainer&) const = default;
};

/// A TCP ingress port, and one of its backends.
struct ProbedPort {
  std::uint16_t published = 0;
  Ipv4 backend = 0;
  std::uint16_t target = 0;
  bool operator==(const ProbedPort&) const = default;
};

struct ProbedTunnel {
  std::string node;
  Ipv4 address = 0;
  bool operator==(const ProbedTunnel&) const = default;
};

/// Where one node sends test packets.
struct ProbePlan {
  std::vector<ProbedContainer> containers;
  std::vector<ProbedPort> ports;
  std::vector<ProbedTunnel> tunnels;
  std::uint16_t tunnel_port = 0;
  std::uint32_t mtu = 0;
  bool operator==(const ProbePlan&) const = default;
};

/// The outcome of one step. Sent between nodes.
struct ProbeResult {
  enum class Outcome : std::uint8_t { ok, failed, skipped };
  std::string step;  // "dns", "virtual IP", "published port" or "tunnel".
  Outcome outcome = Outcome::ok;
  std::string text;
  std::string remedy = {};  // Only of a failure.
  bool operator==(const ProbeResult&) const = default;
};

struct NetworkPlan;
struct State;

/// Chooses a sample of the containers and ports of `plan`, which is complete except for its probes.
ProbePlan plan_probes(const State& state, const NetworkPlan& plan);

}  // namespace container
