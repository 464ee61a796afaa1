#include "sim/containers/host_network.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "sim/base/draw.h"

namespace sim {

using container::Ipv4;
using container::NetworkPlan;
using core::Errc;
using core::Result;
using ports::Task;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// These three are the Linux adapter's values.
constexpr core::Time kArpProbeDuration = milliseconds(600);
constexpr core::Time kTunnelPingInterval = milliseconds(900);
constexpr int kMaxMissedTunnelPings = 8;

constexpr core::Time kMaxToolLatency = milliseconds(40);
constexpr core::Time kNetlinkLatency = std::chrono::microseconds(200);
// The kernel checks address lifetimes about once a second.
constexpr core::Time kMaxExpiryDelay = seconds(1);

}  // namespace

MachineNetwork::MachineNetwork(SimWorld& world, SimLan* lan, core::NodeId node,
                               const SimMachine& machine)
    : world_(world),
      lan_(lan),
      node_(node),
      machine_(machine),
      rules_(std::make_shared<NetworkPlan>()),
      tunnel_(rules_) {
  if (lan_ != nullptr) lan_->machines[node] = this;
}

void MachineNetwork::power_off() {
  install(std::make_shared<NetworkPlan>(), "", false);
  for (Holding& holding : holdings_) holding.ends = std::min(holding.ends, world_.now());
}

void MachineNetwork::suspend() {
  is_suspended_ = true;
  for (Holding& holding : holdings_) {
    if (holding.ends <= world_.now()) continue;
    suspended_lifetimes_[holding.address] = holding.ends - world_.now();
    holding.ends = world_.now();
  }
}

void MachineNetwork::wake_up() {
  is_suspended_ = false;
  for (const auto& [address, remaining] : std::exchange(suspended_lifetimes_, {})) {
    holdings_.push_back(
        {address, world_.now(), world_.now() + remaining, machine_.generation, true});
  }
}

bool MachineNetwork::is_impaired() const {
  return faults != HostNetworkFaults() || !missing.empty() || world_.now() <= slow_until_;
}

std::string MachineNetwork::current_key() const {
  return fmt::format("tunnel-key-{}-{}", core::raw(node_), key_version);
}

bool MachineNetwork::has_peer(const MachineNetwork& other) const {
  return std::ranges::any_of(tunnel_->peers, [&other](const container::TunnelPeer& peer) {
    return peer.node == other.node_ && peer.public_key == other.tunnel_key_;
  });
}

const MachineNetwork* MachineNetwork::tunnel_end(core::NodeId peer) const {
  if (lan_ == nullptr) return nullptr;
  const MachineNetwork& other = *lan_->machines.at(peer);
  const bool is_up = has_peer(other) && other.has_peer(*this) &&
                     tunnel_->tunnel_port == other.tunnel_->tunnel_port;
  return is_up ? &other : nullptr;
}

bool MachineNetwork::has_link_to(const MachineNetwork& other) const {
  return !is_tunnel_blocked && !other.is_tunnel_blocked && !is_suspended_ && !other.is_suspended_ &&
         lan_->links.reaches(node_, other.node_) && lan_->links.reaches(other.node_, node_);
}

void MachineNetwork::install(const NetworkPlanPtr& plan, const std::string& key, bool is_partial) {
  const auto takes_effect = [&] { return !is_partial || world_.random().chance(50); };
  if (takes_effect()) {
    std::set<container::Subnet> attached;
    for (const container::LocalNetwork& network : plan->networks) {
      if (machine_.has_bridge(network.subnet)) attached.insert(network.subnet);
    }
    if (attached != attached_) changes_ += 1;
    attached_ = std::move(attached);
  }
  if (takes_effect() && std::exchange(rules_, plan) != plan) changes_ += 1;
  if (!takes_effect()) return;
  if (tunnel_ != plan || tunnel_key_ != key) changes_ += 1;
  tunnel_ = plan;
  tunnel_key_ = key;
}

bool MachineNetwork::has_address(Ipv4 address) const {
  return std::ranges::any_of(holdings_, [&](const Holding& holding) {
    return holding.address == address && holding.ends > world_.now();
  });
}

void MachineNetwork::add_address(Ipv4 address, core::Time ends) {
  if (!holdings_.empty()) {
    Holding& last = holdings_.back();
    const bool is_renewal = last.address == address && last.ends > world_.now() &&
                            last.generation == machine_.generation && !last.is_after_suspend;
    if (is_renewal) {
      last.ends = ends;
      return;
    }
  }
  remove_address(address);
  holdings_.push_back({address, world_.now(), ends, machine_.generation, false});
}

