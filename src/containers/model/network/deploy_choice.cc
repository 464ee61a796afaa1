#include "containers/model/network/deploy_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "containers/model/network/address_layout.h"
#include "containers/model/network/allocation.h"
#include "containers/model/network/host_routes.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/placement/homes.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// Driver options that only a bridge on one node can honor.
constexpr const char* kSingleNodeOptions[] = {"com.docker.network.bridge.name",
                                              "com.docker.network.bridge.inhibit_ipv4"};
constexpr const char* kIccOption = "com.docker.network.bridge.enable_icc";

bool uses_cluster_network(const StackSpec& spec) {
  return std::ranges::any_of(
      spec.services, [&](const auto& one) { return is_on_cluster_network(spec, one.second); });
}

std::string find_single_node_option(const StackSpec& spec) {
  for (const auto& [key, network] : spec.networks) {
    for (const auto& [option, value] : network.driver_options) {
      const bool isolates = option == kIccOption && value != "true" && value != "1";
      if (!isolates && std::ranges::count(kSingleNodeOptions, option) == 0) continue;
      return fmt::format("network {} sets the driver option {}; remove the option", key, option);
    }
  }
  return "";
}

/// Why a node that the service cannot do without is unable to run it on the cluster network; empty:
/// there is no such node. A stack that already uses the network is not moved off it merely because
/// a node has not reported yet.
std::string find_unfit_node(const State& state, const ServiceKey& key, const ServiceSpec& service,
                            const std::set<core::NodeId>& homes, bool is_on_already) {
  std::string reason;
  bool has_fit_node = false;
  for (const auto& [id, node] : state.nodes) {
    const auto lacks_drive = [&drives = node.facts.drives](const Mount& mount) {
      return mount.kind == MountKind::drive && !drives.contains(mount.source);
    };
    const bool is_candidate = node.epoch != core::Epoch{} &&
                              satisfies(id, node, service.constraints) &&
                              std::ranges::none_of(service.mounts, lacks_drive);
    if (!is_candidate) continue;
    const NodeNetwork& facts = node.facts.network;
    const bool is_needed = service.is_global || homes.contains(id);
    const bool is_unknown = facts.missing.empty() && facts.public_key.empty();
    if (facts.missing.empty() && (!is_unknown || is_on_already || node.facts.has_engine)) {
      has_fit_node = true;
      continue;
    }
    if (is_unknown && is_needed) continue;
    reason = fmt::format("service {} may have to run on node {}, where {}", key.service, node.name,
                         is_unknown ? "Docker is not responding" : facts.missing);
    if (is_needed) return reason;
  }
  return has_fit_node ? "" : reason;
}

/// Why the stack, whose networks are already marked, cannot use the cluster network; empty: it can.
std::string find_obstacle_to_network(const State& state, const std::string& stack,
                                     const StackSpec& spec) {
  if (std::string option = find_single_node_option(spec); !option.empty()) return option;
  const auto before = state.stacks.find(stack);
  const bool is_on_already =
      before != state.stacks.end() && uses_cluster_network(before->second.spec);
  std::map<InstanceKey, core::NodeId> homes = inherited_homes(state, stack, spec);
  homes.insert(state.homes.lower_bound({stack, "", 0}),
               state.homes.lower_bound({stack + '\0', "", 0}));
  for (const auto& [name, service] : spec.services) {
    if (!is_on_cluster_network(spec, service)) continue;
    std::set<core::NodeId> pinned;
    for (const auto& [instance, node] : homes) {
      if (instance.service == name && is_tied(service)) pinned.insert(node);
    }
    for (const VolumeUse& use : volumes_of(state.volumes, spec, {stack, name, 1})) {
      for (const VolumeKey& copy : copies_for(state, {stack, name, 1}, service, use.name)) {
        if (!copy.node.empty()) pinned.insert(member_named(state, copy.node));
      }
    }
    std::string reason = find_unfit_node(state, {stack, name}, service, pinned, is_on_already);
    if (!reason.empty()) return reason;
  }
  // For a stack that is on the network, the deploy reports a shortage as an error and changes
  // nothing.
  if (is_on_already) return "";
  StackSpec trial = spec;
  for (auto& [name, service] : trial.services) service.ports.clear();
  const auto allocated = networks_after_deploy(state, stack, trial);
  return allocated ? "" : allocated.error().context;
}

