#include "containers/model/network/name_views.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "containers/model/network/allocation.h"
#include "containers/model/network/backends.h"
#include "containers/model/spec/parts.h"
#include "containers/model/spec/placeholders.h"

namespace container {
namespace {

constexpr std::size_t kMaxNameLength = 253 - 6;  // Leaves room for "tasks.".
constexpr std::size_t kMaxLabelLength = 63;
constexpr std::size_t kShortIdLength = 12;  // A container's default host name.

/// The name in lower case; empty if it is not a valid DNS name.
std::string dns_name(std::string name) {
  if (name.ends_with('.')) name.pop_back();
  std::size_t label = 0;
  for (char& c : name) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    const bool is_valid = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' ||
                          c == '_' || (c == '.' && label > 0);
    label = c == '.' ? 0 : label + 1;
    if (!is_valid || label > kMaxLabelLength) return "";
  }
  return name.size() <= kMaxNameLength && label > 0 ? name : "";
}

void add_name(Words& names, const std::string& name) {
  std::string valid = dns_name(name);
  if (!valid.empty() && std::ranges::count(names, valid) == 0) names.push_back(std::move(valid));
}

Words instance_names(const State& state, const Backend& backend, const ServiceSpec& service) {
  Words names;
  if (backend.row == nullptr) return names;  // The instance's names belong to its current run.
  add_name(names, container_name_of(*backend.key, service));
  const PlaceholderValues values{{*backend.key, backend.epoch},
                                 core::raw(backend.node),
                                 state.nodes.at(backend.node).facts.hostname};
  add_name(names, service.has_placeholders ? expand_placeholders(service.hostname, service, values)
                                           : service.hostname);
  add_name(names, default_host_name(state.stacks.at(backend.key->stack).spec, *backend.key));
  add_name(names, backend.row->seen.container.substr(0, kShortIdLength));
  return names;
}

/// Whether an entry of `dns` can be an upstream server of a DNS server that runs on the host.
bool is_upstream(const std::string& server) {
  const bool is_address =
      !server.empty() && server.find_first_not_of("0123456789abcdefABCDEF:.") == std::string::npos;
  return is_address && !server.starts_with("127.") && server != "::1";
}

class NamePlanner {
 public:
  NamePlanner(const State& state, const NetworkHealth& health) : state_(state), health_(health) {
    for (const auto& [stack, row] : state.stacks) {
      for (const auto& [name, service] : row.spec.services) {
        for (const std::string& network : cluster_networks_of(row.spec, stack, service)) {
          services_[network].push_back({stack, name});
        }
      }
    }
  }

  void add_view(const InstanceKey& instance, const Addresses& addresses, bool is_stopping) {
    if (addresses.empty()) return;
    NameView view;
    view.is_stopping = is_stopping;
    for (const std::string& network : describe(instance, addresses, view)) {
      view.addresses.push_back(addresses.at(network));
      view.zones.push_back(provide_zone(network));
      add_own_names(instance, network, view);
    }
    plan_.views.push_back(std::move(view));
  }

  /// A container that is stopping may have to reach others that stop with it, for example to flush.
  void add_stopping(const InstanceKey& instance, const LeavingRow& row) {
    const bool has_successor = std::ranges::any_of(
        backends_of(state_, health_, {instance.stack, instance.service}), &Backend::gets_traffic);
    if (has_successor || health_.is_fenced(row.node)) return;
    const auto names =
        row.names.empty() ? names_of_leaving(state_, instance, row.addresses) : row.names;
    for (const auto& [network, words] : names) {
      const auto zone = positions_.find(network);
      if (zone == positions_.end()) continue;
      for (const std::string& name : words) {
        plan_.zones[zone->second].stopping[name].push_back(row.addresses.at(network));
      }
    }
  }

  NamePlan take() { return std::move(plan_); }

