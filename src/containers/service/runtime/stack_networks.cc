#include "containers/service/runtime/stack_networks.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/network/network_settings.h"
#include "containers/model/reconcile/network_change.h"
#include "containers/model/spec/parts.h"

namespace drivers {

using container::NetworkFit;
using container::NetworkSpec;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

Task<Result<NetworkSpec>> ensure(ports::ContainerEngine& engine, ports::NetworkConfig config) {
  CO_TRY(const ports::NetworkConfig existing, co_await engine.ensure_network(std::move(config)));
  co_return NetworkSpec{.name = existing.name,
                        .is_internal = existing.is_internal,
                        .labels = existing.labels,
                        .driver_options = existing.driver_options};
}

/// Returns the network as it is afterwards: unchanged if it is in use or not the stack's own.
Task<Result<NetworkSpec>> ensure_or_recreate(ports::ContainerEngine& engine, NetworkSpec wanted,
                                             ports::NetworkConfig config) {
  CO_TRY(NetworkSpec existing, co_await ensure(engine, config));
  if (fit_of(existing, wanted) != NetworkFit::outdated) co_return existing;
  const auto removed = co_await engine.remove_network(wanted.name);
  if (removed) co_return co_await ensure(engine, std::move(config));
  if (removed.error().code == Errc::conflict) co_return existing;
  co_return tl::unexpected(removed.error());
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
                                               container::StatePtr view,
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
           co_await ensure_or_recreate(engine, wanted, std::move(config)));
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
