#include "containers/model/network/rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/network/address_layout.h"

namespace container {
namespace {

using Items = std::vector<std::string>;

/// Builds the script that replaces the table.
class Ruleset {
 public:
  /// `kind` is "set" or "map".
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

  std::string script() const {
    return fmt::format("table {0}\ndelete table {0}\ntable {0} {{\n{1}}}\n", kRulesTable, body_);
  }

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
  Items ports;
  for (const IngressPort& port : plan.ingress) {
    if (port.backends.empty()) continue;
    const std::string chain = fmt::format("ingress_{}_{}", protocol_of(port), port.published);
    rules.add_chain(chain, {fmt::format("meta l4proto {} dnat to {} : {}", protocol_of(port),
                                        round_robin(port.backends), port.target)});
    ports.push_back(fmt::format("{} . {} : goto {}", protocol_of(port), port.published, chain));
  }
  rules.add_set("map", "ingress_ports", "inet_proto . inet_service : verdict", ports);
}

void add_translation(const NetworkPlan& plan, const std::map<std::string, std::uint16_t>& dns_ports,
                     Ruleset& rules) {
  Items clients;
  for (const NameView& view : plan.views) {
    const auto port = dns_ports.find(view.key);
    if (port == dns_ports.end()) continue;
    for (const Ipv4 client : view.clients) {
      clients.push_back(fmt::format("{} : {}", ipv4_text(client), port->second));
    }
  }
  rules.add_set("map", "dns_ports", "ipv4_addr : inet_service", clients);
  const auto dns = [](const char* protocol) {
    return fmt::format("{} dport 53 fib daddr type local dnat to {} : ip saddr map @dns_ports",
                       protocol, ipv4_text(kUplinkHost));
  };
  rules.add_chain(
      "prerouting",
      {"type nat hook prerouting priority -100; policy accept;",
       fmt::format("iifname \"{}\" meta l4proto . th dport vmap @ingress_ports", kUplinkInRouter),
       fmt::format("iifname != \"{}*\" accept", kRouterPrefix), dns("udp"), dns("tcp"),
       "ip daddr vmap @virtual_ips"});
  // The source is replaced wherever a reply would otherwise bypass this router.
  rules.add_chain(
      "postrouting",
      {"type nat hook postrouting priority 100; policy accept;",
       fmt::format("oifname != \"{}\" ct status dnat masquerade fully-random", kTunnelInterface),
       fmt::format("ct original ip daddr {} masquerade fully-random", ipv4_text(kUplinkRouter)),
       fmt::format("oifname \"{}*\" ip saddr {} masquerade fully-random", kRouterPrefix,
                   text_of(kTunnelRange))});
}

void add_isolation(const NetworkPlan& plan, Ruleset& rules) {
  std::vector<Ipv4> admitted;
  for (const TunnelPeer& peer : plan.peers) {
    if (!peer.is_fenced) admitted.push_back(tunnel_address(peer.node));
    admitted.insert(admitted.end(), peer.addresses.begin(), peer.addresses.end());
  }
  rules.add_set("set", "admitted", "ipv4_addr", address_items(admitted));
  rules.add_set("set", "routed", "ipv4_addr", address_items(routed_addresses(plan)));
  rules.add_chain("refuse", {"meta l4proto tcp reject with tcp reset", "reject"});
  Items sources;
  Items destinations;
  for (const LocalNetwork& network : plan.networks) {
    const std::string subnet = text_of(network.subnet);
    const std::string interface = interface_name(kRouterPrefix, network.subnet);
    const std::string from = interface_name("from_", network.subnet);
    const std::string to = interface_name("to_", network.subnet);
    rules.add_chain(from, {"ip saddr != @routed drop", fmt::format("ip saddr != {} drop", subnet),
                           fmt::format("ip daddr {} ct status dnat accept", ipv4_text(kUplinkHost)),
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
       fmt::format("iifname \"{}\" ct status dnat accept", kUplinkInRouter),
       with_set(fmt::format("iifname \"{}\" oifname vmap", kTunnelInterface), destinations)});
  rules.add_chain("input", {"type filter hook input priority 0; policy accept;",
                            "ip protocol icmp accept", "goto refuse"});
}

void add_host_guard(const NetworkPlan& plan, Ruleset& rules) {
  Items subnets;
  for (const Subnet& subnet : plan.subnets) {
    const std::string chain = interface_name("guard_", subnet);
    rules.add_chain(chain,
                    {fmt::format("iifname != \"{}\" drop", interface_name(kBridgePrefix, subnet))});
    subnets.push_back(fmt::format("{} : goto {}", text_of(subnet), chain));
  }
  // Runs before address translation, so it sees the destination that the sender chose.
  rules.add_chain(
      "guard",
      {"type filter hook prerouting priority -250; policy accept;", "iifname \"lo\" accept",
       fmt::format("ip daddr {} iifname != \"{}\" drop", text_of(kUplink), kUplinkOnHost),
       with_set("ip daddr vmap", subnets)});
}

}  // namespace

std::string router_rules(const NetworkPlan& plan,
                         const std::map<std::string, std::uint16_t>& dns_ports) {
  Ruleset rules;
  add_balancing(plan, rules);
  add_translation(plan, dns_ports, rules);
  add_isolation(plan, rules);
  return rules.script();
}

std::string host_rules(const NetworkPlan& plan, const std::vector<std::string>& blocked) {
  Ruleset rules;
  add_host_guard(plan, rules);
  Items ports;
  for (const IngressPort& port : plan.ingress) {
    if (std::ranges::count(blocked, text_of(port)) > 0) continue;
    ports.push_back(fmt::format("{} . {}", protocol_of(port), port.published));
  }
  rules.add_set("set", "ingress_ports", "inet_proto . inet_service", ports);
  const std::string to_router =
      fmt::format("meta l4proto . th dport @ingress_ports fib daddr type local dnat to {}",
                  ipv4_text(kUplinkRouter));
  // After Docker's chains, so that a port which Docker publishes on this host takes precedence.
  rules.add_chain("prerouting", {"type nat hook prerouting priority -90; policy accept;",
                                 fmt::format("iifname != \"{}\" {}", kUplinkOnHost, to_router)});
  rules.add_chain("output", {"type nat hook output priority -90; policy accept;", to_router});
  // The router has no route back to these sources through the host.
  Items sources{"127.0.0.0/8"};
  for (const Subnet& subnet : plan.subnets) sources.push_back(text_of(subnet));
  rules.add_chain("postrouting", {"type nat hook postrouting priority 90; policy accept;",
                                  with_set(fmt::format("oifname \"{}\" ip saddr", kUplinkOnHost),
                                           sources, "masquerade")});
  return rules.script();
}

std::string text_of(const IngressPort& port) {
  return fmt::format("{}/{}", port.published, protocol_of(port));
}

std::string hosts_file(const NameView& view) {
  std::string text;
  for (const NameRecord& record : view.records) {
    text += fmt::format("{} {}\n", ipv4_text(record.address), record.name);
  }
  return text;
}

std::string servers_file(const NameView& view, std::uint16_t next_port) {
  std::string text;
  if (!view.next.empty()) text = fmt::format("server={}#{}\n", ipv4_text(kUplinkHost), next_port);
  // The second line forwards subdomains again, so that a service named "app" does not hide ".app".
  for (const std::string& name : view.names) {
    text += fmt::format("server=/{0}/\nserver=/*.{0}/#\n", name);
  }
  return text;
}

}  // namespace container
