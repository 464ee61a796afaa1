#include "containers/service/api/discovery/catalog.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "containers/model/network/allocation.h"
#include "containers/model/spec/parts.h"
#include "containers/service/api/discovery/label_text.h"

namespace drivers::discovery {

Catalog::Catalog(const container::State& state, std::string_view network, const std::string& stack,
                 const container::StackSpec* spec)
    : state_(state), health_(state), network_(network) {
  std::map<std::string, const container::StackSpec*> stacks;
  for (const auto& [name, row] : state.stacks) stacks[name] = &row.spec;
  if (spec != nullptr) stacks[stack] = spec;
  for (const auto& [name, one] : stacks) {
    std::set<std::string> networks;
    for (const auto& [service_name, service] : one->services) {
      services_.push_back({.key = {name, service_name}, .stack = one, .spec = &service});
      const container::Words used = container::cluster_networks_of(*one, name, service);
      networks.insert(used.begin(), used.end());
    }
    for (const std::string& used : networks) stacks_on_network_[used] += 1;
  }
}

std::string Catalog::choose_network(const Service& service, const std::string& wanted) {
  enum Rank { labelled, labelled_by_key, of_caller, shared, external, other };
  std::set<std::pair<Rank, std::string>> candidates;
  for (const container::NetworkUse& use : service.spec->networks) {
    if (!container::is_cluster_network(*service.stack, use)) continue;
    const std::string name = network_name(*service.stack, service.key.stack, use.network);
    candidates.emplace(other, name);
    if (service.stack->networks.at(use.network).is_external) candidates.emplace(external, name);
    if (stacks_on_network_.at(name) > 1) candidates.emplace(shared, name);
    if (name == network_) candidates.emplace(of_caller, name);
    if (use.network == wanted) candidates.emplace(labelled_by_key, name);
    if (name == wanted) candidates.emplace(labelled, name);
  }
  if (candidates.empty()) return "";
  const auto& [rank, name] = *candidates.begin();
  if (!wanted.empty() && rank > labelled_by_key) {
    warn(service.key,
         fmt::format("a label selects the network {}, which is not one of the service's cluster "
                     "networks, so the cluster's Traefik provider uses another one; if the service "
                     "lacks that network, add it to its `networks`",
                     quoted_label(wanted)));
  }
  return name;
}

std::vector<container::Backend> Catalog::backends(const Service& service) const {
  auto all = container::backends_of(state_, health_, service.key);
  if (!proxy_silent_) return all;
  auto responsive = all;
  std::erase_if(responsive, [this](const container::Backend& one) {
    return !one.gets_traffic() || proxy_silent_->contains(one.node);
  });
  return responsive.empty() ? all : responsive;
}

std::optional<std::vector<container::Ipv4>> Catalog::resolve_name(const Service& client,
                                                                  const std::string& name) const {
  const container::Words networks =
      container::cluster_networks_of(*client.stack, client.key.stack, *client.spec);
  const auto is_name = [&name](const std::string& one) { return lower_case(one) == name; };
  for (const bool is_own_stack : {true, false}) {
    for (const Service& other : services_) {
      if ((other.key.stack == client.key.stack) != is_own_stack) continue;
      for (const container::NetworkUse& use : other.spec->networks) {
        const bool has_name = is_name(other.key.service) || is_name(other.spec->container_name) ||
                              std::ranges::any_of(use.aliases, is_name);
        if (!has_name) continue;
        const std::string network = network_name(*other.stack, other.key.stack, use.network);
        if (!std::ranges::contains(networks, network)) continue;
        return container::serving_addresses(backends(other), network);
      }
    }
  }
  return std::nullopt;
}

bool Catalog::is_outside(container::Ipv4 address) const {
  using container::make_ipv4;
  const container::Subnet inner[] = {{0, 8},
                                     {make_ipv4(127, 0, 0, 0), 8},
                                     {make_ipv4(169, 254, 0, 0), 16},
                                     {make_ipv4(224, 0, 0, 0), 3},
                                     state_.network.settings.range};
  const auto has_it = [address](const container::Subnet& one) { return one.contains(address); };
  return std::ranges::none_of(inner, has_it) &&
         std::ranges::none_of(state_.network.networks, has_it,
                              [](const auto& network) { return network.second.subnet; });
}

std::optional<container::Ipv4> Catalog::virtual_ip(const Service& service,
                                                   const std::string& network) const {
  const auto row = state_.network.networks.find(network);
  if (row == state_.network.networks.end()) return std::nullopt;
  const auto found = row->second.virtual_ips.find(service.key);
  if (found == row->second.virtual_ips.end()) return std::nullopt;
  return found->second;
}

std::string Catalog::node_name(core::NodeId node) const {
  const container::NodeRow* row = container::find_node(state_, node);
  return row == nullptr ? "" : row->name;
}

void Catalog::warn(const container::ServiceKey& service, const std::string& text, bool is_error) {
  warnings_.push_back({service.stack,
                       fmt::format("service {}.{}: {}", service.stack, service.service, text),
                       is_error});
}

std::optional<std::uint16_t> lowest_port(const container::ServiceSpec& spec,
                                         std::string_view protocol) {
  std::set<std::uint16_t> ports;
  for (const container::PublishedPort& port : spec.ports) {
    if (port.protocol == protocol) ports.insert(port.container_port);
  }
  for (const std::string& exposed : spec.engine.exposed) {
    const std::vector<std::string_view> parts = split_at(exposed, '/');
    const auto port = parse_label_port(parts.front());
    if (port && parts.back() == protocol) ports.insert(*port);
  }
  if (ports.empty()) return std::nullopt;
  return *ports.begin();
}

}  // namespace drivers::discovery
