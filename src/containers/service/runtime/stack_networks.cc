#include "containers/service/runtime/stack_networks.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/reconcile/network_change.h"
#include "containers/model/spec/parts.h"

namespace drivers {

using container::NetworkFit;
using container::NetworkSpec;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

Task<Result<NetworkSpec>> ensure(ports::ContainerEngine& engine, NetworkSpec wanted) {
  CO_TRY(const ports::NetworkConfig existing,
         co_await engine.ensure_network(network_config(wanted)));
  co_return NetworkSpec{.name = existing.name,
                        .is_internal = existing.is_internal,
                        .labels = existing.labels,
                        .driver_options = existing.driver_options};
}

/// Returns the network as it is afterwards: unchanged if it is in use or not the stack's own.
Task<Result<NetworkSpec>> ensure_or_recreate(ports::ContainerEngine& engine, NetworkSpec wanted) {
  CO_TRY(NetworkSpec existing, co_await ensure(engine, wanted));
  if (fit_of(existing, wanted) != NetworkFit::outdated) co_return existing;
  const auto removed = co_await engine.remove_network(wanted.name);
  if (removed) co_return co_await ensure(engine, std::move(wanted));
  if (removed.error().code == Errc::conflict) co_return existing;
  co_return tl::unexpected(removed.error());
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
    NetworkSpec wanted =
        labelled(stack.networks.at(use.network), view->cluster.identity, instance.stack);
    if (wanted.is_external) continue;
    wanted.name = network_name(stack, instance.stack, use.network);
    names.push_back(wanted.name);
    CO_TRY(const NetworkSpec existing, co_await ensure_or_recreate(engine, wanted));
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