void mark_networks(const State& state, const std::string& stack, StackSpec& spec) {
  for (auto& [key, network] : spec.networks) {
    network.is_cluster =
        !network.is_external || state.network.networks.contains(network_name(spec, stack, key));
  }
}

void keep_on_single_nodes(StackSpec& spec) {
  for (auto& [key, network] : spec.networks) network.is_cluster = false;
  for (auto& [name, service] : spec.services) {
    service.is_dns_round_robin = false;
    for (PublishedPort& port : service.ports) port.mode = PortMode::unspecified;
  }
}

bool has_label_value(const StackSpec& spec, const std::string& value) {
  return std::ranges::any_of(spec.services, [&value](const auto& service) {
    return std::ranges::any_of(service.second.labels,
                               [&value](const auto& label) { return label.second == value; });
  });
}

/// Warns if a network does not get its compose name in Docker, and while a label has that name.
void warn_of_docker_names(const State& state, const std::string& stack, const StackSpec& spec,
                          Words& warnings) {
  if (!spec.behavior().has_compose_network_names) return;
  const auto after = networks_after_deploy(state, stack, spec);
  if (!after) return;
  for (const auto& [key, network] : spec.networks) {
    const std::string name = network_name(spec, stack, key);
    const auto row = after->networks.find(name);
    if (!network.is_cluster || row == after->networks.end() || row->second.has_compose_name)
      continue;
    if (state.network.networks.contains(name) && !has_label_value(spec, name)) continue;
    warnings.push_back(fmt::format(
        "warning: Docker knows network {0} as {1}, so labels such as traefik.docker.network and "
        "`docker run --network` need that name. To get the name {0}, remove all stacks on the "
        "network, and deploy the stack that creates it first",
        name, docker_network_name(name, row->second)));
  }
}

/// Whether the deploy takes a new subnet.
bool creates_network(const State& state, const std::string& stack, const StackSpec& spec) {
  return std::ranges::any_of(spec.services, [&](const auto& service) {
    return std::ranges::any_of(
        cluster_networks_of(spec, stack, service.second),
        [&](const std::string& name) { return !state.network.networks.contains(name); });
  });
}

/// Docker's names of the networks that the stack's services use, with NetworkSpec::is_cluster.
std::map<std::string, bool> used_networks(const std::string& stack, const StackSpec& spec) {
  std::map<std::string, bool> used;
  for (const auto& [name, service] : spec.services) {
    for (const NetworkUse& use : service.networks) {
      used.emplace(network_name(spec, stack, use.network), is_cluster_network(spec, use));
    }
  }
  return used;
}

/// A cluster network and a single-node network of the same name are not connected.
void warn_of_split_networks(const State& state, const std::string& stack, const StackSpec& spec,
                            Words& warnings) {
  if (!is_network_in_use(state)) return;
  std::map<std::string, bool> own = used_networks(stack, spec);
  for (const auto& [other, row] : state.stacks) {
    if (other == stack) continue;
    for (const auto& [network, is_cluster] : used_networks(other, row.spec)) {
      const auto found = own.find(network);
      if (found == own.end() || found->second == is_cluster) continue;
      warnings.push_back(fmt::format(
          "warning: stacks {} and {} cannot reach each other on network {}, because only {} uses "
          "it as a cluster network; deploy all stacks on that network again",
          stack, other, network, is_cluster ? other : stack));
      own.erase(found);  // One warning for each network.
    }
  }
}

struct PortUser {
  std::string service;  // STACK.SERVICE
  bool is_ingress = false;
  bool is_stopped = false;
};
using PortUsers = std::multimap<std::string, PortUser>;

