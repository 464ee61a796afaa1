#pragma once

#include <map>
#include <string>

#include "containers/model/state/state.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

// These two are sent between nodes. Ports have the form `80/tcp`.

struct PortsRequest {
  core::Index index{};  // The node responds once its network has reached this entry.
  container::Words ports;
};

struct PortsReport {
  container::Words open;   // The ingress ports that the node balances.
  container::Texts users;  // The programs that listen on the other requested ports.
};

using PortsReports = std::map<core::NodeId, core::Result<PortsReport>>;

/// The fixed published ports of a stack's services.
container::Words published_ports_of(const container::StackSpec& stack);

/// Where each of those ports is open, and why it is closed on the other nodes that should have it.
ApiJson stack_ports_json(const container::State& state, const std::string& stack,
                         const PortsReports& reports);

}  // namespace drivers
