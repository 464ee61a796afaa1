#pragma once

#include <map>
#include <string>
#include <vector>

#include "containers/model/api/stacks.h"
#include "containers/model/state/state.h"
#include "containers/ports/container_engine.h"
#include "containers/service/node_call.h"

namespace drivers {

// These three are sent between nodes. Ports have the form `80/tcp`.

/// A host port that Docker has chosen.
struct AssignedPort {
  container::InstanceKey instance;
  std::string target;
  std::uint16_t published = 0;
};

struct PortsReport {
  container::Words open;   // The ingress ports that the node balances.
  container::Texts users;  // The containers and programs that have the other requested ports.
  std::vector<AssignedPort> assigned = {};
  /// The stack's running containers that are off one of their networks, with that network.
  std::map<container::InstanceKey, std::string> disconnected = {};
  container::Words compose_containers = {};  // Of a docker compose project with the stack's name.
};

struct PortsRequest {
  core::Index index{};  // The node responds once its network has reached this entry.
  std::string stack;
  container::Words ports;
  using Reply = PortsReport;
  static constexpr NodeCall<> kCall{NodeRequest::ports};
};

using PortsReports = std::map<core::NodeId, core::Result<PortsReport>>;

/// The fixed published ports of a stack's services.
container::Words published_ports_of(const container::StackSpec& stack);

/// Whether Docker chooses the number of any of the stack's published ports.
bool has_assigned_ports(const container::StackSpec& stack);

/// Completes a report from all containers of the node. The stack's own containers do not count as
/// users of a port.
void add_containers(const container::State& state, const PortsRequest& request,
                    const std::vector<ports::ContainerSeen>& containers, PortsReport& report);

/// Warnings of the containers and programs that have a port or a container name of `stack`.
container::Words host_conflict_warnings(const container::State& state,
                                        const container::StackSpec& stack,
                                        const PortsReports& reports);

/// Where each fixed port is open, why it is closed on the other nodes that should have it, and the
/// ports that Docker has chosen.
api::StackPorts stack_ports(const container::State& state, const std::string& stack,
                            const PortsReports& reports);

/// The findings about the stack's ingress ports that follow from the command log, which learns of a
/// blocked port after a delay.
std::vector<api::PortFinding> logged_port_findings(const container::State& state,
                                                   const std::string& stack);

}  // namespace drivers