 private:
  /// Fills in the view's settings. Returns the run's networks in order of precedence.
  Words describe(const InstanceKey& instance, const Addresses& addresses, NameView& view) const {
    Words networks;
    for (const auto& [name, address] : addresses) {
      networks.push_back(name);
      view.forwards = view.forwards || !state_.network.networks.at(name).is_internal;
    }
    const ServiceSpec* service = find_spec(state_, instance);
    if (service == nullptr) {
      // Only the stack's own networks can have lost all their services with it.
      std::ranges::stable_partition(networks,
                                    [this](const auto& one) { return !services_.contains(one); });
      return networks;
    }
    const StackSpec& stack = state_.stacks.at(instance.stack).spec;
    view.has_network_suffixes = stack.behavior().has_compose_network_names;
    std::set<std::string> external;
    for (const NetworkUse& use : service->networks) {
      const NetworkSpec& network = stack.networks.at(use.network);
      if (network.is_external) external.insert(network_name(stack, instance.stack, use.network));
      view.forwards = view.forwards || (network.is_external && !network.is_cluster);
    }
    std::ranges::stable_partition(networks,
                                  [&](const auto& one) { return !external.contains(one); });
    if (view.forwards) {
      std::ranges::copy_if(service->engine.dns, std::back_inserter(view.upstream), is_upstream);
    }
    return networks;
  }

  /// A program may bind to its service's name. With dnsrr it may also find its peers by that name.
  void add_own_names(const InstanceKey& instance, const std::string& network,
                     NameView& view) const {
    const ServiceSpec* service = find_spec(state_, instance);
    if (service == nullptr) return;
    const StackSpec& stack = state_.stacks.at(instance.stack).spec;
    const NameZone& zone = plan_.zones[view.zones.back()];
    const Ipv4 own = view.addresses.back();
    if (const std::string name = dns_name(service->container_name);
        !name.empty() && stack.behavior().has_stable_names) {
      view.own.try_emplace(name, std::vector{own});
    }
    if (!stack.behavior().has_compose_traffic) return;
    for (const std::string& name :
         service_names(stack, {instance.stack, instance.service}, network)) {
      std::vector<Ipv4> addresses{own};
      if (service->is_dns_round_robin) {
        std::ranges::remove_copy(zone.records.at(name), std::back_inserter(addresses), own);
      }
      view.own.try_emplace(name, addresses);
      if (!zone.network.empty()) view.own.try_emplace(name + "." + zone.network, addresses);
    }
  }

  /// Returns the position of the network's zone. A service name hides an equal container name or
  /// host name.
  std::uint32_t provide_zone(const std::string& network) {
    const auto [position, is_new] =
        positions_.try_emplace(network, static_cast<std::uint32_t>(plan_.zones.size()));
    if (!is_new) return position->second;
    NameZone zone{dns_name(network), state_.network.networks.at(network).subnet};
    NameRecords instances;
    if (const auto services = services_.find(network); services != services_.end()) {
      for (const ServiceKey& key : services->second) add_service(key, network, zone, instances);
    }
    zone.records.merge(instances);
    plan_.zones.push_back(std::move(zone));
    return position->second;
  }

  void add_service(const ServiceKey& key, const std::string& network, NameZone& zone,
                   NameRecords& instances) const {
    const StackSpec& stack = state_.stacks.at(key.stack).spec;
    const std::vector<Backend> backends = backends_of(state_, health_, key);
    for (const Backend& backend : backends) {
      const auto address = backend.addresses->find(network);
      if (address == backend.addresses->end()) continue;
      for (const std::string& name :
           instance_names(state_, backend, stack.services.at(key.service))) {
        instances[name].push_back(address->second);
        zone.reverse.try_emplace(address->second, name);
      }
    }
    const auto& virtual_ips = state_.network.networks.at(network).virtual_ips;
    const auto virtual_ip = virtual_ips.find(key);
    const std::vector<Ipv4> serving = serving_addresses(backends, network);
    const auto addresses =
        virtual_ip == virtual_ips.end() ? serving : std::vector{virtual_ip->second};
    // A proxy that resolves the container's name once must still reach its successor.
    const ServiceSpec& service = stack.services.at(key.service);
    if (const std::string name = dns_name(service.container_name);
        !name.empty() && stack.behavior().has_stable_names && virtual_ip != virtual_ips.end()) {
      instances[name] = addresses;
    }
    for (const std::string& name : service_names(stack, key, network)) {
      std::ranges::copy(addresses, std::back_inserter(zone.records[name]));
      std::ranges::copy(serving, std::back_inserter(zone.records["tasks." + name]));
      for (const Ipv4 address : addresses) zone.reverse.try_emplace(address, name);
    }
  }

