#include "containers/service/runtime/networks/stack_networks.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "containers/model/network/network_settings.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/reconcile/network_change.h"
#include "containers/model/spec/parts.h"

namespace drivers {

using container::NetworkFit;
using container::NetworkSpec;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

using LogLine = std::function<void(const std::string&)>;

bool can_serve_as(const ports::NetworkConfig& existing, const ports::NetworkConfig& wanted) {
  return container::is_usable_as(existing.labels, existing.addressing.subnet, wanted.labels,
                                 wanted.addressing.subnet);
}

/// Whether Docker cannot have the wanted network while `other` exists.
bool is_in_the_way(const ports::NetworkConfig& other, const ports::NetworkConfig& wanted) {
  if (other.name == wanted.name) return !can_serve_as(other, wanted);
  const auto taken = container::parse_subnet(other.addressing.subnet);
  const auto needed = container::parse_subnet(wanted.addressing.subnet);
  return taken && needed && taken->is_valid() && taken->overlaps(*needed);
}

std::unexpected<core::Error> blocked_by(const ports::NetworkConfig& other,
                                        const ports::NetworkConfig& wanted, const char* reason) {
  const std::string& subnet = other.addressing.subnet;
  return core::fail(
      Errc::conflict,
      fmt::format("cannot create network {0}: Docker's network {1}{2} has {3} and {4}; stop its "
                  "containers, which `docker ps --filter network={1}` lists, and run `docker "
                  "network rm {1}`",
                  wanted.name, other.name, subnet.empty() ? "" : " (" + subnet + ")",
                  other.name == wanted.name ? "the same name" : "an overlapping subnet", reason));
}

/// Docker removes a network that only stopped containers use, after which they cannot start.
Task<Result<void>> check_no_foreign_user(ports::ContainerEngine& engine, std::string network) {
  CO_TRY(const auto containers, co_await engine.list(std::string(), std::string()));
  for (const ports::ContainerSeen& one : containers) {
    if (one.labels.contains(container::kClusterLabel) ||
        one.state == ports::ContainerSeen::State::running ||
        std::ranges::count(one.networks, network) == 0) {
      continue;
    }
    co_return core::fail(Errc::conflict,
                         fmt::format("cannot replace Docker's network {}, because the stopped "
                                     "container {} uses it; remove that container, for example "
                                     "with `docker compose down`",
                                     network, one.name));
  }
  co_return Result<void>();
}

/// Removes the networks that are in the way of `wanted`. Docker refuses to remove one that is in
/// use. A network of another name is removed only if a Clouduler cluster created it.
Task<Result<void>> remove_leftovers(ports::ContainerEngine& engine, ports::NetworkConfig wanted,
                                    LogLine log) {
  CO_TRY(const std::vector<ports::NetworkConfig> all, co_await engine.networks());
  for (const ports::NetworkConfig& other : all) {
    if (!is_in_the_way(other, wanted)) continue;
    if (other.name != wanted.name && !container::is_cluster_bridge(other.labels)) {
      co_return blocked_by(other, wanted, "is not a cluster network");
    }
    if (!container::is_cluster_bridge(other.labels)) {
      CO_TRY_VOID(co_await check_no_foreign_user(engine, other.name));
    }
    const auto removed = co_await engine.remove_network(other.name);
    if (!removed && removed.error().code == Errc::conflict) {
      co_return blocked_by(other, wanted, "is in use");
    }
    if (!removed) co_return std::unexpected(removed.error());
    log(fmt::format("removed Docker's unused network {} ({}) to create network {}", other.name,
                    other.addressing.subnet, wanted.name));
  }
  co_return Result<void>();
}

/// Returns a network that can_serve_as() the wanted one. Its other settings may differ.
Task<Result<NetworkSpec>> ensure(ports::ContainerEngine& engine, NetworkRemovals& removals,
                                 ports::NetworkConfig config, LogLine log) {
  auto existing = co_await engine.ensure_network(config);
  // Docker's status for an overlapping subnet depends on its version.
  const bool may_be_blocked =
      existing ? !can_serve_as(*existing, config)
               : !config.addressing.subnet.empty() && existing.error().code != Errc::unavailable;
  if (may_be_blocked) {
    const auto turn = co_await removals.take_turn();
    CO_TRY_VOID(co_await remove_leftovers(engine, config, std::move(log)));
    existing = co_await engine.ensure_network(config);
  }
  if (!existing) co_return std::unexpected(existing.error());
  if (!can_serve_as(*existing, config)) co_return blocked_by(*existing, config, "was just created");
  co_return NetworkSpec{.name = existing->name,
                        .is_internal = existing->is_internal,
                        .labels = existing->labels,
                        .driver_options = existing->driver_options};
}

/// Returns the network as it is afterwards: unchanged if it is in use or not the stack's own.
Task<Result<NetworkSpec>> ensure_or_recreate(ports::ContainerEngine& engine,
                                             NetworkRemovals& removals, NetworkSpec wanted,
                                             ports::NetworkConfig config, LogLine log) {
  CO_TRY(NetworkSpec existing, co_await ensure(engine, removals, config, log));
  if (fit_of(existing, wanted) != NetworkFit::outdated) co_return existing;
  const auto removed = co_await engine.remove_network(wanted.name);
  if (removed) co_return co_await ensure(engine, removals, std::move(config), std::move(log));
  if (removed.error().code == Errc::conflict) co_return existing;
  co_return std::unexpected(removed.error());
}

/// Adds the settings of a cluster network's bridge that are no reason to recreate it.
void add_cluster_settings(const container::State& view, const container::Subnet& subnet,
                          ports::NetworkConfig& config) {
  config.driver_options.try_emplace("com.docker.network.driver.mtu",
                                    std::to_string(tunnel_mtu(view)));
  config.addressing = {.subnet = text_of(subnet),
                       .dynamic_range = text_of(local_block(subnet)),
                       .gateway = container::ipv4_text(gateway_address(subnet)),
                       .reserved = container::ipv4_text(router_address(subnet))};
}

}  // namespace

