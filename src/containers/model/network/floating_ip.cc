#include "containers/model/network/floating_ip.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/core/encoding/duration.h"
#include "containers/model/https/proxy_stack.h"
#include "containers/model/network/node_health.h"
#include "containers/model/quorum/timing.h"

namespace container {
namespace {

/// The lowest-numbered node that can take the floating IP now, if possible one with a running HTTPS
/// proxy; 0: none.
core::NodeId find_next_holder(const State& state, const NetworkHealth& health,
                              const Contacts& contacts, core::Time now) {
  const Ipv4 address = state.network.settings.floating_ip;
  core::NodeId without_proxy{};
  for (const auto& [id, node] : state.nodes) {
    const auto heard = contacts.heard.find(id);
    const bool responds = heard != contacts.heard.end() && now - heard->second <= kRecent;
    if (address != 0 && responds && node.is_reachable &&
        node.availability == Availability::active && health.problem(id).empty() &&
        is_on_link(node, address)) {
      if (serves_https_if_on(state, id)) return id;
      if (without_proxy == core::NodeId{}) without_proxy = id;
    }
  }
  return without_proxy;
}

}  // namespace

bool is_on_link(const NodeRow& node, Ipv4 address) {
  return std::ranges::any_of(node.facts.network.routes, [address](const HostRoute& route) {
    return route.is_on_link && route.destination.contains(address);
  });
}

std::optional<Command> plan_floating_ip(const State& state, const Contacts& contacts,
                                        core::Time now, core::WallMs at_ms) {
  const FloatingIpRow& row = state.network.floating;
  const Ipv4 address = state.network.settings.floating_ip;
  if (address == 0 && row.holder == core::NodeId{}) return std::nullopt;
  const NetworkHealth health(state);
  const core::NodeId next = find_next_holder(state, health, contacts, now);
  const GrantFloatingIp grant{
      .lead = state.lead.index, .seen = row.version, .node = next, .at_ms = at_ms};
  if (row.holder == core::NodeId{}) {
    return next == core::NodeId{} ? std::nullopt : std::optional<Command>(grant);
  }

  const auto holder = state.nodes.find(row.holder);
  const bool is_member = holder != state.nodes.end();
  const core::Time fence_timeout =
      core::from_ms(is_member ? holder->second.fence_timeout_ms : row.fence_timeout_ms);
  const core::Time silence = now - contacts.last_heard(row.holder);
  if (row.is_withdrawn) {
    if (silence > longest_afterlife(fence_timeout, core::Time(0))) return grant;
    return std::nullopt;
  }
  const bool must_leave = !is_member || !holder->second.is_reachable || silence > fence_timeout ||
                          row.address != address;
  const bool should_leave =
      is_member && next != core::NodeId{} &&
      (holder->second.availability == Availability::drained ||
       !health.problem(row.holder).empty() || !is_on_link(holder->second, address) ||
       (serves_https_if_on(state, next) && !serves_https_if_on(state, row.holder)));
  if (!must_leave && !should_leave) return std::nullopt;
  return WithdrawFloatingIp{.lead = state.lead.index, .seen = row.version};
}

FloatingIpStep plan_floating_ip_step(const State& state, core::NodeId self, const Fence& fence) {
  using Kind = FloatingIpStep::Kind;
  const FloatingIpRow& row = state.network.floating;
  if (row.holder != self) return {.kind = Kind::drop};
  const bool is_current = fence.quorum() && state.applied >= fence.quorum()->committed;
  if (row.is_withdrawn) return {.kind = is_current ? Kind::release : Kind::drop};
  if (fence.state() != FenceState::open) return {.kind = Kind::drop};
  if (!is_current) return {.kind = Kind::wait};
  return {.kind = Kind::renew,
          .deadline = *fence.deadline(core::from_ms(state.settings.fence_timeout_ms))};
}

std::string floating_ip_user(const State& state) {
  const FloatingIpRow& row = state.network.floating;
  const auto holder = state.nodes.find(row.holder);
  if (holder == state.nodes.end()) return "";
  const FloatingIpReport& report = holder->second.facts.network.floating;
  return report.address == row.address ? report.user : "";
}

std::string floating_ip_conflict(Ipv4 address, const std::string& user) {
  return fmt::format(
      "the floating IP {} is not taken, because the machine with the hardware address {} uses it; "
      "free the address or change network.floating_ip",
      ipv4_text(address), user);
}

Ipv4 checked_floating_ip(const State& state, core::NodeId self, Ipv4 before) {
  const Ipv4 address = state.network.settings.floating_ip;
  const FloatingIpRow& row = state.network.floating;
  if (before == address) return address;
  const auto holder = state.nodes.find(row.holder);
  if (holder == state.nodes.end() || row.address != address) return 0;
  // Below this level holders report nothing, and those of earlier releases do not probe.
  const bool is_checked =
      state.cluster.supports(feature::kComposeParity)
          ? holder->second.facts.network.floating == FloatingIpReport{.address = address}
          : row.holder != self;
  return is_checked ? address : 0;
}

std::uint32_t address_lifetime(core::Time remaining) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(remaining * 7 / 8).count();
  return seconds > 0 ? static_cast<std::uint32_t>(seconds) : 0;
}

}  // namespace container
