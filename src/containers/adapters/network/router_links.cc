#include "containers/adapters/network/router_links.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "base/core/json/json_reader.h"
#include "containers/adapters/network/router_namespace.h"

namespace adapters::network {
namespace {

using container::interface_name;
using container::ipv4_text;
using container::kTunnelInterface;
using container::kUplinkInRouter;
using container::kUplinkOnHost;
using container::NetworkPlan;

// Ordinary Ethernet frames and jumbo frames fit, so only the tunnel limits the packet size.
constexpr std::uint32_t kPortMtu = 9000;

/// A pair of veth interfaces between the host and the router.
struct Cable {
  std::string on_host;
  std::string in_router;
  container::Ipv4 router_address = 0;
  std::uint32_t prefix = 0;
};

/// Derived from the IP address, so that the containers' ARP caches stay valid after a repair.
std::string hardware_address(container::Ipv4 address) {
  return fmt::format("02:cd:{:02x}:{:02x}:{:02x}:{:02x}", address >> 24, address >> 16 & 255,
                     address >> 8 & 255, address & 255);
}

std::vector<Cable> cables_of(const NetworkPlan& plan) {
  std::vector<Cable> cables{
      {kUplinkOnHost, kUplinkInRouter, container::kUplinkRouter, container::kUplink.prefix}};
  for (const container::LocalNetwork& network : plan.networks) {
    cables.push_back({interface_name(container::kPortPrefix, network.subnet),
                      interface_name(container::kRouterPrefix, network.subnet),
                      router_address(network.subnet), container::kLocalPrefix});
  }
  return cables;
}

core::Result<Links> list_router_links() {
  TRY(const InNamespace inside, enter_router());
  return list_links();
}

std::string configure(const Links& links, const std::string& name, const std::string& address) {
  const auto link = links.find(name);
  std::string lines;
  if (link == links.end() || !link->second.addresses.contains(address)) {
    lines += fmt::format("address replace {} dev {}\n", address, name);
  }
  if (link == links.end() || !link->second.is_up) lines += fmt::format("link set {} up\n", name);
  return lines;
}

/// Creates the interface in the host's namespace, where its UDP socket then stays.
core::Result<void> create_tunnel(const Links& host, std::uint32_t mtu) {
  if (!host.contains(kTunnelInterface) &&
      !run_ip(fmt::format("link add {} type wireguard\n", kTunnelInterface))) {
    TRY_VOID(run_tool({"wireguard-go", kTunnelInterface}));
    // Its background process exits if the interface moves while that process starts. This request
    // blocks until the start is complete.
    TRY_VOID(run_tool({"wg", "show", kTunnelInterface, "listen-port"}));
  }
  return run_ip(fmt::format("link set {0} mtu {1}\nlink set {0} netns {2}\n", kTunnelInterface, mtu,
                            kRouterNamespace));
}

/// Adds missing cables to the router and removes the unused ones.
core::Result<void> sync_cables(const std::vector<Cable>& cables, const Links& host,
                               const Links& router) {
  std::set<std::string> keep;
  std::string additions;
  for (const Cable& cable : cables) {
    if (host.contains(cable.on_host) && router.contains(cable.in_router)) {
      keep.insert(cable.on_host);
      continue;
    }
    // With an explicit address at the host's end, udev does not replace that address later.
    additions += fmt::format(
        "link add {0} address {5} mtu {3} type veth peer name {1} address {4} mtu {3} netns {2}\n",
        cable.on_host, cable.in_router, kRouterNamespace, kPortMtu,
        hardware_address(cable.router_address),
        "fe" + hardware_address(cable.router_address).substr(2));
  }
  std::string removals;
  for (const auto& [name, link] : host) {
    const bool is_ours = name == kUplinkOnHost || name.starts_with(container::kPortPrefix);
    if (is_ours && !keep.contains(name)) removals += fmt::format("link delete {}\n", name);
  }
  return run_ip(removals + additions);
}

core::Result<void> configure_router_links(const NetworkPlan& plan,
                                          const std::vector<Cable>& cables) {
  TRY(const InNamespace inside, enter_router());
  TRY(Links links, list_links());
  std::string lines = configure(links, "lo", "127.0.0.1/8");
  for (const Cable& cable : cables) {
    const std::string commands =
        configure(links, cable.in_router,
                  fmt::format("{}/{}", ipv4_text(cable.router_address), cable.prefix));
    lines += commands;
    if (commands.empty() || cable.on_host == kUplinkOnHost) continue;
    TRY_VOID(set_sysctl("ipv4/conf/" + cable.in_router + "/proxy_arp", "1"));
    TRY_VOID(set_sysctl("ipv4/neigh/" + cable.in_router + "/proxy_delay", "0"));
  }
  const std::string address = fmt::format("{}/{}", ipv4_text(container::tunnel_address(plan.node)),
                                          container::kTunnelRange.prefix);
  const auto tunnel = links.find(kTunnelInterface);
  // The tunnel of a node that has rejoined under a new ID still has the old ID's address.
  if (tunnel != links.end() && tunnel->second.addresses != std::set{address}) {
    lines += fmt::format("address flush dev {}\n", kTunnelInterface);
    tunnel->second.addresses.clear();
  }
  lines += configure(links, kTunnelInterface, address);
  if (tunnel == links.end() || tunnel->second.mtu != plan.mtu) {
    lines += fmt::format("link set {} mtu {}\n", kTunnelInterface, plan.mtu);
  }
  return run_ip(lines);
}

/// The routes that sync_routes() added, as "DESTINATION dev INTERFACE".
core::Result<std::set<std::string>> list_own_routes() {
  TRY(const std::string text, run_tool({"ip", "-4", "route", "show", "proto", "static"}));
  std::set<std::string> routes;
  for (const std::string& line : split_words(text, "\n")) {
    const Words words = split_words(line);
    const auto device = std::find(words.begin(), words.end(), "dev");
    if (words.end() - device >= 2)
      routes.insert(fmt::format("{}", fmt::join(words.begin(), device + 2, " ")));
  }
  return routes;
}

}  // namespace

core::Result<Links> list_links() {
  TRY(const std::string text, run_tool({"ip", "-json", "address", "show"}));
  const auto listed = core::read_json<nlohmann::json>(text);
  if (!listed) {
    return core::fail(core::Errc::corrupt,
                      "cannot parse the output of ip: " + listed.error().context);
  }
  try {
    Links links;
    for (const nlohmann::json& one : *listed) {
      Link& link = links[one.at("ifname").get<std::string>()];
      for (const nlohmann::json& flag : one.at("flags")) link.is_up = link.is_up || flag == "UP";
      link.mtu = one.value("mtu", 0U);
      link.master = one.value("master", "");
      for (const nlohmann::json& address : one.value("addr_info", nlohmann::json::array())) {
        if (address.value("family", "") != "inet") continue;
        link.addresses.insert(
            fmt::format("{}/{}", address.value("local", ""), address.value("prefixlen", 0)));
      }
    }
    return links;
  } catch (const nlohmann::json::exception& error) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("cannot parse the output of ip: {}", error.what()));
  }
}

