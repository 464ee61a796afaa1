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

core::Result<ApiJson> read_discovery(const container::State& state, const std::string& format,
                                     const std::string& query) {
  const auto parsed = http::Query::parse(query);
  if (!parsed) return fail(Errc::invalid, "the query has invalid percent-encoding");
  const std::string network = parsed->first("network");
  return format == "traefik" ? traefik_config(state, network) : prometheus_targets(state, network);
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

std::optional<core::Result<ApiJson>> read_network_route(const container::State& state,
                                                        const ApiPath& path,
                                                        const std::string& query) {
  using Found = core::Result<ApiJson>;
  if (path == ApiPath{"v1", "network"}) return Found(network_status_json(state));
  if (path == ApiPath{"v1", "networks"}) return Found(networks_json(state));
  if (path == ApiPath{"v1", "services"}) return Found(services_json(state));
  if (path.size() != 3 || path[0] != "v1") return std::nullopt;
  const std::string& kind = path[1];
  const std::string& name = path[2];
  if (kind == "settings" && name == "network") return Found(network_settings_json(state));
  if (kind == "networks") return or_not_found(network_json(state, name), no_such_network(name));
  if (kind == "services") {
    return or_not_found(
        service_json(state, name),
        fmt::format("service '{}' does not exist; use an ID of the form STACK.SERVICE from "
                    "`clouduler service ls`",
                    name));
  }
  if (kind == "discovery" && (name == "traefik" || name == "prometheus")) {
    return read_discovery(state, name, query);
  }
  return std::nullopt;
}

NetworkChanges::Response NetworkChanges::set_settings(ApiJson request) {
  for (int attempt = 1;; ++attempt) {
    const container::StatePtr view = service_.view();
    CO_TRY_VOID(view->cluster.require(container::feature::kClusterNetwork));
    CO_TRY(const auto settings, read_network_settings(*view, request));
    const container::SetNetworkSettings command{
        .settings = settings, .seen = view->network.settings_version, .at_ms = timers_.wall_now()};
    CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(command));
    if (outcome.holds()) {
      co_return changed_network_settings_json(*service_.view(), view->network.settings);
    }
    if (outcome.verdict != cmdlog::Verdict::changed_since || attempt == kMaxSettingsAttempts) {
      co_return tl::unexpected(refusal(outcome.verdict, "the network settings"));
    }
  }
}

NetworkChanges::Response NetworkChanges::create(std::string name, ApiJson request) {
  CO_TRY_VOID(check_names(request, {"internal"}));
  const ApiJson internal = request.value("internal", ApiJson(false));
  if (!internal.is_boolean()) co_return fail(Errc::invalid, "'internal' must be true or false");
  const container::CreateNetwork command{
      .name = name, .is_internal = internal.get<bool>(), .at_ms = timers_.wall_now()};
  CO_TRY_VOID(check_create(*service_.view(), name, command.is_internal));
  CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(command));
  if (!outcome.holds()) {
    CO_TRY_VOID(check_create(*service_.view(), name, command.is_internal));
    co_return tl::unexpected(refusal(outcome.verdict, "network " + name));
  }
  co_return or_not_found(network_json(*service_.view(), name), no_such_network(name));
}

NetworkChanges::Response NetworkChanges::remove(std::string name) {
  CO_TRY_VOID(check_remove(*service_.view(), name));
  const container::RemoveNetwork command{.name = name, .at_ms = timers_.wall_now()};
  CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(command));
  if (!outcome.holds()) {
    CO_TRY_VOID(check_remove(*service_.view(), name));
    co_return tl::unexpected(refusal(outcome.verdict, "network " + name));
  }
  co_return ApiJson{{"removed", name}};
}

}  // namespace drivers
