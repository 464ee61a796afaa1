#include "containers/model/reconcile/network_change.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/network/address_layout.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/spec/parts.h"

namespace container {
namespace {

// Docker adds options of its own to a network, so a removed option is found by this label only.
constexpr const char* kOptionNames = "io.clouduler.network.options";

bool has_same_settings(NetworkSpec existing, NetworkSpec wanted) {
  // Networks of earlier releases do not have the label.
  if (!existing.labels.contains(kOptionNames)) wanted.labels.erase(kOptionNames);
  if (owner_of_network(existing.labels) != owner_of_network(wanted.labels)) {
    existing.labels = wanted.labels;  // Stacks may share a network; its labels are its creator's.
  }
  return existing.is_internal == wanted.is_internal && existing.labels == wanted.labels &&
         std::ranges::includes(existing.driver_options, wanted.driver_options);
}

/// Whether the deployed stack has a network of that Docker name with other settings.
bool is_changed(const StackSpec& before, const std::string& stack, const std::string& name,
                const NetworkSpec& wanted) {
  return std::ranges::any_of(before.networks, [&](const auto& entry) {
    const NetworkSpec& had = entry.second;
    if (had.is_cluster != wanted.is_cluster) return false;  // Docker's names differ.
    return !had.is_external && network_name(before, stack, entry.first) == name &&
           (had.is_internal != wanted.is_internal || had.labels != wanted.labels ||
            had.driver_options != wanted.driver_options);
  });
}

NetworkSpec with_labels(NetworkSpec network, Texts labels) {
  network.labels.merge(labels);
  for (const auto& [option, value] : network.driver_options) {
    network.labels[kOptionNames] += option + " ";
  }
  return network;
}

}  // namespace

NetworkSpec labelled(NetworkSpec network, const core::ClusterIdentity& cluster,
                     const std::string& stack) {
  return with_labels(std::move(network), network_labels(cluster, stack));
}

NetworkSpec cluster_bridge(const State& state, const std::string& name) {
  const NetworkRow& row = state.network.networks.at(name);
  NetworkSpec bridge{.name = docker_network_name(name, row),
                     .is_internal = row.is_internal,
                     .labels = row.labels,
                     .driver_options = row.driver_options,
                     .is_cluster = true};
  bridge.driver_options["com.docker.network.bridge.name"] =
      interface_name(row.has_compose_name ? kNamedBridgePrefix : kBridgePrefix, row.subnet);
  Texts labels =
      cluster_network_labels(state.cluster.identity, qualified_network_name(name, row.subnet));
  return with_labels(std::move(bridge), std::move(labels));
}

NetworkFit fit_of(const NetworkSpec& existing, const NetworkSpec& wanted) {
  if (has_same_settings(existing, wanted)) return NetworkFit::same;
  const bool is_own = owner_of_network(existing.labels) == owner_of_network(wanted.labels);
  return is_own ? NetworkFit::outdated : NetworkFit::foreign;
}

bool is_usable_as(const Texts& labels, const std::string& subnet, const Texts& wanted_labels,
                  const std::string& wanted_subnet) {
  if (!is_cluster_bridge(wanted_labels)) return !is_cluster_bridge(labels);
  return subnet == wanted_subnet && owner_of_network(labels) == owner_of_network(wanted_labels) &&
         from_labels(labels).cluster == from_labels(wanted_labels).cluster;
}

bool has_old_runs(const State& state, core::NodeId node, const std::string& stack) {
  const auto is_leaving = [&](const auto& entry) {
    return entry.first.instance.stack == stack && entry.second.node == node;
  };
  const auto is_outdated = [&](const auto& entry) {
    return entry.first.stack == stack && entry.second.node == node && entry.second.is_outdated;
  };
  return std::ranges::any_of(state.leaving, is_leaving) ||
         std::ranges::any_of(state.instances, is_outdated);
}

core::Result<void> check_network_changes(const State& state, const std::string& stack,
                                         const StackSpec& spec) {
  const auto before = state.stacks.find(stack);
  if (before == state.stacks.end()) return {};
  for (const auto& [name, service] : spec.services) {
    const bool is_rolling =
        ((service.is_global || service.replicas > 1) && service.updates_at_once != 0) ||
        (service.update.is_start_first && stop_first_reason(service).empty());
    if (!is_rolling || !before->second.spec.services.contains(name)) continue;
    for (const NetworkUse& use : service.networks) {
      const auto wanted = spec.networks.find(use.network);
      if (wanted == spec.networks.end() || wanted->second.is_external) continue;
      const std::string network = network_name(spec, stack, use.network);
      if (!is_changed(before->second.spec, stack, network, wanted->second)) continue;
      return core::fail(
          core::Errc::invalid,
          fmt::format("the settings of network {} changed, so it must be recreated, but a rolling "
                      "update of service {} would keep containers attached to it. Give the "
                      "network a new `name`, or set `deploy.update_config.parallelism: 0` with "
                      "the order stop-first to replace all instances of {} at once",
                      use.network, name, name));
    }
  }
  return {};
}

}  // namespace container