ports::NetworkConfig network_config(const NetworkSpec& network) {
  return {.name = network.name,
          .is_internal = network.is_internal,
          .labels = network.labels,
          .driver_options = network.driver_options};
}

Task<Result<container::Words>> ensure_networks(ports::ContainerEngine& engine,
                                               NetworkRemovals& removals, container::StatePtr view,
                                               container::InstanceKey instance,
                                               std::function<void(const std::string&)> log) {
  const container::StackSpec& stack = view->stacks.at(instance.stack).spec;
  const core::NodeId node = view->instances.at(instance).node;
  container::Words names;
  for (const container::NetworkUse& use : find_spec(*view, instance)->networks) {
    const NetworkSpec& declared = stack.networks.at(use.network);
    if (declared.is_external && !declared.is_cluster) continue;
    const std::string name = network_name(stack, instance.stack, use.network);
    NetworkSpec wanted = declared.is_cluster
                             ? cluster_bridge(*view, name)
                             : labelled(declared, view->cluster.identity, instance.stack);
    if (!declared.is_cluster) wanted.name = name;
    ports::NetworkConfig config = network_config(wanted);
    if (declared.is_cluster)
      add_cluster_settings(*view, view->network.networks.at(name).subnet, config);
    names.push_back(wanted.name);
    CO_TRY(const NetworkSpec existing,
           co_await ensure_or_recreate(engine, removals, wanted, std::move(config), log));
    const NetworkFit fit = fit_of(existing, wanted);
    if (fit == NetworkFit::same) continue;
    if (fit == NetworkFit::outdated && has_old_runs(*view, node, instance.stack)) {
      co_return core::fail(
          Errc::conflict,
          fmt::format("network {} will be recreated once its old containers have stopped",
                      wanted.name));
    }
    const std::string problem = fmt::format(
        "network {0} exists with settings that differ from the compose file, and {1}. Give the "
        "network a new `name`, or stop its containers and run `docker network rm {0}`",
        wanted.name, fit == NetworkFit::foreign ? "was not created by this stack" : "is in use");
    if (wanted.is_internal && !existing.is_internal) co_return core::fail(Errc::conflict, problem);
    log(text_of(instance) + ": " + problem);
  }
  co_return names;
}

}  // namespace drivers
