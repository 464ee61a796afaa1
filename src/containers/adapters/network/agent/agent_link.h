#pragma once

#include <optional>
#include <string>

#include "containers/adapters/network/agent/agent_messages.h"

namespace adapters::network {

/// The daemon's connection to the network agent. Its calls block.
class AgentLink {
 public:
  /// Sends the request, after starting an agent if this program has none in the router's current
  /// namespace. Pass the same `names` until they change; they are only sent when necessary.
  core::Result<AgentResponse> update(const container::NamePlan& names, bool has_new_names,
                                     const std::vector<std::string>& upstream,
                                     std::vector<HeldPort> ports);

 private:
  std::optional<std::vector<std::string>> sent_upstream_;  // None: the agent needs the names.
};

/// Stops the agent, and the dnsmasq processes of earlier releases.
void stop_name_servers();

/// Stops only those dnsmasq processes.
void stop_dnsmasq_servers();

}  // namespace adapters::network
