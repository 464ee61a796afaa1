#include "containers/model/network/node_health.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/health/problem_kinds.h"
#include "containers/model/network/floating_ip.h"
#include "containers/model/network/host_routes.h"
#include "containers/model/network/network_settings.h"

namespace container {
namespace {

constexpr const char* kNotChecked = "the node has not yet checked its host for the cluster network";
constexpr std::uint64_t kMinFenceTimeoutMs = 2000;  // For the floating IP.

std::string find_route_conflict(const State& state, const NodeRow& node) {
  for (const auto& [name, network] : state.network.networks) {
    const HostRoute* route = find_conflicting_route(state, node, network.subnet);
    if (route == nullptr) continue;
    return fmt::format(
        "the host's route to {} overlaps network {} ({}); remove the route, or change "
        "network.range and recreate the network",
        text_of(route->destination), name, text_of(network.subnet));
  }
  return "";
}

std::string find_host_problem(const State& state, const NodeRow& node) {
  const NodeNetwork& facts = node.facts.network;
  if (!facts.missing.empty()) return facts.missing;
  if (!facts.problem.empty()) return facts.problem;
  if (facts.public_key.empty()) return kNotChecked;
  return find_route_conflict(state, node);
}

}  // namespace

NetworkHealth::NetworkHealth(const State& state) : state_(state) {
  if (!is_network_in_use(state)) return;
  for (const auto& [run, row] : state.leaving) {
    const auto node = state.nodes.find(row.node);
    const bool is_stale = node != state.nodes.end() && node->second.is_reachable &&
                          row.withdrawn < node->second.flagged && !row.addresses.empty();
    if (is_stale) stale_.insert(row.node);
  }
  for (const auto& [id, node] : state.nodes) {
    std::string problem = find_host_problem(state, node);
    if (!problem.empty()) problems_.emplace(id, std::move(problem));
  }
  find_broken_tunnels();
  for (const core::NodeId id : stale_) {
    problems_.try_emplace(id, "the node is still stopping containers from when it was unreachable");
  }
}

/// A broken tunnel has two ends. Blames the node that most others cannot reach, until the remaining
/// nodes all reach each other.
void NetworkHealth::find_broken_tunnels() {
  const auto is_candidate = [this](core::NodeId id) {
    const auto node = state_.nodes.find(id);
    return node != state_.nodes.end() && node->second.is_reachable && !problems_.contains(id);
  };
  std::map<core::NodeId, std::set<core::NodeId>> reporters;  // By the node that they cannot reach.
  for (const auto& [id, node] : state_.nodes) {
    for (const core::NodeId other : node.facts.network.unreached) {
      if (is_candidate(id) && is_candidate(other)) reporters[other].insert(id);
    }
  }
  while (!reporters.empty()) {
    const auto worst = std::max_element(reporters.rbegin(), reporters.rend(),
                                        [](const auto& left, const auto& right) {
                                          return left.second.size() < right.second.size();
                                        });
    if (worst->second.empty()) return;
    const core::NodeId blamed = worst->first;
    Words names;
    for (const core::NodeId id : worst->second) names.push_back(state_.nodes.at(id).name);
    problems_.emplace(blamed,
                      fmt::format("the tunnel to the node is down, as seen from {}; check that UDP "
                                  "port {} is open between the nodes",
                                  fmt::join(names, ", "), state_.network.settings.tunnel_port));
    cut_off_.insert(blamed);
    reporters.erase(blamed);
    for (auto& [id, others] : reporters) others.erase(blamed);
  }
}

bool NetworkHealth::is_fenced(core::NodeId node) const {
  const auto row = state_.nodes.find(node);
  if (row == state_.nodes.end()) return true;
  return row->second.is_reachable ? stale_.contains(node) : !state_.network.stopping.contains(node);
}

const std::string& NetworkHealth::problem(core::NodeId node) const {
  static const std::string kNone;
  const auto found = problems_.find(node);
  return found == problems_.end() ? kNone : found->second;
}

bool NetworkHealth::is_doubtful(core::NodeId node) const {
  const auto row = state_.nodes.find(node);
  // While Docker is down, the node cannot tell which of its containers have stopped.
  return row == state_.nodes.end() || !row->second.is_reachable || !row->second.facts.has_engine ||
         state_.network.suspects.contains(node) || problems_.contains(node);
}

std::vector<SetSuspect> plan_suspects(const State& state, const ProbeTracker& tracker) {
  std::vector<SetSuspect> plan;
  for (const auto& [id, node] : state.nodes) {
    const bool is_silent = tracker.has_missed_two(id);
    const bool changes = state.network.suspects.contains(id)
                             ? !is_silent && tracker.has_answered(id)
                             : is_silent && !state.network.networks.empty();
    if (changes) plan.push_back({.lead = state.lead.index, .node = id, .is_suspect = is_silent});
  }
  return plan;
}

cluster::Problems network_problems(const State& state) {
  cluster::Problems found;
  const NetworkHealth health(state);
  const Ipv4 floating = state.network.settings.floating_ip;
  bool has_link = false;
  for (const auto& [id, node] : state.nodes) {
    has_link = has_link || is_on_link(node, floating) || node.facts.network.routes.empty();
    for (const HostRoute& route : node.facts.network.routes) {
      const Subnet& range = state.network.settings.range;
      const bool covers =
          route.destination.overlaps(range) && route.destination.prefix <= range.prefix;
      if (!covers || !state.network.settings.is_enabled || is_overridden(state, node, route))
        continue;
      add(found, problem::kNetworkRange, node.name,
          fmt::format("no cluster network can be created, because the route to {} on node {} "
                      "covers network.range ({})",
                      text_of(route.destination), node.name, text_of(range)));
    }
    if (!node.is_reachable || state.network.networks.empty()) continue;
    if (const std::string& why = health.problem(id); !why.empty() && why != kNotChecked) {
      add(found, problem::kNodeNetwork, node.name,
          fmt::format("node {} gets no instances that use the cluster network: {}", node.name,
                      why));
    }
    for (const std::string& port : node.facts.network.blocked_ports) {
      add(found, problem::kPortBlocked, node.name,
          fmt::format(
              "ingress port {} is not published on node {}, because another program there uses the "
              "port",
              port, node.name));
    }
  }
  if (floating != 0 && state.settings.fence_timeout_ms < kMinFenceTimeoutMs) {
    add(found, problem::kFloatingIp, "",
        fmt::format("the floating IP {} may be unavailable, because the kernel counts its lifetime "
                    "in whole seconds",
                    ipv4_text(floating)))
        .remedy = "set failover.fence_timeout to 2s or more";
  }
  if (const std::string user = floating_ip_user(state); !user.empty()) {
    add_warning(found, problem::kFloatingIp, "",
                floating_ip_conflict(state.network.floating.address, user));
  }
  if (floating != 0 && !has_link) {
    add(found, problem::kFloatingIp, "",
        fmt::format("no node can hold the floating IP {}, because no node is directly connected to "
                    "its subnet",
                    ipv4_text(floating)));
  }
  return found;
}

}  // namespace container
