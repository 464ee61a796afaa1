#include "containers/service/api/network/network_routes.h"

#include <fmt/format.h>

#include <utility>

#include "base/http/target.h"
#include "containers/model/network/allocation.h"
#include "containers/model/state/features.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/discovery/discovery.h"
#include "containers/service/api/network/network_json.h"
#include "containers/service/api/network/network_settings_json.h"

namespace drivers {
namespace {

using core::Errc;
using core::fail;

constexpr int kMaxSettingsAttempts = 5;  // An attempt fails only if another change succeeded.

std::string no_such_network(const std::string& name) {
  return fmt::format("network '{}' does not exist; `clouduler network ls` lists the networks",
                     name);
}

core::Result<api::Network> existing_network(const container::State& state,
                                            const std::string& name) {
  if (!state.network.networks.contains(name)) return fail(Errc::not_found, no_such_network(name));
  return describe_network(state, container::NetworkHealth(state), name);
}

core::Result<std::string> discovery_network_in(const ApiMoment& now, const ApiCall& call) {
  if (now.status.is_fenced) {
    // After an error, Traefik and Prometheus keep what they have.
    return fail(Errc::unavailable,
                "this node may have outdated addresses: " + now.status.fenced_because);
  }
  const auto parsed = http::Query::parse(call.query);
  if (!parsed) return fail(Errc::invalid, "the query has invalid percent-encoding");
  return parsed->first("network");
}

/// A verdict has no text, so this finds the reason why CreateNetwork would be rejected.
core::Result<void> check_create(const container::State& state, const std::string& name,
                                bool is_internal) {
  TRY_VOID(state.cluster.require(container::feature::kClusterNetwork));
  if (!state.network.settings.is_enabled) {
    return fail(Errc::conflict,
                "the cluster network is off; turn it on with `clouduler settings set "
                "network.enabled=true`");
  }
  const auto found = state.network.networks.find(name);
  if (found == state.network.networks.end()) {
    TRY_VOID(networks_after_create(state, name, is_internal));
    return {};
  }
  const container::Words stacks = stacks_on(state, name);
  if (!found->second.is_standalone && !stacks.empty()) {
    return fail(Errc::conflict,
                fmt::format("network {} already exists and belongs to stack {}; use another name",
                            name, fmt::join(stacks, ", ")));
  }
  if (found->second.is_internal == is_internal) return {};
  return fail(Errc::conflict,
              fmt::format("network {} already exists and is {}; remove it first, or use another "
                          "name",
                          name, is_internal ? "not internal" : "internal"));
}

core::Result<void> check_remove(const container::State& state, const std::string& name) {
  const auto found = state.network.networks.find(name);
  if (found == state.network.networks.end()) return fail(Errc::not_found, no_such_network(name));
  if (const container::Words stacks = stacks_on(state, name); !stacks.empty()) {
    return fail(Errc::conflict,
                fmt::format("network {} is used by stack {}; remove the stack, or deploy it "
                            "without the network",
                            name, fmt::join(stacks, ", ")));
  }
  if (found->second.is_standalone) return {};
  return fail(
      Errc::conflict,
      fmt::format("network {} is already being removed, and disappears when its last container "
                  "has stopped",
                  name));
}

}  // namespace

core::Result<api::Network> show_network(const ApiMoment& now, const ApiCall& call) {
  return existing_network(*now.view, call.name);
}

core::Result<api::Service> show_service(const ApiMoment& now, const ApiCall& call) {
  const std::size_t dot = call.name.find('.');  // Only the service's name can contain dots.
  const container::ServiceKey key{call.name.substr(0, dot), call.name.substr(dot + 1)};
  if (dot == std::string::npos || find_spec(*now.view, {key.stack, key.service, 0}) == nullptr) {
    return fail(Errc::not_found, fmt::format("service '{}' does not exist; use an ID of the form "
                                             "STACK.SERVICE from `clouduler service ls`",
                                             call.name));
  }
  return describe_service(*now.view, container::NetworkHealth(*now.view), key);
}

core::Result<ApiJson> show_traefik_config(const ApiMoment& now, const ApiCall& call) {
  TRY(const std::string network, discovery_network_in(now, call));
  return traefik_config(*now.view, network);
}

core::Result<std::vector<api::TargetGroup>> show_prometheus_targets(const ApiMoment& now,
                                                                    const ApiCall& call) {
  TRY(const std::string network, discovery_network_in(now, call));
  return prometheus_targets(*now.view, network);
}

ports::Task<core::Result<api::NetworkSettings>> set_network_settings(
    ApiCall& call, api::NetworkSettingsChange change) {
  for (int attempt = 1;; ++attempt) {
    const container::StatePtr view = call.service.view();
    CO_TRY_VOID(view->cluster.require(container::feature::kClusterNetwork));
    CO_TRY(const auto settings, read_network_settings(*view, change));
    const container::SetNetworkSettings command{.settings = settings,
                                                .seen = view->network.settings_version,
                                                .at_ms = call.timers.wall_now()};
    CO_TRY(const cmdlog::Outcome outcome, co_await call.service.propose(command));
    if (outcome.holds()) {
      co_return changed_network_settings(*call.service.view(), view->network.settings);
    }
    if (outcome.verdict != cmdlog::Verdict::changed_since || attempt == kMaxSettingsAttempts) {
      co_return std::unexpected(refusal(outcome.verdict, "the network settings"));
    }
  }
}

ports::Task<core::Result<api::Network>> create_cluster_network(ApiCall& call,
                                                               api::NewNetwork request) {
  const container::CreateNetwork command{
      .name = call.name, .is_internal = request.internal, .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(check_create(*call.service.view(), call.name, command.is_internal));
  CO_TRY(const cmdlog::Outcome outcome, co_await call.service.propose(command));
  if (!outcome.holds()) {
    CO_TRY_VOID(check_create(*call.service.view(), call.name, command.is_internal));
    co_return std::unexpected(refusal(outcome.verdict, "network " + call.name));
  }
  co_return existing_network(*call.service.view(), call.name);
}

ports::Task<core::Result<api::Removed>> remove_cluster_network(ApiCall& call) {
  CO_TRY_VOID(check_remove(*call.service.view(), call.name));
  const container::RemoveNetwork command{.name = call.name, .at_ms = call.timers.wall_now()};
  CO_TRY(const cmdlog::Outcome outcome, co_await call.service.propose(command));
  if (!outcome.holds()) {
    CO_TRY_VOID(check_remove(*call.service.view(), call.name));
    co_return std::unexpected(refusal(outcome.verdict, "network " + call.name));
  }
  co_return api::Removed{call.name};
}

}  // namespace drivers
