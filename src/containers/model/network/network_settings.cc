#include "containers/model/network/network_settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/network/floating_ip.h"

namespace container {
namespace {

constexpr std::uint32_t kWidestRange = 8;
constexpr std::uint32_t kNarrowestRange = 24;
constexpr std::uint32_t kNarrowestSubnet = 27;
constexpr std::uint32_t kMinMtu = 576;
constexpr std::uint32_t kMaxMtu = 9000;
constexpr std::uint32_t kEthernetMtu = 1500;
constexpr std::uint32_t kTunnelOverhead = 80;  // The headers of IPv6, UDP and WireGuard.

constexpr Subnet kSpecialRanges[] = {{make_ipv4(0, 0, 0, 0), 8},
                                     {make_ipv4(127, 0, 0, 0), 8},
                                     {make_ipv4(169, 254, 0, 0), 16},
                                     {make_ipv4(224, 0, 0, 0), 3}};

bool is_special(const Subnet& subnet) {
  return std::ranges::any_of(kSpecialRanges, [&](Subnet one) { return one.overlaps(subnet); });
}

template <class... Args>
std::unexpected<core::Error> bad_setting(fmt::format_string<Args...> text, Args&&... args) {
  return core::fail(core::Errc::invalid, fmt::format(text, std::forward<Args>(args)...));
}

core::Result<void> check_range(const NetworkSettings& settings) {
  const Subnet& range = settings.range;
  if (range.prefix < kWidestRange || range.prefix > kNarrowestRange) {
    return bad_setting("network.range ({}) must have a prefix length from {} to {}", text_of(range),
                       kWidestRange, kNarrowestRange);
  }
  if (!range.is_valid()) {
    const Subnet block{static_cast<Ipv4>(range.first - range.first % range.size()), range.prefix};
    return bad_setting("network.range ({}) must start at the first address of its block; use {}",
                       text_of(range), text_of(block));
  }
  if (is_special(range)) {
    return bad_setting(
        "network.range ({}) overlaps loopback, link-local, multicast or reserved addresses; use a "
        "private range such as 10.84.0.0/14",
        text_of(range));
  }
  if (settings.subnet_prefix < range.prefix || settings.subnet_prefix > kNarrowestSubnet) {
    return bad_setting(
        "network.subnet_prefix ({}) must be from {}, the prefix length of network.range, to {}",
        settings.subnet_prefix, range.prefix, kNarrowestSubnet);
  }
  return {};
}

}  // namespace

core::Result<void> check(const NetworkSettings& settings) {
  TRY_VOID(check_range(settings));
  if (settings.tunnel_port == 0) return bad_setting("network.tunnel_port must be from 1 to 65535");
  if (settings.mtu != 0 && (settings.mtu < kMinMtu || settings.mtu > kMaxMtu)) {
    return bad_setting("network.mtu ({}) must be auto, or from {} to {}", settings.mtu, kMinMtu,
                       kMaxMtu);
  }
  const Ipv4 floating = settings.floating_ip;
  if (floating != 0 && (is_special({floating, 32}) || settings.range.contains(floating))) {
    return bad_setting(
        "network.floating_ip ({}) must be an unused address of the nodes' local network, outside "
        "network.range",
        ipv4_text(floating));
  }
  return {};
}

core::Result<void> check_against_routes(const State& state, const NetworkSettings& settings) {
  const NetworkSettings& current = state.network.settings;
  bool has_routes = false;
  bool has_link = false;
  for (const auto& [id, node] : state.nodes) {
    has_routes = has_routes || !node.facts.network.routes.empty();
    has_link = has_link || is_on_link(node, settings.floating_ip);
    const bool is_its_address =
        node.facts.address.starts_with(ipv4_text(settings.floating_ip) + ":");
    if (settings.floating_ip != 0 && is_its_address) {
      return bad_setting(
          "network.floating_ip ({}) is the address of node {}; use an unused address",
          ipv4_text(settings.floating_ip), node.name);
    }
    for (const HostRoute& route : node.facts.network.routes) {
      if (settings.range == current.range || !route.destination.overlaps(settings.range)) continue;
      return bad_setting(
          "network.range ({}) overlaps the route to {} on node {}; use a range that no node has a "
          "route to",
          text_of(settings.range), text_of(route.destination), node.name);
    }
  }
  const bool is_new = settings.floating_ip != 0 && settings.floating_ip != current.floating_ip;
  if (is_new && has_routes && !has_link) {
    return bad_setting(
        "network.floating_ip ({}) is not in a subnet that any node is directly connected to; use "
        "an "
        "unused address of the nodes' local network",
        ipv4_text(settings.floating_ip));
  }
  return {};
}

bool is_network_in_use(const State& state) {
  const NetworkState& network = state.network;
  return network.settings.is_enabled || !network.networks.empty() ||
         network.settings.floating_ip != 0;
}

std::uint32_t tunnel_mtu(const State& state) {
  if (state.network.settings.mtu != 0) return state.network.settings.mtu;
  std::uint32_t link = kEthernetMtu;
  for (const auto& [id, node] : state.nodes) {
    if (node.facts.network.link_mtu != 0) link = std::min(link, node.facts.network.link_mtu);
  }
  return std::max(link, kMinMtu + kTunnelOverhead) - kTunnelOverhead;
}

}  // namespace container
