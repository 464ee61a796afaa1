#include <fmt/format.h>

#include <algorithm>

#include "containers/model/network/node_health.h"
#include "sim/containers/network/data_path.h"
#include "sim/containers/network/network_judge.h"

namespace sim {
namespace {

using container::Ipv4;
using container::ServiceKey;

/// Compares where packets arrive with the containers that are running.
class Reachability {
 public:
  Reachability(const ContainerHosts& hosts, const container::State& view, std::string flapping)
      : hosts_(hosts),
        view_(view),
        flapping_(std::move(flapping)),
        path_(hosts, DataPath::Links::real) {}

  std::string find_problem() {
    for (const Interface& from : path_.interfaces()) {
      check_containers(from);
      check_virtual_ips(from);
    }
    for (const auto& [stack, row] : view_.stacks) {
      for (const auto& [name, service] : row.spec.services) {
        if (name == flapping_) continue;
        check_name({stack, name});
        for (const auto& port : service.ports) check_port({stack, name}, port);
      }
    }
    return problem_;
  }

 private:
  using Runs = std::set<container::Run>;

  static bool is_of(const Interface& interface, const ServiceKey& service) {
    const container::InstanceKey& instance = interface.run.instance;
    return instance.stack == service.stack && instance.service == service.service;
  }

  static Runs runs_of(const DataPath::Receivers& receivers) {
    Runs runs;
    for (const Interface* one : receivers) runs.insert(one->run);
    return runs;
  }

  bool follows_compose(const ServiceKey& service) const {
    const container::StackSpec& stack = view_.stacks.at(service.stack).spec;
    return stack.has_compose_defaults && !stack.is_swarm;
  }

  /// With the compose defaults, the running ones take the place of the healthy ones that it lacks.
  Runs healthy_runs(const ServiceKey& service) const {
    Runs healthy;
    Runs running;
    for (const Interface& one : path_.interfaces()) {
      if (!is_of(one, service)) continue;
      running.insert(one.run);
      if (one.host->machine().is_healthy(one.container)) healthy.insert(one.run);
    }
    return healthy.empty() && follows_compose(service) ? running : healthy;
  }

  void expect_own_name(const Runs& reached, const ServiceKey& service, const Interface& client) {
    const bool lists_peers = find_spec(view_, client.run.instance)->is_dns_round_robin;
    Runs wanted = lists_peers ? healthy_runs(service) : Runs();
    wanted.insert(client.run);
    if (reached == wanted || !problem_.empty()) return;
    problem_ = fmt::format("its own name leads {} to the wrong containers", text_of(client));
  }

  void expect(const Runs& reached, const ServiceKey& service, const std::string& route) {
    const Runs healthy = healthy_runs(service);
    if (reached == healthy || !problem_.empty()) return;
    problem_ = fmt::format("{} leads to {} containers instead of the {} healthy ones of {}.{}",
                           route, reached.size(), healthy.size(), service.stack, service.service);
  }

  void check_containers(const Interface& from) {
    for (const Interface& to : path_.interfaces()) {
      if (to.endpoint.network != from.endpoint.network || !problem_.empty()) continue;
      if (path_.send(from, to.endpoint.address) == DataPath::Receivers{&to}) continue;
      problem_ = fmt::format("{} does not reach {}", text_of(from), text_of(to));
    }
  }

  void check_virtual_ips(const Interface& from) {
    for (const auto& [name, network] : view_.network.networks) {
      if (network.subnet != from.endpoint.subnet) continue;
      for (const auto& [service, address] : network.virtual_ips) {
        if (service.service == flapping_) continue;
        expect(runs_of(path_.send(from, address)), service, "the virtual IP for " + text_of(from));
      }
    }
  }

  /// Every container that shares a network with the service reaches it by name.
  void check_name(const ServiceKey& service) {
    std::set<std::string> networks;
    for (const Interface& one : path_.interfaces()) {
      if (is_of(one, service)) networks.insert(one.endpoint.network);
    }
    const std::string name = service.stack + "_" + service.service;
    for (const Interface& client : path_.interfaces()) {
      if (!networks.contains(client.endpoint.network)) continue;
      Runs reached;
      for (const Ipv4 address : DataPath::resolve(client, name)) {
        for (const Interface& from : path_.interfaces()) {
          if (from.run != client.run || !from.endpoint.subnet.contains(address)) continue;
          reached.merge(runs_of(path_.send(from, address)));
        }
      }
      if (is_of(client, service) && follows_compose(service)) {
        expect_own_name(reached, service, client);
      } else {
        expect(reached, service, fmt::format("the name {} for {}", name, text_of(client)));
      }
    }
  }

  void check_port(const ServiceKey& service, const container::PublishedPort& port) {
    if (port.mode != container::PortMode::ingress) return;
    for (const auto& host : hosts_) {
      if (!view_.nodes.contains(host->id())) continue;
      expect(runs_of(path_.send_to_port(host->network(), port.host_port, port.protocol == "udp")),
             service, fmt::format("port {} of node {}", port.host_port, core::raw(host->id())));
    }
  }

  const ContainerHosts& hosts_;
  const container::State& view_;
  const std::string flapping_;
  const DataPath path_;
  std::string problem_;
};

std::string find_floating_ip_unrest(const ContainerHosts& hosts, Ipv4 wanted) {
  std::size_t holders = 0;
  for (const auto& host : hosts) {
    const MachineNetwork& network = host->network();
    if (network.has_address(wanted)) holders += 1;
    for (const MachineNetwork::Holding& holding : network.holdings()) {
      if (holding.address == wanted || !network.has_address(holding.address)) continue;
      return fmt::format("node {} still has the former floating IP {}", core::raw(host->id()),
                         container::ipv4_text(holding.address));
    }
  }
  if (wanted == 0 || holders == 1) return "";
  return fmt::format("the floating IP has {} holders", holders);
}

}  // namespace

std::string find_network_unrest(const ContainerHosts& hosts, const container::State& view,
                                const std::string& flapping) {
  if (!view.network.suspects.empty()) {
    return fmt::format("node {} is still suspect", core::raw(view.network.suspects.begin()->first));
  }
  if (const auto warnings = warnings_of(network_problems(view)); !warnings.empty())
    return warnings.front();
  std::string problem = find_floating_ip_unrest(hosts, view.network.settings.floating_ip);
  return problem.empty() ? Reachability(hosts, view, flapping).find_problem() : problem;
}

}  // namespace sim
