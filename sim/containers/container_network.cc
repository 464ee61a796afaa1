#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/network/deploy_choice.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/state/features.h"
#include "sim/base/draw.h"
#include "sim/containers/container_run.h"

// The workload and the faults of the cluster network.

namespace sim {

using container::NetworkSettings;
using container::ServiceSpec;
using container::StackSpec;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// A standalone network with 15 addresses. The stack "proxy" takes 9 of them and "stack0" up to 6,
// so every instance fits in the end, but runs that are still leaving exhaust the network.
constexpr const char* kEdgeNetwork = "edge";
constexpr int kIdleServicesOnEdge = 7;

void join_network(StackSpec& stack, const std::string& service, const std::string& key) {
  const auto found = stack.services.find(service);
  if (found == stack.services.end()) return;
  found->second.networks.push_back({.network = key, .aliases = {key + "-" + service}});
  container::NetworkSpec& network = stack.networks[key];
  network.is_internal = key == "back";
  network.is_external = key == kEdgeNetwork;
  if (network.is_external || key == "common") network.name = key;
}

/// Decides as a deploy does. What a stack on single nodes could never run is then removed: replicas
/// that compete for a host port, and an external network that Docker does not have.
void choose_runnable_network(const container::State& view, const std::string& name,
                             StackSpec& stack) {
  (void)choose_network(view, name, stack);
  const auto edge = stack.networks.find(kEdgeNetwork);
  const bool lacks_edge = edge != stack.networks.end() && !edge->second.is_cluster;
  if (lacks_edge) stack.networks.erase(edge);
  for (auto& [key, service] : stack.services) {
    std::erase_if(service.ports,
                  [](const auto& port) { return port.mode != container::PortMode::ingress; });
    std::erase_if(service.networks,
                  [&](const auto& use) { return lacks_edge && use.network == kEdgeNetwork; });
  }
}

}  // namespace

NetworkSettings ContainerRun::first_network_settings() const {
  NetworkSettings settings = container::new_cluster_network_settings();
  settings.range.prefix = 24;  // Eight subnets, so that they are reused.
  settings.subnet_prefix = 27;
  if (options_.has_floating_ip) settings.floating_ip = kLanSubnet.first + 100;
  return settings;
}

void ContainerRun::add_networks(const std::string& name, StackSpec& stack) {
  if (!options_.has_network) return;
  const std::string own = chance_.chance(70) ? "default" : "front";
  for (const char* service : {"writer", "web", "job", "plain"}) join_network(stack, service, own);
  if (chance_.chance(60)) {
    for (const char* service : {"writer", "agent", "crash"}) join_network(stack, service, "back");
  }
  if (chance_.chance(50)) join_network(stack, "web", "common");
  if (name == "stack0" && chance_.chance(70)) {
    for (const char* service : {"writer", "web"}) join_network(stack, service, kEdgeNetwork);
  }
  ServiceSpec& web = stack.services.at("web");
  web.is_dns_round_robin = chance_.chance(25);
  if (chance_.chance(70)) {
    web.ports.push_back({.host_ip = "",
                         .host_port = static_cast<std::uint16_t>(name == "stack0" ? 8080 : 8081),
                         .container_port = 80,
                         .protocol = chance_.chance(80) ? "tcp" : "udp"});
  }
  choose_runnable_network(*newest_view(), name, stack);
}

/// The commands that create the edge network and fill most of it.
std::vector<container::Command> ContainerRun::edge_commands() {
  StackSpec stack;
  for (int i = 0; i <= kIdleServicesOnEdge; ++i) {
    const std::string name = i == 0 ? "proxy" : fmt::format("idle{}", i);
    ServiceSpec& service = stack.services[name];
    service.name = name;
    service.image = "good";
    service.restart.when = container::RestartWhen::always;
    service.replicas = i == 0 ? 1 : 0;
    join_network(stack, name, kEdgeNetwork);
  }
  stack.networks.at(kEdgeNetwork).is_cluster = true;
  const core::WallMs at_ms = timers_.wall_now();
  return {container::CreateNetwork{.name = kEdgeNetwork, .at_ms = at_ms},
          container::DeployStack{
              .name = "proxy", .spec = stack, .source = {}, .variables = {}, .at_ms = at_ms}};
}

