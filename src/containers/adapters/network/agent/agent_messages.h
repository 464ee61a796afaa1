#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "containers/ports/host_network.h"

namespace adapters::network {

// A daemon talks only to an agent that runs the same program file, so these structs may change
// freely. A connection carries one encoded request and one encoded response.

/// The agent's user. Debian assigns no account from this range, so no user can signal the agent.
inline constexpr std::uint32_t kAgentUser = 65'084;

struct HeldPort {
  std::uint16_t number = 0;
  bool is_udp = false;
  bool has_ipv6 = false;
  auto operator<=>(const HeldPort&) const = default;
};

struct AgentNames {
  container::NamePlan plan;
  std::vector<std::string> upstream;  // Docker's DNS servers. Empty: those of /etc/resolv.conf.
};

struct AgentRequest {
  std::optional<AgentNames> names;  // None: unchanged.
  std::vector<HeldPort> ports;
};

struct AgentResponse {
  std::vector<HeldPort> in_use;  // The requested ports that the agent could not bind.
};

}  // namespace adapters::network
