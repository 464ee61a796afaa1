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

core::Result<ApiJson> or_not_found(std::optional<ApiJson> json, std::string message) {
  if (!json) return fail(Errc::not_found, std::move(message));
  return std::move(*json);
}

std::string no_such_network(const std::string& name) {
  return fmt::format("network '{}' does not exist; `clouduler network ls` lists the networks",
                     name);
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

core::Result<ApiJson> show_network(const ApiMoment& now, const ApiCall& call) {
  return or_not_found(network_json(*now.view, call.name), no_such_network(call.name));
}

core::Result<ApiJson> show_service(const ApiMoment& now, const ApiCall& call) {
  return or_not_found(service_json(*now.view, call.name),
                      fmt::format("service '{}' does not exist; use an ID of the form "
                                  "STACK.SERVICE from `clouduler service ls`",
                                  call.name));
}

core::Result<ApiJson> show_traefik_config(const ApiMoment& now, const ApiCall& call) {
  TRY(const std::string network, discovery_network_in(now, call));
  return traefik_config(*now.view, network);
}

core::Result<ApiJson> show_prometheus_targets(const ApiMoment& now, const ApiCall& call) {
  TRY(const std::string network, discovery_network_in(now, call));
  return prometheus_targets(*now.view, network);
}

ApiTask set_network_settings(ApiCall& call) {
  for (int attempt = 1;; ++attempt) {
    const container::StatePtr view = call.service.view();
    CO_TRY_VOID(view->cluster.require(container::feature::kClusterNetwork));
    CO_TRY(const auto settings, read_network_settings(*view, call.body));
    const container::SetNetworkSettings command{.settings = settings,
                                                .seen = view->network.settings_version,
                                                .at_ms = call.timers.wall_now()};
    CO_TRY(const cmdlog::Outcome outcome, co_await call.service.propose(command));
    if (outcome.holds()) {
      co_return changed_network_settings_json(*call.service.view(), view->network.settings);
    }
    if (outcome.verdict != cmdlog::Verdict::changed_since || attempt == kMaxSettingsAttempts) {
      co_return tl::unexpected(refusal(outcome.verdict, "the network settings"));
    }
  }
}

ApiTask create_cluster_network(ApiCall& call) {
  CO_TRY_VOID(check_names(call.body, {"internal"}));
  const ApiJson internal = call.body.value("internal", ApiJson(false));
  if (!internal.is_boolean()) co_return fail(Errc::invalid, "'internal' must be true or false");
  const container::CreateNetwork command{
      .name = call.name, .is_internal = internal.get<bool>(), .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(check_create(*call.service.view(), call.name, command.is_internal));
  CO_TRY(const cmdlog::Outcome outcome, co_await call.service.propose(command));
  if (!outcome.holds()) {
    CO_TRY_VOID(check_create(*call.service.view(), call.name, command.is_internal));
    co_return tl::unexpected(refusal(outcome.verdict, "network " + call.name));
  }
  co_return or_not_found(network_json(*call.service.view(), call.name), no_such_network(call.name));
}

ApiTask remove_cluster_network(ApiCall& call) {
  CO_TRY_VOID(check_remove(*call.service.view(), call.name));
  const container::RemoveNetwork command{.name = call.name, .at_ms = call.timers.wall_now()};
  CO_TRY(const cmdlog::Outcome outcome, co_await call.service.propose(command));
  if (!outcome.holds()) {
    CO_TRY_VOID(check_remove(*call.service.view(), call.name));
    co_return tl::unexpected(refusal(outcome.verdict, "network " + call.name));
  }
  co_return ApiJson{{"removed", call.name}};
}

}  // namespace drivers