core::Result<void> ensure_router() {
  if (router_namespace_id() == 0) {
    (void)run_tool({"ip", "netns", "delete", kRouterNamespace});
    TRY_VOID(run_tool({"ip", "netns", "add", kRouterNamespace}));
  }
  TRY(const InNamespace inside, enter_router());
  TRY_VOID(set_sysctl("ipv4/ip_forward", "1"));
  for (const std::string group : {"all", "default"}) {
    // A packet is accepted only on the interface that leads back to its source.
    TRY_VOID(set_sysctl("ipv4/conf/" + group + "/rp_filter", "1"));
    TRY_VOID(set_sysctl("ipv4/conf/" + group + "/send_redirects", "0"));
    (void)set_sysctl("ipv6/conf/" + group + "/disable_ipv6", "1");  // The kernel may lack IPv6.
  }
  // Otherwise a segment outside the tracked window skips translation and resets its connection.
  TRY_VOID(set_sysctl("netfilter/nf_conntrack_tcp_be_liberal", "1"));
  return {};
}

core::Result<std::vector<container::Subnet>> sync_links(const NetworkPlan& plan) {
  TRY(Links host, list_links());
  TRY(const Links router, list_router_links());
  const std::vector<Cable> cables = cables_of(plan);
  TRY_VOID(sync_cables(cables, host, router));
  if (!router.contains(kTunnelInterface)) TRY_VOID(create_tunnel(host, plan.mtu));
  TRY_VOID(configure_router_links(plan, cables));
  for (const Cable& cable : cables) {
    if (!router.contains(cable.in_router)) host.erase(cable.on_host);  // It was just recreated.
  }
  TRY_VOID(run_ip(configure(
      host, kUplinkOnHost,
      fmt::format("{}/{}", ipv4_text(container::kUplinkHost), container::kUplink.prefix))));
  std::vector<container::Subnet> attached;
  for (const container::LocalNetwork& network : plan.networks) {
    std::string bridge = interface_name(container::kNamedBridgePrefix, network.subnet);
    if (!host.contains(bridge)) bridge = interface_name(container::kBridgePrefix, network.subnet);
    const std::string port = interface_name(container::kPortPrefix, network.subnet);
    if (!host.contains(bridge)) continue;
    const bool is_attached = host[port].master == bridge && host[port].is_up;
    // Docker may remove the bridge at any moment, which is no failure of this node.
    if (is_attached || run_ip(fmt::format("link set {} master {} up\n", port, bridge))) {
      attached.push_back(network.subnet);
    }
  }
  return attached;
}

core::Result<void> sync_routes(const NetworkPlan& plan) {
  std::set<std::string> wanted{
      fmt::format("default via {} dev {}", ipv4_text(container::kUplinkHost), kUplinkInRouter)};
  for (const container::Subnet& subnet : plan.subnets) {
    wanted.insert(fmt::format("{} dev {}", text_of(subnet), kTunnelInterface));
  }
  for (const container::LocalNetwork& network : plan.networks) {
    const std::string interface = interface_name(container::kRouterPrefix, network.subnet);
    for (const container::Ipv4 address : network.addresses) {
      wanted.insert(fmt::format("{} dev {}", ipv4_text(address), interface));
    }
  }
  TRY(const InNamespace inside, enter_router());
  TRY(const std::set<std::string> existing, list_own_routes());
  std::string lines;
  for (const std::string& route : existing) {
    if (!wanted.contains(route)) lines += fmt::format("route delete {}\n", route);
  }
  for (const std::string& route : wanted) {
    if (!existing.contains(route)) lines += fmt::format("route replace {} proto static\n", route);
  }
  return run_ip(lines);
}

core::Result<void> remove_router() {
  TRY(const Links host, list_links());
  TRY_VOID(sync_cables({}, host, {}));
  const std::string remove_tunnel = fmt::format("link delete {}\n", kTunnelInterface);
  if (host.contains(kTunnelInterface)) TRY_VOID(run_ip(remove_tunnel));
  if (router_namespace_id() == 0) return {};
  {
    TRY(const InNamespace inside, enter_router());
    TRY(const Links router, list_links());
    if (router.contains(kTunnelInterface)) TRY_VOID(run_ip(remove_tunnel));
  }
  TRY_VOID(run_tool({"ip", "netns", "delete", kRouterNamespace}));
  return {};
}

}  // namespace adapters::network