/// `deployed` is null for the stack that is being deployed, whose port modes are not chosen yet.
void add_port_users(const std::string& stack, const StackSpec& spec, const StackRow* deployed,
                    PortUsers& users) {
  for (const auto& [name, service] : spec.services) {
    for (const PublishedPort& port : service.ports) {
      if (port.host_port == 0) continue;
      users.emplace(host_port_text(port),
                    PortUser{.service = fmt::format("{}.{}", stack, name),
                             .is_ingress = deployed != nullptr && port.mode == PortMode::ingress,
                             .is_stopped = deployed != nullptr && is_stopped(*deployed, name)});
    }
  }
}

bool has_ingress_port(const ServiceSpec* service, const PublishedPort& port) {
  return service != nullptr && std::ranges::any_of(service->ports, [&](const PublishedPort& one) {
           return one.mode == PortMode::ingress && host_port_text(one) == host_port_text(port);
         });
}

class PortModes {
 public:
  PortModes(const State& state, const std::string& stack, const StackSpec& spec)
      : state_(state), stack_(stack), spec_(spec) {
    for (const auto& [other, row] : state.stacks) {
      if (other != stack) add_port_users(other, row.spec, &row, others_);
    }
    add_port_users(stack, spec, nullptr, own_);
  }

  /// Whether the port is published on every node. Adds a warning if the user may expect otherwise.
  bool is_ingress(const std::string& name, const PublishedPort& port, bool is_on, Words& warnings) {
    const std::string text = host_port_text(port);
    const Ipv4 floating = state_.network.settings.floating_ip;
    if (floating != 0 && parse_ipv4(port.host_ip) == floating) {
      warn(warnings,
           fmt::format("warning: port {} of service {} is bound to the floating IP, which "
                       "the service's node may not have; remove the address, so that "
                       "the port is open on all nodes",
                       text, name));
    }
    const bool is_wanted = is_on && wants_ingress(spec_.services.at(name), port);
    const std::string obstacle = is_wanted ? find_port_obstacle(name, port) : "";
    if (is_wanted && obstacle.empty()) return true;
    if (is_wanted && (port.mode == PortMode::ingress || can_be_ingress(name, port))) {
      warn(warnings,
           fmt::format("warning: port {} of service {} is published only on the nodes that "
                       "run an instance, because {}",
                       port.host_port == 0 ? std::to_string(port.container_port) : text, name,
                       obstacle));
    }
    const auto other = others_.find(text);
    if (other == others_.end() || !other->second.is_ingress) return false;
    const std::string& holder = other->second.service;
    if (other->second.is_stopped) {
      warn(warnings, fmt::format("warning: the stopped service {} still publishes port {}; to open "
                                 "the port for service {} on all nodes, remove the stopped "
                                 "service and deploy this stack again",
                                 holder, text, name));
    } else if (state_.nodes.size() == 1) {
      warn(warnings, fmt::format("warning: service {} cannot start while service {} runs, because "
                                 "both publish port {}; publish another port",
                                 name, holder, text));
    } else {
      warn(warnings,
           fmt::format("warning: on the nodes that run service {}, port {} will no longer "
                       "reach service {}; publish another port to avoid that",
                       name, text, holder));
    }
    return false;
  }

 private:
  static void warn(Words& warnings, std::string text) {
    constexpr std::size_t kMaxWarnings = 20;  // A port range would repeat them for every port.
    if (warnings.size() < kMaxWarnings) warnings.push_back(std::move(text));
  }

  /// Docker publishes no port of a container that has only internal networks, so such a port needs
  /// an explicit mode.
  bool wants_ingress(const ServiceSpec& service, const PublishedPort& port) const {
    if (port.mode != PortMode::unspecified) return port.mode == PortMode::ingress;
    const auto is_open = [this](const NetworkUse& use) {
      const auto row = state_.network.networks.find(network_name(spec_, stack_, use.network));
      const bool is_shared_internal = row != state_.network.networks.end() &&
                                      row->second.is_internal &&
                                      spec_.networks.at(use.network).is_external;
      return !spec_.networks.at(use.network).is_internal && !is_shared_internal;
    };
    return state_.network.settings.is_ingress_default &&
           std::ranges::any_of(service.networks, is_open);
  }

