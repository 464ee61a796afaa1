#include "containers/model/network/host_routes.h"

#include <fmt/format.h>

#include <algorithm>

namespace container {
namespace {

bool is_node_in(const NodeRow& node, const Subnet& subnet) {
  const std::optional<Ipv4> address = ipv4_of_node(node);
  return address && subnet.contains(*address);
}

}  // namespace

std::optional<Ipv4> ipv4_of_node(const NodeRow& node) {
  const std::string& address = node.facts.address;
  return parse_ipv4(address.substr(0, address.rfind(':')));
}

const HostRoute* find_conflicting_route(const State& state, const NodeRow& node,
                                        const Subnet& subnet) {
  // Earlier releases do not configure a subnet that overlaps any route.
  const bool accepts_wider = node.facts.newest_format >= feature::kComposeParity.level;
  const auto is_inside = [&subnet](const auto& other) { return is_node_in(other.second, subnet); };
  for (const HostRoute& route : node.facts.network.routes) {
    if (!route.destination.overlaps(subnet)) continue;
    const bool is_wider = route.destination.prefix < subnet.prefix;
    if (!is_wider || !accepts_wider || std::ranges::any_of(state.nodes, is_inside)) return &route;
  }
  return nullptr;
}

bool is_overridden(const State& state, const NodeRow& node, const HostRoute& route) {
  const Subnet& range = state.network.settings.range;
  return state.cluster.supports(feature::kComposeParity) &&
         route.destination.prefix < range.prefix && route.destination.contains(range.first) &&
         !(route.is_on_link && is_node_in(node, route.destination));
}

std::string find_overridden_route(const State& state) {
  for (const auto& [id, node] : state.nodes) {
    for (const HostRoute& route : node.facts.network.routes) {
      if (!is_overridden(state, node, route)) continue;
      return fmt::format(
          "the route to {} on node {} covers network.range ({}), so the node cannot reach machines "
          "on that route whose addresses are in a cluster network; if there are any, choose "
          "another "
          "range with `clouduler settings set network.range=RANGE`",
          text_of(route.destination), node.name, text_of(state.network.settings.range));
    }
  }
  return "";
}

}  // namespace container