void MachineNetwork::remove_address(Ipv4 address) {
  for (Holding& holding : holdings_) {
    if (holding.address == address) holding.ends = std::min(holding.ends, world_.now());
  }
}

// ---- the port ----------------------------------------------------------------------------------

core::Time SimHostNetwork::draw_tool_latency() {
  const core::Time latency =
      draw_time(world_.random(), milliseconds(1), kMaxToolLatency + host_.faults.max_latency);
  if (latency > kMaxToolLatency) host_.slow_until_ = world_.now() + latency;
  return latency;
}

Task<Result<ports::HostNetworkFacts>> SimHostNetwork::inspect(std::vector<std::string> /*peers*/) {
  co_await world_.pass(draw_tool_latency());
  if (draw_failure()) co_return core::fail(Errc::unavailable, "Docker is not responding");
  ports::HostNetworkFacts facts;
  facts.missing = host_.missing;
  facts.routes = host_.routes;
  if (!facts.missing.empty()) co_return facts;
  if (key_ != host_.current_key()) previous_key_ = std::exchange(key_, host_.current_key());
  facts.public_key = key_;
  facts.link_mtu = 1500;
  co_return facts;
}

Task<Result<ports::HostNetworkStatus>> SimHostNetwork::apply(NetworkPlanPtr plan) {
  host_.on_apply();
  co_await world_.pass(draw_tool_latency());
  const bool fails = draw_failure();
  // The tunnel keeps its key until the other nodes know the new one.
  const bool keeps_previous = !plan->public_key.empty() && plan->public_key == previous_key_;
  host_.install(plan, keeps_previous ? previous_key_ : key_, fails);
  if (fails) co_return core::fail(Errc::unknown, "a simulated network tool failed");
  if (world_.now() - pinged_ >= kTunnelPingInterval) ping(*plan);
  ports::HostNetworkStatus status;
  status.attached.assign(host_.attached_.begin(), host_.attached_.end());
  for (const container::IngressPort& port : plan->ingress) {
    if (host_.taken_ports.contains(text_of(port))) status.blocked_ports.push_back(text_of(port));
  }
  for (const auto& [node, missed] : missed_pings_) {
    if (missed >= kMaxMissedTunnelPings) status.unreached.push_back(node);
  }
  co_return status;
}

void SimHostNetwork::ping(const NetworkPlan& plan) {
  pinged_ = world_.now();
  std::map<core::NodeId, int> missed;
  for (const container::TunnelPeer& peer : plan.peers) {
    const MachineNetwork* other = host_.tunnel_end(peer.node);
    const bool replies = other != nullptr && host_.has_link_to(*other);
    missed[peer.node] = replies ? 0 : missed_pings_[peer.node] + 1;
  }
  missed_pings_ = std::move(missed);
}

/// Other nodes never respond, so that the probe cannot hide a handover that came too early.
Task<Result<std::string>> SimHostNetwork::probe_address(Ipv4 address) {
  co_await world_.pass(kNetlinkLatency);
  if (draw_failure()) {
    co_return core::fail(Errc::unavailable, "cannot probe " + container::ipv4_text(address));
  }
  if (host_.has_address(address)) co_return std::string();
  if (host_.lan_ != nullptr && host_.lan_->others.contains(address)) {
    co_return host_.lan_->others.at(address);
  }
  co_await world_.pass(kArpProbeDuration);
  co_return std::string();
}

Task<Result<void>> SimHostNetwork::hold_address(Ipv4 address, core::Time deadline) {
  co_await world_.pass(kNetlinkLatency);
  if (draw_failure() || !kLanSubnet.contains(address)) {
    co_return core::fail(Errc::unavailable, "cannot add " + container::ipv4_text(address));
  }
  const core::Time lifetime = seconds(container::address_lifetime(deadline - world_.now()));
  if (lifetime == core::Time(0)) {
    co_return core::fail(Errc::fenced, "the fence deadline is too close");
  }
  // The kernel's timer can also be late by an eighth of its duration.
  const core::Time delay = draw_time(world_.random(), {}, kMaxExpiryDelay + lifetime / 8);
  host_.add_address(address, world_.now() + lifetime + delay);
  co_return Result<void>();
}

Task<Result<void>> SimHostNetwork::drop_address(Ipv4 address) {
  co_await world_.pass(kNetlinkLatency);
  if (draw_failure()) {
    co_return core::fail(Errc::unavailable, "cannot remove " + container::ipv4_text(address));
  }
  host_.remove_address(address);
  co_return Result<void>();
}

}  // namespace sim