  bool can_be_ingress(const std::string& name, const PublishedPort& port) const {
    return find_unsuitable(name, port).empty();
  }

  std::string find_unsuitable(const std::string& name, const PublishedPort& port) const {
    if (!is_on_cluster_network(spec_, spec_.services.at(name))) {
      return "the service is not on a cluster network";
    }
    if (!port.host_ip.empty() && port.host_ip != "0.0.0.0") return "it is bound to a host address";
    if (port.host_port == 0) return "it has no fixed published port";
    if (port.protocol == "sctp") return "ingress supports only TCP and UDP";
    return "";
  }

  std::string find_port_obstacle(const std::string& name, const PublishedPort& port) const {
    if (std::string reason = find_unsuitable(name, port); !reason.empty()) return reason;
    const std::string text = host_port_text(port);
    if (own_.count(text) > 1) return "the stack publishes that port more than once";
    const auto other = others_.find(text);
    // A service keeps an ingress port when another stack later takes the port on some nodes.
    if (other == others_.end() || has_ingress_port(find_spec(state_, {stack_, name, 1}), port))
      return "";
    return fmt::format("service {} publishes the same port", other->second.service);
  }

  const State& state_;
  const std::string& stack_;
  const StackSpec spec_;
  PortUsers others_;
  PortUsers own_;
};

}  // namespace

void avoid_cluster_names(const State& state, const std::string& stack, StackSpec& spec) {
  if (!state.cluster.supports(feature::kComposeParity)) return;
  for (auto& [key, network] : spec.networks) {
    if (network.is_cluster) continue;
    const std::string name = network_name(spec, stack, key);
    const std::string other = name + ".single-node";
    const auto row = state.network.networks.find(name);
    const bool is_taken =
        !network.is_external && row != state.network.networks.end() && row->second.has_compose_name;
    if (is_taken || has_single_node_network(state, other)) network.name = other;
  }
}

NetworkChoice choose_network(const State& state, const std::string& stack, StackSpec& spec) {
  NetworkChoice choice;
  if (state.network.settings.is_enabled) {
    mark_networks(state, stack, spec);
    choice.is_on_cluster_network = uses_cluster_network(spec);
  }
  const std::string obstacle =
      choice.is_on_cluster_network ? find_obstacle_to_network(state, stack, spec) : "";
  if (!obstacle.empty()) {
    choice.is_on_cluster_network = false;
    choice.warnings.push_back(fmt::format(
        "warning: stack {} does not use the cluster network, so its networks and ports are limited "
        "to one node: {}",
        stack, obstacle));
  }
  PortModes modes(state, stack, spec);
  for (auto& [name, service] : spec.services) {
    for (PublishedPort& port : service.ports) {
      const bool is_ingress =
          modes.is_ingress(name, port, choice.is_on_cluster_network, choice.warnings);
      port.mode = is_ingress ? PortMode::ingress : PortMode::unspecified;
    }
  }
  if (!choice.is_on_cluster_network) keep_on_single_nodes(spec);
  warn_of_split_networks(state, stack, spec, choice.warnings);
  avoid_cluster_names(state, stack, spec);
  if (!choice.is_on_cluster_network) return choice;
  warn_of_docker_names(state, stack, spec, choice.warnings);
  if (const std::string shadowed = find_overridden_route(state);
      !shadowed.empty() && creates_network(state, stack, spec)) {
    choice.warnings.push_back("warning: " + shadowed);
  }
  for (const auto& [key, network] : spec.networks) {
    if (network.is_cluster) continue;
    choice.warnings.push_back(
        fmt::format("warning: the external network {0} is not a cluster network, so Docker must "
                    "have it on each "
                    "node that runs its services. To make it span the nodes, run `clouduler "
                    "network create {0}` "
                    "and deploy again",
                    network_name(spec, stack, key)));
  }
  return choice;
}

}  // namespace container
