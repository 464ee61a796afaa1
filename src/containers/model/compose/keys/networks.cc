#include "containers/model/compose/keys/networks.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/service.h"

namespace container::compose {
namespace {

void read_driver(const Place& place, NetworkSpec&) {
  const std::string driver = read_text(place);
  if (driver == "overlay") {
    place.warn_for(AppliesTo::single_node_networks,
                   "without the cluster network, an overlay network is created as a bridge on one "
                   "node, so services that share it are placed on the same node");
  } else if (driver != "bridge") {
    place.refuse(
        fmt::format("network driver {} is not supported: use bridge or overlay", shown(driver)));
  }
}

void read_external_network(const Place& place, NetworkSpec& network) {
  network.is_external = place.kind() == Kind::map || read_truth(place);
  if (const auto name = place.find("name")) network.name = read_text(*name);
  if (network.is_external) {
    place.warn_for(
        AppliesTo::single_node_networks,
        "without the cluster network, an external network must exist on every node that may run "
        "this stack, or the service fails there with \"network not found\". Services of other "
        "stacks are reachable only on the same node, so constrain both stacks to one node");
  }
}

constexpr std::string_view kIpVersions =
    "the cluster network is IPv4 only, and a single-node network follows the node's Docker "
    "configuration";

constexpr Key<NetworkSpec> kNetworkKeys[] = {
    {"name", [](const Place& at, NetworkSpec& to) { to.name = read_text(at); }},
    {"driver", read_driver},
    {"driver_opts", [](const Place& at, NetworkSpec& to) { to.driver_options = read_labels(at); }},
    {"external", read_external_network},
    {"internal", [](const Place& at, NetworkSpec& to) { to.is_internal = read_truth(at); }},
    {"attachable", [](const Place& at, NetworkSpec&) { read_truth(at); }},
    {"labels", [](const Place& at, NetworkSpec& to) { to.labels = read_labels(at); }},
    {"ipam", nullptr, Severity::warning,
     "IP addresses are assigned automatically, on the cluster network from network.range"},
    {"enable_ipv4", nullptr, Severity::warning, kIpVersions},
    {"enable_ipv6", nullptr, Severity::warning, kIpVersions},
};

/// Whether the cluster network's DNS server accepts the name. A test compares this with
/// service_names().
bool is_dns_alias(std::string_view name) {
  constexpr std::size_t kMaxLength = 247;  // Leaves room for "tasks.".
  constexpr std::size_t kMaxPartLength = 63;
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
  if (name.ends_with('.')) name.remove_suffix(1);
  if (name.size() > kMaxLength || name.find_first_not_of(kAllowed) != name.npos) return false;
  for (std::size_t begin = 0; begin <= name.size();) {
    const std::size_t end = std::min(name.find('.', begin), name.size());
    if (end == begin || end - begin > kMaxPartLength) return false;
    begin = end + 1;
  }
  return true;
}

void read_aliases(const Place& place, NetworkUse& use) {
  use.aliases = read_words(place);
  for (const Place& item : place.items()) {
    if (item.kind() != Kind::text || is_dns_alias(item.node().text)) continue;
    item.warn_for(
        AppliesTo::cluster_network,
        fmt::format(
            "{} is not a valid DNS name, so it does not resolve on the cluster network: use at "
            "most 247 letters, digits, dashes, underscores and dots, with 1 to 63 between two dots",
            shown(item.node().text)));
  }
}

constexpr std::string_view kNoAddresses =
    "IP addresses are assigned automatically, so connect by service name instead";

constexpr Key<NetworkUse> kNetworkUseKeys[] = {
    {"aliases", read_aliases},
    {"ipv4_address", nullptr, Severity::error, kNoAddresses},
    {"ipv6_address", nullptr, Severity::error, kNoAddresses},
    {"link_local_ips", nullptr, Severity::error, kNoAddresses},
    {"mac_address", nullptr, Severity::error, ""},
    {"interface_name", nullptr, Severity::error, ""},
    {"driver_opts", nullptr, Severity::error, ""},
    {"priority", nullptr, Severity::warning, ""},
    {"gw_priority", nullptr, Severity::warning, ""},
};

void add_network_use(const Place& place, NetworkUse use, ServiceDraft& service) {
  if (use.network != "default" && !place.reading().stack.networks.contains(use.network)) {
    place.refuse(fmt::format("network {} is not defined under the top-level `networks` key",
                             shown(use.network)));
  }
  service.spec.networks.push_back(std::move(use));
}

}  // namespace

void read_networks(const Place& place) {
  if (!check_map(place)) return;
  for (const Place& item : place.items()) {
    NetworkSpec network;
    if (item.kind() != Kind::null) read_map(item, kNetworkKeys, network);
    if (network.is_external && network.name.empty()) network.name = item.key();
    place.reading().stack.networks[item.key()] = std::move(network);
  }
}

void read_network_uses(const Place& place, ServiceDraft& service) {
  if (place.kind() != Kind::map && place.kind() != Kind::list) place.refuse("must be a list");
  for (const Place& item : place.items()) {
    NetworkUse use;
    if (place.kind() == Kind::list) {
      use.network = read_text(item);
    } else {
      use.network = item.key();
      if (item.kind() != Kind::null) read_map(item, kNetworkUseKeys, use);
    }
    add_network_use(item, std::move(use), service);
  }
}

void read_network_mode(const Place& place, ServiceDraft& service) {
  std::string mode = read_text(place);
  if (mode == "default") mode = "bridge";  // Docker's other name for it.
  if (mode.starts_with("container:")) {
    const Texts& services = place.reading().container_services;
    const auto owner = services.find(mode.substr(mode.find(':') + 1));
    if (owner != services.end()) mode = "service:" + owner->second;
  }
  if (mode.starts_with("service:")) {
    service.links.emplace(mode.substr(mode.find(':') + 1), place);  // An implied dependency.
  } else if (mode != "host" && mode != "bridge" && mode != "none") {
    place.refuse(fmt::format(
        "network mode {} is not supported: use host, bridge, none, service:NAME or `networks`",
        shown(mode)));
  }
  service.spec.network_mode = std::move(mode);
}

}  // namespace container::compose