  const State& state_;
  const NetworkHealth& health_;
  std::map<std::string, std::vector<ServiceKey>> services_;  // By network.
  NamePlan plan_;
  std::map<std::string, std::uint32_t> positions_;  // In plan_.zones, by network.
};

std::string resolver_line(const char* keyword, Words words) {
  std::erase_if(words, [](const std::string& word) {
    return word.empty() || word == "." || word.find_first_of(" \t\r\n") != std::string::npos;
  });
  return words.empty() ? "" : fmt::format("{} {}\n", keyword, fmt::join(words, " "));
}

}  // namespace

Words service_names(const StackSpec& stack, const ServiceKey& service, const std::string& network) {
  Words names;
  for (const NetworkUse& use : stack.services.at(service.service).networks) {
    const bool is_it = is_cluster_network(stack, use) &&
                       network_name(stack, service.stack, use.network) == network;
    if (!is_it) continue;
    add_name(names, service.service);
    add_name(names, service.stack + "_" + service.service);
    for (const std::string& alias : use.aliases) add_name(names, alias);
  }
  return names;
}

NamePlan plan_names(const State& state, const NetworkHealth& health, core::NodeId self) {
  NamePlanner planner(state, health);
  for (const auto& [key, row] : state.instances) {
    if (row.node == self) planner.add_view(key, row.addresses, false);
  }
  bool has_stopping = false;
  for (const auto& [run, row] : state.leaving) {
    if (row.node != self) continue;
    planner.add_view(run.instance, row.addresses, !row.is_serving);
    has_stopping = has_stopping || !row.is_serving;
  }
  for (const auto& [run, row] : state.leaving) {
    if (has_stopping) planner.add_stopping(run.instance, row);
  }
  return planner.take();
}

std::map<std::string, Words> names_of_leaving(const State& state, const InstanceKey& instance,
                                              const Addresses& addresses) {
  const ServiceSpec* service = find_spec(state, instance);
  std::map<std::string, Words> names;
  for (const auto& [network, address] : addresses) {
    Words& words = names[network];
    if (service != nullptr) {
      words = service_names(state.stacks.at(instance.stack).spec,
                            {instance.stack, instance.service}, network);
      add_name(words, service->hostname);
    }
    add_name(words, instance.service);
    add_name(words, instance.stack + "_" + instance.service);
    add_name(words, container_name_of(instance, service != nullptr ? *service : ServiceSpec()));
  }
  return names;
}

std::string resolv_conf(Ipv4 server, const EngineOptions& service, const ResolverSettings& host) {
  Words options = service.dns_options.empty() ? host.options : service.dns_options;
  const auto is_ndots = [](const std::string& option) { return option.starts_with("ndots:"); };
  // With ndots:0, a service name is looked up before the search domains are tried.
  if (service.dns_options.empty()) std::erase_if(options, is_ndots);
  if (std::ranges::none_of(options, is_ndots)) options.emplace_back("ndots:0");
  return fmt::format("nameserver {}\n", ipv4_text(server)) +
         resolver_line("search", service.dns_search.empty() ? host.search : service.dns_search) +
         resolver_line("options", std::move(options));
}

}  // namespace container
