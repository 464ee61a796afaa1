#include "containers/service/modules/network/port_reports.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>

#include "containers/model/health/verdict.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"
#include "containers/model/state/run_status.h"
#include "containers/model/volumes/project_container.h"
#include "containers/service/api/names.h"
#include "containers/service/api/network/network_json.h"

namespace drivers {
namespace {

using container::State;

/// Why the ingress port is closed on a node; none: it is open. Without a `report`, the
/// command log decides.
std::optional<std::string> ingress_obstacle(const container::NodeRow& node,
                                            const core::Result<PortsReport>* report,
                                            const std::string& port) {
  const container::NodeNetwork& facts = node.facts.network;
  if (!facts.missing.empty()) return facts.missing;
  if (!facts.problem.empty()) return facts.problem;
  if (report == nullptr || node.facts.newest_format < container::feature::kComposeParity.level) {
    // A node of an earlier release only reports its blocked ports to the cluster.
    if (std::ranges::count(facts.blocked_ports, port) == 0) return std::nullopt;
    return "another program has the port";
  }
  if (!*report) return report->error().context;
  if (std::ranges::count((*report)->open, port) > 0) return std::nullopt;
  const auto user = (*report)->users.find(port);
  if (user != (*report)->users.end()) return user->second + " has the port";
  return "another program or a service in host mode has the port";
}

void add_place(api::StackPort& port, const std::string& node, std::optional<std::string> obstacle) {
  if (obstacle) {
    port.closed_on.push_back({node, std::move(*obstacle)});
  } else {
    port.open_on.push_back(node);
  }
}

/// Docker opens such a port with the container, and fails to start the container otherwise.
void add_host_mode_places(const State& state, const container::ServiceKey& service,
                          const std::string& port, const PortsReports& reports,
                          api::StackPort& places) {
  for (auto at = state.instances.lower_bound({service.stack, service.service, 0});
       at != state.instances.upper_bound({service.stack, service.service, ~std::uint64_t{0}});
       ++at) {
    const container::InstanceRow& row = at->second;
    const auto report = reports.find(row.node);
    if (row.seen.state == container::RunState::running) {
      add_place(places, node_name(state, row.node), std::nullopt);
    } else if (start_failures(row.seen) > 0 && report != reports.end() && report->second &&
               report->second->users.contains(port)) {
      add_place(places, node_name(state, row.node),
                report->second->users.at(port) + " has the port");
    }
  }
}

bool is_assigned(const State& state, const container::InstanceKey& instance,
                 const ports::ContainerConfig::Port& port) {
  const container::ServiceSpec* service = find_spec(state, instance);
  if (service == nullptr) return false;
  const auto is_declared_as = [&](std::uint16_t host_port) {
    return std::ranges::any_of(service->ports, [&](const container::PublishedPort& one) {
      return one.host_port == host_port && one.container_port == port.container_port &&
             one.protocol == port.protocol;
    });
  };
  return is_declared_as(0) && !is_declared_as(port.host_port);
}

bool is_compose_container(const ports::ContainerSeen& seen, const std::string& project) {
  const auto label = seen.labels.find(container::kComposeProjectLabel);
  return label != seen.labels.end() && label->second == project &&
         !seen.labels.contains(container::kClusterLabel);
}

void add_disconnected_networks(const ports::ContainerSeen& seen, const container::RunLabels& labels,
                               PortsReport& report) {
  if (seen.state != ports::ContainerSeen::State::running) return;
  for (const std::string& network : labels.networks) {
    if (std::ranges::count(seen.networks, network) == 0)
      report.disconnected[labels.run.instance] = network;
  }
}

void add_assigned_ports(const State& state, const ports::ContainerSeen& seen,
                        const container::InstanceKey& instance, PortsReport& report) {
  for (const ports::ContainerConfig::Port& port : seen.ports) {
    if (!is_assigned(state, instance, port)) continue;
    const AssignedPort assigned{instance, fmt::format("{}/{}", port.container_port, port.protocol),
                                port.host_port};
    // Docker can choose another number for IPv6, and most clients use IPv4.
    const bool is_ipv6 = port.host_ip.find(':') != std::string::npos;
    report.assigned.insert(is_ipv6 ? report.assigned.end() : report.assigned.begin(), assigned);
  }
}

}  // namespace

bool has_assigned_ports(const container::StackSpec& stack) {
  return std::ranges::any_of(stack.services, [](const auto& service) {
    return std::ranges::count(service.second.ports, 0, &container::PublishedPort::host_port) > 0;
  });
}

void add_containers(const State& state, const PortsRequest& request,
                    const std::vector<ports::ContainerSeen>& containers, PortsReport& report) {
  const std::set<std::string> requested(request.ports.begin(), request.ports.end());
  for (const ports::ContainerSeen& seen : containers) {
    const container::RunLabels labels = container::from_labels(seen.labels);
    const bool is_own =
        labels.cluster == state.cluster.identity && labels.run.instance.stack == request.stack;
    if (is_compose_container(seen, request.stack)) report.compose_containers.push_back(seen.name);
    for (const ports::ContainerConfig::Port& port : seen.ports) {
      const std::string text = fmt::format("{}/{}", port.host_port, port.protocol);
      if (is_own) {
        report.users.erase(text);
      } else if (requested.contains(text)) {
        report.users[text] = "container " + seen.name;
      }
    }
    if (!is_own) continue;
    add_disconnected_networks(seen, labels, report);
    add_assigned_ports(state, seen, labels.run.instance, report);
  }
}

container::Words host_conflict_warnings(const State& state, const container::StackSpec& stack,
                                        const PortsReports& reports) {
  constexpr std::size_t kMaxWarnings = 10;  // A range can have a thousand ports.
  container::Words warnings;
  for (const auto& [node, report] : reports) {
    if (!report || report->compose_containers.empty()) continue;
    warnings.push_back(fmt::format(
        "warning: docker compose still has container {} of this project on node {}, which keeps "
        "the stack from starting there; run `docker compose down` before the deploy",
        report->compose_containers.front(), node_name(state, node)));
  }
  for (const auto& [name, service] : stack.services) {
    for (const container::PublishedPort& port : service.ports) {
      // The user of a port may have another address of the host.
      if (!port.host_ip.empty()) continue;
      for (const auto& [node, report] : reports) {
        const std::string text = host_port_text(port);
        if (!report || !report->users.contains(text) || warnings.size() >= kMaxWarnings) continue;
        warnings.push_back(fmt::format(
            "warning: port {} of service {} cannot be opened on node {}, because {} has it", text,
            name, node_name(state, node), report->users.at(text)));
      }
    }
  }
  return warnings;
}

container::Words published_ports_of(const container::StackSpec& stack) {
  std::set<std::string> ports;
  for (const auto& [name, service] : stack.services) {
    for (const container::PublishedPort& port : service.ports) {
      if (port.host_port != 0) ports.insert(host_port_text(port));
    }
  }
  return {ports.begin(), ports.end()};
}

api::StackPorts stack_ports(const State& state, const std::string& stack,
                            const PortsReports& reports) {
  api::StackPorts all;
  for (const auto& [name, service] : state.stacks.at(stack).spec.services) {
    for (const container::PublishedPort& port : service.ports) {
      if (port.host_port == 0) continue;
      api::StackPort& places =
          all.ports.emplace_back(api::StackPort{host_port_text(port), name, port_mode_name(port)});
      if (port.mode != container::PortMode::ingress) {
        add_host_mode_places(state, {stack, name}, places.port, reports, places);
        continue;
      }
      for (const auto& [id, report] : reports) {
        add_place(places, node_name(state, id),
                  ingress_obstacle(state.nodes.at(id), &report, places.port));
      }
    }
  }
  for (const auto& [node, report] : reports) {
    if (!report) continue;
    for (const AssignedPort& port : report->assigned) {
      const api::AssignedPort row{text_of(port.instance), node_name(state, node), port.target,
                                  port.published};
      if (std::ranges::count(all.assigned, row) == 0) all.assigned.push_back(row);
    }
    for (const auto& [instance, network] : report->disconnected) {
      all.disconnected.push_back({text_of(instance), network});
    }
  }
  all.findings = container::judge_ports(all);
  return all;
}

std::vector<api::PortFinding> logged_port_findings(const State& state, const std::string& stack) {
  api::StackPorts all;
  for (const auto& [name, service] : state.stacks.at(stack).spec.services) {
    for (const container::PublishedPort& port : service.ports) {
      if (port.host_port == 0 || port.mode != container::PortMode::ingress) continue;
      api::StackPort& places =
          all.ports.emplace_back(api::StackPort{host_port_text(port), name, "ingress"});
      for (const auto& [id, node] : state.nodes) {
        if (!node.is_reachable || node.epoch == core::Epoch{}) continue;
        add_place(places, node.name, ingress_obstacle(node, nullptr, places.port));
      }
    }
  }
  return container::judge_ports(all);
}

}  // namespace drivers
