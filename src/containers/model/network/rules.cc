#include "containers/model/network/rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/https/proxy_stack.h"
#include "containers/model/network/address_layout.h"
#include "containers/model/network/dns/dns_message.h"

namespace container {
namespace {

using Items = std::vector<std::string>;

/// Builds the definition of the table.
class Ruleset {
 public:
  /// `kind` is "set" or "map". `type` may be followed by flags.
  void add_set(const char* kind, const std::string& name, const char* type, const Items& elements) {
    body_ += fmt::format("  {} {} {{\n    type {}\n", kind, name, type);
    if (!elements.empty())
      body_ += fmt::format("    elements = {{ {} }}\n", fmt::join(elements, ", "));
    body_ += "  }\n";
  }

  void add_chain(const std::string& name, const Items& rules) {
    body_ += fmt::format("  chain {} {{\n", name);
    for (const std::string& rule : rules) {
      if (!rule.empty()) body_ += fmt::format("    {}\n", rule);
    }
    body_ += "  }\n";
  }

  std::string script() const { return fmt::format("table {} {{\n{}}}\n", kRulesTable, body_); }

 private:
  std::string body_;
};

/// A rule with an anonymous set or map. nft refuses an empty one, and the rule would match nothing.
std::string with_set(const std::string& before, const Items& elements,
                     const std::string& after = "") {
  if (elements.empty()) return "";
  return fmt::format("{} {{ {} }}{}{}", before, fmt::join(elements, ", "), after.empty() ? "" : " ",
                     after);
}

Items address_items(const std::vector<Ipv4>& addresses) {
  Items items;
  for (const Ipv4 address : addresses) items.push_back(ipv4_text(address));
  return items;
}

/// The destination of a dnat statement that takes the backends in turn.
std::string round_robin(const std::vector<Ipv4>& backends) {
  if (backends.size() == 1) return ipv4_text(backends.front());
  Items items;
  for (const Ipv4 address : backends) {
    items.push_back(fmt::format("{} : {}", items.size(), ipv4_text(address)));
  }
  return with_set(fmt::format("numgen inc mod {} map", backends.size()), items);
}

const char* protocol_of(const IngressPort& port) {
  return port.is_udp ? "udp" : "tcp";
}

void add_balancing(const NetworkPlan& plan, Ruleset& rules) {
  Items virtual_ips;
  for (const VirtualIp& one : plan.virtual_ips) {
    if (one.backends.empty()) continue;
    const std::string chain = fmt::format("service_{:08x}", one.address);
    rules.add_chain(chain, {"dnat to " + round_robin(one.backends)});
    virtual_ips.push_back(fmt::format("{} : goto {}", ipv4_text(one.address), chain));
  }
  rules.add_set("map", "virtual_ips", "ipv4_addr : verdict", virtual_ips);
  rules.add_chain("prerouting",
                  {"type nat hook prerouting priority -100; policy accept;",
                   fmt::format("iifname \"{}*\" ip daddr vmap @virtual_ips", kRouterPrefix)});
}

/// The source is replaced wherever a reply would otherwise bypass this router.
void add_source_translation(const NetworkPlan& plan, Ruleset& rules) {
  Items shown;
  for (const auto& [address, virtual_ip] : plan.shown_addresses) {
    shown.push_back(fmt::format("{} : {}", ipv4_text(address), ipv4_text(virtual_ip)));
  }
  rules.add_set("map", "shown_addresses", "ipv4_addr : ipv4_addr", shown);
  const std::string to_local = fmt::format("oifname \"{}*\"", kRouterPrefix);
  rules.add_chain(
      "postrouting",
      {"type nat hook postrouting priority 100; policy accept;",
       to_local + " ct status dnat snat to ip saddr map @shown_addresses fully-random",
       to_local + " ct status dnat masquerade fully-random",
       fmt::format("ip saddr {} masquerade fully-random", ipv4_text(kUplinkHost)),
       fmt::format("{} ip saddr {} masquerade fully-random", to_local, text_of(kTunnelRange))});
}

void add_refusal(Ruleset& rules) {
  rules.add_chain("refuse", {"meta l4proto tcp reject with tcp reset", "reject"});
}

void add_isolation(const NetworkPlan& plan, Ruleset& rules) {
  std::vector<Ipv4> admitted;
  for (const TunnelPeer& peer : plan.peers) {
    if (!peer.is_fenced) admitted.push_back(tunnel_address(peer.node));
    admitted.insert(admitted.end(), peer.addresses.begin(), peer.addresses.end());
  }
  rules.add_set("set", "admitted", "ipv4_addr", address_items(admitted));
  rules.add_set("set", "routed", "ipv4_addr", address_items(routed_addresses(plan)));
  add_refusal(rules);
  Items sources;
  Items destinations;
  for (const LocalNetwork& network : plan.networks) {
    const std::string subnet = text_of(network.subnet);
    const std::string interface = interface_name(kRouterPrefix, network.subnet);
    const std::string from = interface_name("from_", network.subnet);
    const std::string to = interface_name("to_", network.subnet);
    rules.add_chain(from, {"ip saddr != @routed drop", fmt::format("ip saddr != {} drop", subnet),
                           fmt::format("ip daddr != {} drop", subnet), "ip daddr @routed accept",
                           "goto refuse"});
    rules.add_chain(to, {fmt::format("ip saddr {} accept", subnet),
                         fmt::format("ip saddr {} accept", text_of(kTunnelRange))});
    sources.push_back(fmt::format("\"{}\" : goto {}", interface, from));
    destinations.push_back(fmt::format("\"{}\" : goto {}", interface, to));
  }
  rules.add_chain(
      "forward",
      {"type filter hook forward priority 0; policy drop;",
       fmt::format("iifname \"{}\" ip saddr != @admitted drop", kTunnelInterface),
       "tcp flags syn tcp option maxseg size set rt mtu", "ct direction reply accept",
       "ct state related accept", with_set("iifname vmap", sources),
       fmt::format("iifname \"{}\" ip daddr @routed accept", kUplinkInRouter),
       fmt::format("iifname \"{}\" goto refuse", kUplinkInRouter),
       with_set(fmt::format("iifname \"{}\" oifname vmap", kTunnelInterface), destinations)});
  rules.add_chain("input",
                  {"type filter hook input priority 0; policy accept;", "ip protocol icmp accept",
                   "ct direction reply accept",
                   // An earlier release's host rules lead here until they are replaced. The client
                   // then repeats its SYN.
                   fmt::format("iifname \"{}\" drop", kUplinkInRouter),
                   fmt::format("iifname \"{}*\" meta l4proto {{ tcp, udp }} th dport {} accept",
                               kRouterPrefix, kDnsPort),
                   "goto refuse"});
}

void add_host_guard(const std::vector<Subnet>& subnets, Ruleset& rules) {
  Items guarded;
  for (const Subnet& subnet : subnets) {
    const std::string chain = interface_name("guard_", subnet);
    rules.add_chain(chain, {fmt::format(R"(iifname != "{}" iifname != "{}" drop)",
                                        interface_name(kBridgePrefix, subnet),
                                        interface_name(kNamedBridgePrefix, subnet))});
    guarded.push_back(fmt::format("{} : goto {}", text_of(subnet), chain));
  }
  // Runs before address translation, so it sees the destination that the sender chose.
  rules.add_chain(
      "guard",
      {"type filter hook prerouting priority -250; policy accept;", "iifname \"lo\" accept",
       fmt::format("ip daddr {} iifname != \"{}\" drop", text_of(kUplink), kUplinkOnHost),
       with_set("ip daddr vmap", guarded)});
}

std::string set_mark(const char* kind, std::uint32_t bit) {
  return fmt::format("{0} mark set {0} mark | {1:#x}", kind, bit);
}

std::string has_flow_mark(std::uint32_t bit) {
  return fmt::format("ct mark & {:#x} != 0", bit);
}

/// Translates the destination as Docker does, so that a firewall sees a container's address and
/// port. Each backend gets the same share of the connections.
Items port_rules(const IngressPort& port) {
  const auto to = [&port](const std::vector<Ipv4>& backends) {
    return fmt::format("meta l4proto {} dnat to {} : {}", protocol_of(port), round_robin(backends),
                       port.target);
  };
  std::vector<Ipv4> others = port.backends;
  std::erase_if(others, [&port](Ipv4 one) { return std::ranges::count(port.direct, one) > 0; });
  const std::string from_outside = "ip saddr != @inner_sources ";
  const bool is_mixed = !port.direct.empty() && !others.empty();
  const std::string share =
      is_mixed ? fmt::format("numgen inc mod {} < {} ", port.backends.size(), port.direct.size())
               : "";
  return {set_mark("ct", kIngressFlowMark),
          port.direct.empty() ? "" : from_outside + share + to(port.direct),
          set_mark("ct", kRoutedFlowMark) + " " + set_mark("meta", kToRouterMark),
          is_mixed ? from_outside + to(others) : "", to(port.backends)};
}

void add_ingress_ports(const std::vector<IngressPort>& ports, Items internal_bridges,
                       Ruleset& rules) {
  Items open;
  Items closed;
  for (const IngressPort& port : ports) {
    const std::string key = fmt::format("{} . {}", protocol_of(port), port.published);
    if (port.backends.empty()) {
      closed.push_back(key);
      continue;
    }
    const std::string chain = fmt::format("ingress_{}_{}", protocol_of(port), port.published);
    rules.add_chain(chain, port_rules(port));
    open.push_back(fmt::format("{} : goto {}", key, chain));
  }
  rules.add_set("map", "open_ports", "inet_proto . inet_service : verdict", open);
  rules.add_set("set", "closed_ports", "inet_proto . inet_service", closed);
  for (std::string& bridge : internal_bridges) bridge = fmt::format("\"{}\"", bridge);
  rules.add_set("set", "internal_bridges", "ifname", internal_bridges);
  const std::string balance = "fib daddr type local meta l4proto . th dport vmap @open_ports";
  // After Docker's chains, so that a port which Docker publishes on this host takes precedence.
  rules.add_chain("prerouting", {"type nat hook prerouting priority -90; policy accept;",
                                 fmt::format("iifname != \"{}\" iifname != @internal_bridges {}",
                                             kUplinkOnHost, balance)});
  rules.add_chain("output", {"type nat hook output priority -90; policy accept;", balance});
  // Otherwise the socket that holds the port would accept the connection.
  add_refusal(rules);
  rules.add_chain("input", {"type filter hook input priority 0; policy accept;",
                            "meta l4proto . th dport @closed_ports ct state new goto refuse"});
}

/// A routing rule sends marked packets to the router. The first packet gets its mark in
/// port_rules().
void add_path_to_router(const std::vector<Subnet>& subnets, Ruleset& rules) {
  // Replies to these clients would not return through the host if they went directly to a backend.
  Items sources{"127.0.0.0/8"};
  for (const Subnet& subnet : subnets) sources.push_back(text_of(subnet));
  rules.add_set("set", "inner_sources", "ipv4_addr; flags interval; auto-merge", sources);
  const std::string is_routed = has_flow_mark(kRoutedFlowMark);
  for (const std::string hook : {"prerouting", "output"}) {
    rules.add_chain("mark_" + hook,
                    {fmt::format("type filter hook {} priority -140; policy accept;", hook),
                     is_routed + " ct direction original " + set_mark("meta", kToRouterMark),
                     is_routed + " ct direction reply " + set_mark("meta", kFromRouterMark)});
  }
  rules.add_chain("postrouting", {"type nat hook postrouting priority 90; policy accept;",
                                  is_routed + " masquerade fully-random"});
}

/// Sends the proxy's connections to backends through the router, as those of an ingress port, and
/// keeps the proxy from the host's loopback addresses and from Docker's other networks.
void add_proxy_path(Ruleset& rules) {
  const std::string from_proxy = fmt::format("meta skgid {} ct state new ", kProxyGroup);
  const std::string to_cluster = "ip daddr @inner_sources ip daddr != 127.0.0.0/8";
  rules.add_chain(
      "proxy_route",
      {"type route hook output priority -150; policy accept;",
       from_proxy + to_cluster + " " + set_mark("ct", kIngressFlowMark | kRoutedFlowMark),
       fmt::format("{} ct direction original {} {}", has_flow_mark(kRoutedFlowMark), to_cluster,
                   set_mark("meta", kToRouterMark))});
  const std::string to_loopback = from_proxy + "ip daddr 127.0.0.0/8 ";
  rules.add_chain(
      "proxy_limits",
      {"type filter hook output priority 0; policy accept;",
       has_flow_mark(kIngressFlowMark) + " accept",
       fmt::format("oifname \"{}\" ip daddr != {} ct state new goto refuse", kUplinkOnHost,
                   text_of(kUplink)),
       fmt::format("{}th dport {{ {}, {} }} accept", to_loopback, kDnsPort, kChallengePort),
       to_loopback + "goto refuse", from_proxy + "oifname \"docker0\" goto refuse",
       from_proxy + "oifname \"br-*\" goto refuse"});
}

}  // namespace

std::string router_rules(const NetworkPlan& plan) {
  Ruleset rules;
  add_balancing(plan, rules);
  add_source_translation(plan, rules);
  add_isolation(plan, rules);
  return rules.script();
}

std::string host_rules(const std::vector<Subnet>& subnets, const std::vector<IngressPort>& ports,
                       const std::vector<std::string>& internal_bridges, bool has_proxy) {
  Ruleset rules;
  add_host_guard(subnets, rules);
  add_path_to_router(subnets, rules);
  add_ingress_ports(ports, internal_bridges, rules);
  if (has_proxy) add_proxy_path(rules);
  return rules.script();
}

}  // namespace container
