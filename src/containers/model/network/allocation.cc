#include "containers/model/network/allocation.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <optional>
#include <set>

#include "base/core/check.h"
#include "containers/model/network/address_layout.h"
#include "containers/model/network/host_routes.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/names.h"

namespace container {
namespace {

using Leases = std::map<Ipv4, Run>;

template <class... Args>
std::unexpected<core::Error> cannot_allocate(fmt::format_string<Args...> text, Args&&... args) {
  return core::fail(core::Errc::invalid, fmt::format(text, std::forward<Args>(args)...));
}

/// All but the local block and the broadcast address.
std::uint64_t capacity_of(const Subnet& subnet) {
  return subnet.size() - kLocalAddresses - 1;
}

std::uint64_t leases_in(const Leases& leases, const Subnet& subnet) {
  return static_cast<std::uint64_t>(
      std::distance(leases.lower_bound(subnet.first), leases.upper_bound(subnet.last())));
}

bool has_leases_in(const Leases& leases, const Subnet& subnet) {
  const auto lowest = leases.lower_bound(subnet.first);
  return lowest != leases.end() && subnet.contains(lowest->first);
}

/// Counting a network's leases takes linear time, which is too slow for every placement in a large
/// network. The number of all leases usually settles the question.
bool is_full(const State& state, const NetworkRow& network) {
  return state.leases.size() + network.virtual_ips.size() >= capacity_of(network.subnet) &&
         free_addresses(state, network) == 0;
}

std::optional<Ipv4> take_address(NetworkRow& network, const Leases& leases) {
  std::set<Ipv4> virtual_ips;
  for (const auto& [service, address] : network.virtual_ips) virtual_ips.insert(address);
  const Ipv4 lowest = network.subnet.first + kLocalAddresses;
  Ipv4 address = network.last_assigned;
  for (std::uint64_t tried = 0; tried < capacity_of(network.subnet); ++tried) {
    address += 1;
    if (address < lowest || address >= network.subnet.last()) address = lowest;
    if (leases.contains(address) || virtual_ips.contains(address)) continue;
    network.last_assigned = address;
    return address;
  }
  return std::nullopt;
}

/// Names a node's route that covers much of the range, which is the usual reason for a shortage.
std::string no_subnet_reason(const State& state) {
  const Subnet& range = state.network.settings.range;
  for (const auto& [id, node] : state.nodes) {
    for (const HostRoute& route : node.facts.network.routes) {
      if (!route.destination.overlaps(range) || is_overridden(state, node, route)) continue;
      return fmt::format(" outside the route to {} on node {}", text_of(route.destination),
                         node.name);
    }
  }
  return "";
}

/// Takes a subnet for at least `addresses` that overlaps no network, and no route of any node
/// unless that route is_overridden(). A removed network gets its subnet again if possible, so that
/// the nodes can keep using a bridge that Docker has refused to remove.
core::Result<Subnet> take_subnet(const State& state, NetworkState& network, const std::string& name,
                                 std::uint64_t addresses) {
  std::vector<Subnet> taken;
  taken.reserve(network.networks.size());
  for (const auto& [other, row] : network.networks) taken.push_back(row.subnet);
  for (const auto& [id, node] : state.nodes) {
    for (const HostRoute& route : node.facts.network.routes) {
      if (!is_overridden(state, node, route)) taken.push_back(route.destination);
    }
    // Some clouds give a machine a single address without a route to its subnet.
    if (const auto host = ipv4_of_node(node)) taken.push_back({*host, 32});
  }
  const Subnet& range = network.settings.range;
  const auto bits = static_cast<std::uint32_t>(std::bit_width(addresses + kLocalAddresses));
  Subnet subnet{0, std::max(range.prefix, std::min(network.settings.subnet_prefix, 32 - bits))};
  const auto is_free = [&taken](Subnet wanted) {
    return std::ranges::none_of(taken, [wanted](Subnet one) { return one.overlaps(wanted); });
  };
  const auto removed = std::ranges::find(network.removed, name, &RemovedNetwork::name);
  if (removed != network.removed.end()) {
    const Subnet old = removed->subnet;
    network.removed.erase(removed);
    const bool is_in_range = range.contains(old.first) && range.contains(old.last());
    if (old.prefix <= subnet.prefix && is_in_range && is_free(old)) return old;
  }
  const std::uint64_t count = range.size() / subnet.size();
  const std::uint64_t start = range.contains(network.last_subnet)
                                  ? (network.last_subnet - range.first) / subnet.size() + 1
                                  : 0;
  for (std::uint64_t i = 0; i < count; ++i) {
    subnet.first = static_cast<Ipv4>(range.first + (start + i) % count * subnet.size());
    if (!is_free(subnet)) continue;
    network.last_subnet = subnet.last();
    return subnet;
  }
  return cannot_allocate(
      "network.range ({}) has no free /{} subnet{} for network {}; choose another range with "
      "`clouduler settings set network.range`",
      text_of(range), subnet.prefix, no_subnet_reason(state), name);
}

void erase_network(NetworkState& state, const std::string& name) {
  constexpr std::size_t kMaxRemovedNetworks = 256;  // As many as the default range has.
  const auto erased = state.networks.extract(name);
  if (!erased.mapped().has_compose_name) return;
  if (state.removed.size() == kMaxRemovedNetworks) state.removed.erase(state.removed.begin());
  state.removed.push_back({erased.key(), erased.mapped().subnet});
}

bool uses_single_node_network(const std::string& stack, const StackSpec& spec,
                              const std::string& name) {
  for (const auto& [key, service] : spec.services) {
    for (const NetworkUse& use : service.networks) {
      if (!is_cluster_network(spec, use) && network_name(spec, stack, use.network) == name)
        return true;
    }
  }
  return false;
}

/// Whether a container of an earlier version, which may be waiting for its replacement, can be on a
/// single-node network of that name.
bool has_old_single_node_user(const State& state, const std::string& name) {
  std::set<std::string> stacks;
  for (const auto& [key, row] : state.instances) {
    if (row.is_outdated) stacks.insert(key.stack);
  }
  for (const auto& [run, row] : state.leaving) {
    if (row.is_serving && state.stacks.contains(run.instance.stack))
      stacks.insert(run.instance.stack);
  }
  return std::ranges::any_of(stacks, [&](const std::string& stack) {
    return std::ranges::any_of(state.stacks.at(stack).history, [&](const auto& version) {
      return version && uses_single_node_network(stack, version->spec, name);
    });
  });
}

/// Whether Docker can know a new cluster network by this name. It cannot if it reserves the name,
/// or if containers may still run on a single-node network of that name.
bool is_free_in_docker(const State& state, const std::string& name) {
  const bool is_reserved =
      name == "host" || name == "bridge" || name == "none" || name == "default";
  return !is_reserved && !has_single_node_network(state, name) &&
         !has_old_single_node_user(state, name);
}

/// How a stack uses one cluster network.
struct Demand {
  const NetworkSpec* spec = nullptr;
  std::set<std::string> balanced;  // The services that need a virtual IP.
  std::uint64_t addresses = 0;     // Leaves room for the runs that a failover leaves behind.
  bool wants_compose_name = false;
};

std::map<std::string, Demand> demands_of(const State& state, const std::string& stack,
                                         const StackSpec& spec) {
  std::map<std::string, Demand> demands;
  for (const auto& [name, service] : spec.services) {
    for (const NetworkUse& use : service.networks) {
      const auto network = spec.networks.find(use.network);
      if (network == spec.networks.end() || !network->second.is_cluster) continue;
      Demand& demand = demands[network_name(spec, stack, use.network)];
      if (demand.spec == nullptr || demand.spec->is_external) demand.spec = &network->second;
      demand.wants_compose_name = spec.behavior().has_compose_network_names;
      if (!service.is_dns_round_robin) demand.balanced.insert(name);
      demand.addresses += 1 + 2 * (service.is_global ? state.nodes.size() : service.replicas);
    }
  }
  return demands;
}

bool is_used_by_others(const State& state, const std::string& network, const std::string& stack) {
  return std::ranges::any_of(stacks_on(state, network),
                             [&](const std::string& other) { return other != stack; });
}

core::Result<void> provide_network(const State& state, NetworkState& next, const std::string& stack,
                                   const std::string& name, const Demand& demand) {
  const NetworkSpec& wanted = *demand.spec;
  if (!next.networks.contains(name)) {
    if (wanted.is_external) {
      return cannot_allocate(
          "the external network {0} does not exist; create it with `clouduler network create {0}`",
          name);
    }
    TRY(const Subnet subnet, take_subnet(state, next, name, demand.addresses));
    const bool has_compose_name = demand.wants_compose_name && is_free_in_docker(state, name);
    next.networks.emplace(name, NetworkRow{.subnet = subnet, .has_compose_name = has_compose_name});
  }
  NetworkRow& row = next.networks.at(name);
  if (wanted.is_external) return {};
  if (!row.is_standalone && !is_used_by_others(state, name, stack)) {
    row.is_internal = wanted.is_internal;
    row.labels = wanted.labels;
    row.driver_options = wanted.driver_options;
  } else if (wanted.is_internal && !row.is_internal) {
    return cannot_allocate(
        "the stack declares network {} as internal, but a shared network of that name is not "
        "internal; give the network another `name`",
        name);
  }
  return {};
}

core::Result<void> check_ingress_ports(const State& state, const std::string& stack,
                                       const StackSpec& spec) {
  std::map<std::string, std::string> owners;
  const auto add = [&owners](const std::string& name, const StackSpec& one) -> core::Result<void> {
    for (const auto& [service, of] : one.services) {
      for (const PublishedPort& port : of.ports) {
        if (port.mode != PortMode::ingress) continue;
        const auto [owner, is_new] =
            owners.emplace(host_port_text(port), fmt::format("{}.{}", name, service));
        if (is_new) continue;
        return cannot_allocate(
            "service {} already publishes port {} on every node; use another port", owner->second,
            owner->first);
      }
    }
    return {};
  };
  for (const auto& [other, row] : state.stacks) {
    if (other != stack) TRY_VOID(add(other, row.spec));
  }
  return add(stack, spec);
}

}  // namespace

Words cluster_networks_of(const StackSpec& stack, const std::string& stack_name,
                          const ServiceSpec& service) {
  std::set<std::string> names;
  for (const NetworkUse& use : service.networks) {
    if (is_cluster_network(stack, use)) names.insert(network_name(stack, stack_name, use.network));
  }
  return {names.begin(), names.end()};
}

Words stacks_on(const State& state, const std::string& network) {
  Words stacks;
  for (const auto& [name, row] : state.stacks) {
    const auto uses_it = [&, &stack = name, &spec = row.spec](const auto& service) {
      return std::ranges::binary_search(cluster_networks_of(spec, stack, service.second), network);
    };
    if (std::ranges::any_of(row.spec.services, uses_it)) stacks.push_back(name);
  }
  return stacks;
}

bool has_single_node_network(const State& state, const std::string& name) {
  return std::ranges::any_of(state.stacks, [&name](const auto& stack) {
    return uses_single_node_network(stack.first, stack.second.spec, name);
  });
}

std::uint64_t free_addresses(const State& state, const NetworkRow& network) {
  return capacity_of(network.subnet) - network.virtual_ips.size() -
         leases_in(state.leases, network.subnet);
}

std::string find_full_network(const State& state, const InstanceKey& instance) {
  const StackSpec& stack = state.stacks.at(instance.stack).spec;
  for (const std::string& name :
       cluster_networks_of(stack, instance.stack, stack.services.at(instance.service))) {
    if (is_full(state, state.network.networks.at(name))) return name;
  }
  return "";
}

Addresses assign_addresses(State& state, const Run& run) {
  const StackSpec& stack = state.stacks.at(run.instance.stack).spec;
  Addresses addresses;
  for (const std::string& name :
       cluster_networks_of(stack, run.instance.stack, stack.services.at(run.instance.service))) {
    const auto address = take_address(state.network.networks.at(name), state.leases);
    CHECK(address);
    addresses.emplace(name, *address);
    state.leases.emplace(*address, run);
  }
  return addresses;
}

void release_addresses(State& state, const Addresses& addresses) {
  for (const auto& [name, address] : addresses) {
    state.leases.erase(address);
    remove_if_unused(state, name);
  }
}

void remove_if_unused(State& state, const std::string& network) {
  const NetworkRow& row = state.network.networks.at(network);
  const bool is_kept = row.is_standalone || !row.virtual_ips.empty() ||
                       has_leases_in(state.leases, row.subnet) ||
                       !stacks_on(state, network).empty();
  if (!is_kept) erase_network(state.network, network);
}

core::Result<NetworkState> networks_after_deploy(const State& state, const std::string& stack,
                                                 const StackSpec& spec) {
  TRY_VOID(check_ingress_ports(state, stack, spec));
  const std::map<std::string, Demand> demands = demands_of(state, stack, spec);
  NetworkState next = state.network;
  for (auto& [name, row] : next.networks) {
    const auto demand = demands.find(name);
    std::erase_if(row.virtual_ips, [&](const auto& entry) {
      return entry.first.stack == stack &&
             (demand == demands.end() || !demand->second.balanced.contains(entry.first.service));
    });
  }
  for (const auto& [name, row] : state.network.networks) {
    if (!demands.contains(name) && !row.is_standalone &&
        next.networks.at(name).virtual_ips.empty() && !has_leases_in(state.leases, row.subnet) &&
        !is_used_by_others(state, name, stack)) {
      erase_network(next, name);
    }
  }
  for (const auto& [name, demand] : demands) {
    TRY_VOID(provide_network(state, next, stack, name, demand));
    NetworkRow& row = next.networks.at(name);
    for (const std::string& service : demand.balanced) {
      if (row.virtual_ips.contains({stack, service})) continue;
      const auto address = take_address(row, state.leases);
      if (!address) {
        return cannot_allocate(
            "network {} ({}) has no free address for service {}; move services to a new network",
            name, text_of(row.subnet), service);
      }
      row.virtual_ips.emplace(ServiceKey{stack, service}, *address);
    }
  }
  return next;
}

core::Result<NetworkState> networks_after_create(const State& state, const std::string& name,
                                                 bool is_internal) {
  if (!is_service_name(name) || name == "host" || name == "bridge" || name == "none") {
    return cannot_allocate(
        "invalid network name '{}': use at most 63 letters, digits, '.', '-' and '_', and none of "
        "Docker's names host, bridge and none",
        name);
  }
  NetworkState next = state.network;
  TRY(const Subnet subnet, take_subnet(state, next, name, 0));
  const bool has_compose_name =
      state.cluster.supports(feature::kComposeParity) && is_free_in_docker(state, name);
  next.networks.emplace(name, NetworkRow{.subnet = subnet,
                                         .is_internal = is_internal,
                                         .is_standalone = true,
                                         .has_compose_name = has_compose_name});
  return next;
}

}  // namespace container
