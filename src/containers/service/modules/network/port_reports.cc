#include "containers/service/modules/network/port_reports.h"

#include <algorithm>
#include <optional>
#include <set>

#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"
#include "containers/model/state/run_status.h"
#include "containers/service/api/names.h"

namespace drivers {
namespace {

using container::State;

/// Why the ingress port is closed on a node; none: it is open.
std::optional<std::string> ingress_obstacle(const container::NodeRow& node,
                                            const core::Result<PortsReport>& report,
                                            const std::string& port) {
  const container::NodeNetwork& facts = node.facts.network;
  if (!facts.missing.empty()) return facts.missing;
  if (!facts.problem.empty()) return facts.problem;
  if (node.facts.newest_format < container::feature::kComposeParity.level) {
    // A node of an earlier release only reports its blocked ports to the cluster.
    if (std::ranges::count(facts.blocked_ports, port) == 0) return std::nullopt;
    return "another program has the port";
  }
  if (!report) return report.error().context;
  if (std::ranges::count(report->open, port) > 0) return std::nullopt;
  const auto user = report->users.find(port);
  if (user != report->users.end()) return user->second + " has the port";
  return "another program or a service in host mode has the port";
}

class PortPlaces {
 public:
  void add(const std::string& node, const std::optional<std::string>& obstacle) {
    if (obstacle) {
      closed_.push_back(ApiJson{{"node", node}, {"reason", *obstacle}});
    } else {
      open_.push_back(node);
    }
  }

  ApiJson json(const std::string& service, const container::PublishedPort& port) const {
    return {{"port", host_port_text(port)},
            {"service", service},
            {"mode", port.mode == container::PortMode::ingress ? "ingress" : "host"},
            {"open_on", open_},
            {"closed_on", closed_}};
  }

 private:
  ApiJson open_ = ApiJson::array();
  ApiJson closed_ = ApiJson::array();
};

/// Docker opens such a port with the container, and fails to start the container otherwise.
void add_host_mode_places(const State& state, const container::ServiceKey& service,
                          const std::string& port, const PortsReports& reports,
                          PortPlaces& places) {
  for (auto at = state.instances.lower_bound({service.stack, service.service, 0});
       at != state.instances.upper_bound({service.stack, service.service, ~std::uint64_t{0}});
       ++at) {
    const container::InstanceRow& row = at->second;
    const auto report = reports.find(row.node);
    if (row.seen.state == container::RunState::running) {
      places.add(node_name(state, row.node), std::nullopt);
    } else if (start_failures(row.seen) > 0 && report != reports.end() && report->second &&
               report->second->users.contains(port)) {
      places.add(node_name(state, row.node), report->second->users.at(port) + " has the port");
    }
  }
}

}  // namespace

container::Words published_ports_of(const container::StackSpec& stack) {
  std::set<std::string> ports;
  for (const auto& [name, service] : stack.services) {
    for (const container::PublishedPort& port : service.ports) {
      if (port.host_port != 0) ports.insert(host_port_text(port));
    }
  }
  return {ports.begin(), ports.end()};
}

ApiJson stack_ports_json(const State& state, const std::string& stack,
                         const PortsReports& reports) {
  ApiJson list = ApiJson::array();
  for (const auto& [name, service] : state.stacks.at(stack).spec.services) {
    for (const container::PublishedPort& port : service.ports) {
      if (port.host_port == 0) continue;
      const std::string text = host_port_text(port);
      PortPlaces places;
      if (port.mode == container::PortMode::ingress) {
        for (const auto& [id, report] : reports) {
          places.add(node_name(state, id), ingress_obstacle(state.nodes.at(id), report, text));
        }
      } else {
        add_host_mode_places(state, {stack, name}, text, reports, places);
      }
      list.push_back(places.json(name, port));
    }
  }
  return {{"ports", std::move(list)}};
}

}  // namespace drivers
