#include "containers/adapters/network/tunnel.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/ip_icmp.h>
#include <sodium.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <set>

#include "base/adapters/process/process.h"
#include "base/core/check.h"
#include "base/core/encoding/base64.h"
#include "containers/adapters/network/allowed_ips.h"
#include "containers/adapters/network/router_namespace.h"

namespace adapters::network {
namespace {

using container::kTunnelInterface;
using container::TunnelPeer;
using KeyBytes = std::array<unsigned char, crypto_scalarmult_BYTES>;

// Longer than WireGuard's 5 s between handshake attempts, so that one lost handshake is tolerated.
constexpr int kMaxMissedPings = 8;

std::string key_text(const KeyBytes& key) {
  return core::to_base64({reinterpret_cast<const char*>(key.data()), key.size()});
}

bool is_key(const std::string& text) {
  const auto bytes = core::decode_base64(text);
  return bytes && bytes->size() == crypto_scalarmult_BYTES;
}

std::set<std::string> allowed_addresses(const TunnelPeer& peer) {
  std::set<std::string> allowed{container::ipv4_text(container::tunnel_address(peer.node)) + "/32"};
  for (const container::Ipv4 address : peer.addresses)
    allowed.insert(container::ipv4_text(address) + "/32");
  return allowed;
}

struct KnownPeer {
  std::string endpoint;
  std::set<std::string> allowed;
};

/// The lines after the first: public key, preshared key, endpoint, allowed addresses, and more.
std::map<std::string, KnownPeer> peers_in(const Words& lines) {
  std::map<std::string, KnownPeer> peers;
  for (std::size_t i = 1; i < lines.size(); ++i) {
    const Words fields = split_words(lines[i]);
    if (fields.size() < 4) continue;
    const Words allowed = split_words(fields[3], ",");
    peers[fields[0]] = {fields[2], {allowed.begin(), allowed.end()}};
  }
  return peers;
}

/// Adds and removes single addresses of the peers that are both in `dump` and in the plan. Returns
/// whether the interface may have changed. Errors are ignored, because the caller then replaces the
/// addresses that still differ.
bool change_addresses_in_place(const std::string& interface, const std::string& dump,
                               const container::NetworkPlan& plan) {
  const std::map<std::string, KnownPeer> known = peers_in(split_words(dump, "\n"));
  const auto difference = [](const std::set<std::string>& all,
                             const std::set<std::string>& except) {
    std::vector<container::Ipv4> rest;
    for (const std::string& text : all) {
      if (except.contains(text)) continue;
      if (const auto subnet = container::parse_subnet(text)) rest.push_back(subnet->first);
    }
    return rest;
  };
  bool has_changed = false;
  std::set<std::string> before;
  std::set<std::string> after;
  for (const TunnelPeer& peer : plan.peers) {
    const auto current = known.find(peer.public_key);
    if (current == known.end() || !is_key(peer.public_key)) continue;
    const std::set<std::string> wanted = allowed_addresses(peer);
    has_changed = has_changed || wanted != current->second.allowed;
    (void)add_allowed_ips(interface, core::decode_base64(peer.public_key).value_or(""),
                          difference(wanted, current->second.allowed));
    before.insert(current->second.allowed.begin(), current->second.allowed.end());
    after.insert(wanted.begin(), wanted.end());
  }
  // WireGuard cannot remove one address, but an address belongs to only one peer. A peer with a
  // random key takes the old addresses, and the caller removes it like any other unknown peer.
  std::string discard(crypto_scalarmult_BYTES, '\0');
  randombytes_buf(discard.data(), discard.size());
  (void)add_allowed_ips(interface, discard, difference(before, after));
  return has_changed;
}

}  // namespace

TunnelKey derive_tunnel_key(const std::string& secret) {
  CHECK(sodium_init() >= 0);
  const std::string input = "clouduler tunnel key\n" + secret;
  KeyBytes private_key{};
  KeyBytes public_key{};
  crypto_generichash(private_key.data(), private_key.size(),
                     reinterpret_cast<const unsigned char*>(input.data()), input.size(), nullptr,
                     0);
  // Curve25519's clamping. WireGuard reports the key in this form.
  private_key.front() &= 248;
  private_key.back() = static_cast<unsigned char>((private_key.back() & 127) | 64);
  CHECK(crypto_scalarmult_base(public_key.data(), private_key.data()) == 0);
  return {key_text(private_key), key_text(public_key)};
}

TunnelChange plan_tunnel_change(const std::string& dump, const container::NetworkPlan& plan,
                                const TunnelKey& key,
                                const std::map<std::string, std::string>& endpoints,
                                const std::vector<core::NodeId>& unreached) {
  const Words lines = split_words(dump, "\n");
  Words own = lines.empty() ? Words() : split_words(lines.front());
  own.resize(3);  // Private key, public key, port.
  std::map<std::string, KnownPeer> known = peers_in(lines);
  const bool moves_port = own[2] != std::to_string(plan.tunnel_port);
  TunnelChange change;
  if (own[1] != key.public_key) change.config += fmt::format("PrivateKey = {}\n", key.private_key);
  if (moves_port) change.config += fmt::format("ListenPort = {}\n", plan.tunnel_port);
  if (!change.config.empty()) change.config.insert(0, "[Interface]\n");
  for (const TunnelPeer& peer : plan.peers) {
    if (!is_key(peer.public_key)) continue;
    const KnownPeer current =
        known.try_emplace(peer.public_key, KnownPeer{"(none)", {}}).first->second;
    known.erase(peer.public_key);
    std::string endpoint;
    if (const auto address = endpoints.find(peer.host); address != endpoints.end()) {
      const bool is_ipv6 = address->second.find(':') != std::string::npos;
      endpoint = fmt::format("{}:{}", is_ipv6 ? "[" + address->second + "]" : address->second,
                             plan.tunnel_port);
    }
    const bool is_lost =
        moves_port || current.endpoint == "(none)" || std::ranges::count(unreached, peer.node) > 0;
    const bool sets_endpoint = is_lost && !endpoint.empty() && endpoint != current.endpoint;
    const std::set<std::string> allowed = allowed_addresses(peer);
    if (!sets_endpoint && allowed == current.allowed) continue;
    change.config += fmt::format("[Peer]\nPublicKey = {}\nAllowedIPs = {}\n", peer.public_key,
                                 fmt::join(allowed, ","));
    if (sets_endpoint) change.config += fmt::format("Endpoint = {}\n", endpoint);
  }
  for (const auto& [public_key, peer] : known) change.removed.push_back(public_key);
  return change;
}

core::Result<void> sync_tunnel(const container::NetworkPlan& plan, const TunnelKey& key,
                               const std::map<std::string, std::string>& endpoints,
                               const std::vector<core::NodeId>& unreached) {
  TRY(const InNamespace inside, enter_router());
  return configure_tunnel(kTunnelInterface, plan, key, endpoints, unreached);
}

core::Result<void> configure_tunnel(const std::string& interface,
                                    const container::NetworkPlan& plan, const TunnelKey& key,
                                    const std::map<std::string, std::string>& endpoints,
                                    const std::vector<core::NodeId>& unreached) {
  const Words show{"wg", "show", interface, "dump"};
  TRY(std::string dump, run_tool(show));
  if (change_addresses_in_place(interface, dump, plan)) {
    TRY(dump, run_tool(show));
  }
  const TunnelChange change = plan_tunnel_change(dump, plan, key, endpoints, unreached);
  for (const std::string& peer : change.removed) {
    TRY_VOID(run_tool({"wg", "set", interface, "peer", peer, "remove"}));
  }
  if (change.config.empty()) return {};
  TRY(const ProgramResult added, run_program({"wg", "addconf", interface, "/dev/stdin"},
                                             tool_options(kToolTimeout, change.config)));
  if (added.succeeded()) return {};
  const core::Error error = added.error();
  if (added.error_line.find("in use") == std::string::npos) return std::unexpected(error);
  return core::fail(
      error.code, error.context,
      fmt::format("free UDP port {} or change network.tunnel_port", plan.tunnel_port));
}

void TunnelProbe::open() {
  socket_ = File(::socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_ICMP));
}