void ContainerRun::schedule_network_event() {
  after(draw_time(chance_, milliseconds(100), seconds(6)), [this] {
    if (chance_.chance(35)) {
      network_mishap(victim(), draw_time(chance_, milliseconds(100), seconds(15)));
    } else {
      change_network();
    }
    schedule_network_event();
  });
}

void ContainerRun::change_network() {
  const container::StatePtr view = newest_view();
  const core::WallMs at_ms = timers_.wall_now();
  if (!view->cluster.supports(container::feature::kClusterNetwork)) return;
  if (!view->network.settings.is_enabled) {
    note("an operator turns the cluster network on");
    count("network turned on");
    return set_network(*view, first_network_settings());
  }
  if (!view->stacks.contains("proxy")) {
    const bool has_edge = view->network.networks.contains(kEdgeNetwork);
    propose(edge_commands().at(has_edge ? 1 : 0));
  }
  const std::uint64_t kind = chance_.below(100);
  if (kind < 35) {
    const std::string name = fmt::format("stack{}", chance_.below(2));
    note("an operator deploys " + name);
    propose(container::DeployStack{
        .name = name, .spec = draw_stack(name), .source = {}, .variables = {}, .at_ms = at_ms});
  } else if (kind < 45) {
    note("an operator removes stack1");
    propose(container::RemoveStack{.name = "stack1", .at_ms = at_ms});
  } else if (kind < 55 && may_change_members()) {
    // Only on a removed node does the cluster free the addresses of all runs without a
    // confirmation.
    for (const auto& host : hosts_) {
      if (chance_.chance(50)) wish_removal(*host);
    }
  } else if (kind < 70) {
    note("an operator creates or removes a standalone network");
    if (view->network.networks.contains("spare")) {
      propose(container::RemoveNetwork{.name = "spare", .at_ms = at_ms});
    } else {
      propose(container::CreateNetwork{.name = "spare", .at_ms = at_ms});
    }
  } else {
    change_network_setting(*view);
  }
}

void ContainerRun::change_network_setting(const container::State& view) {
  NetworkSettings settings = view.network.settings;
  const std::uint64_t kind = chance_.below(100);
  if (kind < 20) {
    note("an operator turns the cluster network off");
    count("network turned off");
    settings.is_enabled = false;
  } else if (kind < 35) {
    note("an operator changes the tunnel port");
    settings.tunnel_port = static_cast<std::uint16_t>(8422 + chance_.below(2));
  } else if (options_.has_floating_ip) {
    const auto host = static_cast<container::Ipv4>(100 + chance_.below(2));
    settings.floating_ip = chance_.chance(25) ? 0 : kLanSubnet.first + host;
    note("an operator sets the floating IP to " + container::ipv4_text(settings.floating_ip));
    count("floating IP changed");
  }
  set_network(view, settings);
}

void ContainerRun::set_network(const container::State& view, const NetworkSettings& settings) {
  propose(container::SetNetworkSettings{
      .settings = settings, .seen = view.network.settings_version, .at_ms = timers_.wall_now()});
}

void ContainerRun::network_mishap(ContainerHost& host, core::Time duration) {
  MachineNetwork& network = host.network();
  const std::uint64_t kind = chance_.below(100);
  if (kind < 30) {
    note(name_of(host) + ": a firewall blocks its tunnel");
    count("tunnel blocked");
    network.is_tunnel_blocked = true;
    after(duration, [&network] { network.is_tunnel_blocked = false; });
  } else if (kind < 50) {
    note(name_of(host) + ": its tunnel key changes");
    count("tunnel key changed");
    network.key_version += 1;
  } else {
    const bool is_slow = kind < 75;
    note(name_of(host) + (is_slow ? ": its network tools are slow" : ": its network tools fail"));
    count(is_slow ? "network tools slow" : "network tools fail");
    if (is_slow) {
      network.faults.max_latency = draw_time(chance_, milliseconds(100), seconds(5));
    } else {
      network.faults.failures = 30 + chance_.below(71);
    }
    after(duration, [&network] { network.faults = {}; });
  }
}

void ContainerRun::watch_network() {
  network_judge_->look();
  world_.at(world_.now() + NetworkJudge::kInterval, [this] { watch_network(); });
}

}  // namespace sim