void TunnelProbe::ping(const container::NetworkPlan& plan) {
  // Any ICMP packet from a router's tunnel address has passed through the tunnel, but only an echo
  // reply shows that both directions work.
  std::set<container::Ipv4> replied;
  std::array<unsigned char, 64> packet{};
  sockaddr_in from{};
  socklen_t length = sizeof from;
  while (::recvfrom(socket_.fd(), packet.data(), packet.size(), 0,
                    reinterpret_cast<sockaddr*>(&from), &length) > 0) {
    const std::size_t header = (packet[0] & 15U) * 4;
    if (packet[header] == ICMP_ECHOREPLY) replied.insert(ntohl(from.sin_addr.s_addr));
  }
  constexpr std::array<unsigned char, 8> kEchoRequest{ICMP_ECHO, 0, 0xf7,
                                                      0xff};  // With its checksum.
  std::map<core::NodeId, int> missed;
  for (const TunnelPeer& peer : plan.peers) {
    const container::Ipv4 address = container::tunnel_address(peer.node);
    missed[peer.node] =
        replied.contains(address) ? 0 : std::min(missed_[peer.node] + 1, kMaxMissedPings);
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_addr.s_addr = htonl(address);
    (void)::sendto(socket_.fd(), kEchoRequest.data(), kEchoRequest.size(), 0,
                   reinterpret_cast<sockaddr*>(&to), sizeof to);
  }
  missed_ = std::move(missed);
}

std::vector<core::NodeId> TunnelProbe::unreached() const {
  return peers_that_missed(kMaxMissedPings);
}

std::vector<core::NodeId> TunnelProbe::silent() const {
  constexpr int kMissedPingsOfSilentPeer = 3;
  return peers_that_missed(kMissedPingsOfSilentPeer);
}

std::vector<core::NodeId> TunnelProbe::peers_that_missed(int rounds) const {
  std::vector<core::NodeId> nodes;
  for (const auto& [node, missed] : missed_) {
    if (missed >= rounds) nodes.push_back(node);
  }
  return nodes;
}

}  // namespace adapters::network
