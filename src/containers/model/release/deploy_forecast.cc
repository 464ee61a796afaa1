#include "containers/model/release/deploy_forecast.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <set>

#include "containers/model/apply/apply.h"
#include "containers/model/apply/check_stack.h"
#include "containers/model/release/spec_changes.h"
#include "containers/model/release/versions.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/rollout/run_watch.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/run_status.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

std::size_t count_instances(const State& state, const std::string& stack,
                            const std::string& service) {
  constexpr auto kLastSlot = std::numeric_limits<std::uint64_t>::max();
  return static_cast<std::size_t>(
      std::distance(state.instances.lower_bound({stack, service, 0}),
                    state.instances.upper_bound({stack, service, kLastSlot})));
}

/// Fills in the instances that get a new container, and the pace at which they do.
void forecast_restarts(const State& before, const State& after, const std::string& stack,
                       ServiceForecast& forecast) {
  const StackRow& row = after.stacks.at(stack);
  const ServiceSpec& wanted = row.spec.services.at(forecast.service);
  const UpdatePace pace = pace_of(row, forecast.service);
  bool is_rolling = false;
  for (auto at = after.instances.lower_bound({stack, forecast.service, 0});
       at != after.instances.end(); ++at) {
    const auto& [key, now] = *at;
    if (key.stack != stack || key.service != forecast.service) break;
    const auto old = before.instances.find(key);
    if (old == before.instances.end()) continue;
    const bool is_withdrawn = old->second.node != core::NodeId{} && now.node == core::NodeId{};
    const bool runs_again = is_completed(old->second) && !is_completed(now);
    const bool is_replaced = is_withdrawn || runs_again || now.is_outdated;
    if (!is_replaced && !is_retried_by_deploy(after, key, now)) continue;
    forecast.restarts.push_back(key);
    if (!is_replaced) forecast.retries.push_back(key);
    if (!now.is_outdated) continue;
    is_rolling = true;
    if (starts_first(after, key, now, wanted, pace)) forecast.is_start_first = true;
  }
  forecast.at_once = is_rolling ? pace.at_once : 0;
  if (pace.policy.is_start_first && !forecast.is_start_first) {
    forecast.stop_first_reason = stop_first_reason(wanted);
  }
}

/// Adds the restarts that a service's own settings do not explain.
void forecast_indirect_restarts(const State& before, const std::string& stack,
                                const StackSpec& spec, std::vector<ServiceForecast>& forecasts) {
  const auto restarts = [&forecasts](const std::string& name) {
    const auto found = std::ranges::find(forecasts, name, &ServiceForecast::service);
    return found != forecasts.end() && found->action == ServiceAction::restarted;
  };
  for (ServiceForecast& one : forecasts) {
    if (one.action == ServiceAction::created || one.action == ServiceAction::removed) continue;
    const ServiceSpec& service = spec.services.at(one.service);
    for (const Dependency& dependency : service.depends_on) {
      if (one.action == ServiceAction::restarted && dependency.restarts &&
          restarts(dependency.service)) {
        one.settings.push_back("dependency " + dependency.service);
      }
    }
    const std::string owner = network_owner(service);
    const auto row = before.instances.find({stack, one.service, 1});
    if (!restarts(owner) || !one.restarts.empty() || row == before.instances.end() ||
        !is_running(before, row->second)) {
      continue;
    }
    one.settings.push_back("network of service " + owner);
    one.restarts.push_back(row->first);
    one.action = ServiceAction::restarted;
  }
}

ServiceAction action_of(const ServiceForecast& forecast) {
  if (!forecast.restarts.empty()) return ServiceAction::restarted;
  if (forecast.instances_before != forecast.instances_after) return ServiceAction::scaled;
  return forecast.settings.empty() ? ServiceAction::unchanged : ServiceAction::updated;
}

}  // namespace

const char* name_of(ServiceAction action) {
  switch (action) {
    case ServiceAction::unchanged: return "unchanged";
    case ServiceAction::created: return "created";
    case ServiceAction::removed: return "removed";
    case ServiceAction::scaled: return "scaled";
    case ServiceAction::updated: return "updated";
    case ServiceAction::restarted: return "restarted";
  }
  return "unknown";
}

bool is_exited_server(const State& state, const InstanceKey& key, const InstanceRow& row) {
  if (!is_completed(row)) return false;
  const StackRow& stack = state.stacks.at(key.stack);
  const ServiceSpec& spec = stack.spec.services.at(key.service);
  const bool has_check = spec.health && spec.health->test != Words{"NONE"};
  if (spec.ports.empty() && !has_check) return false;
  if (spec.is_job || spec.runs_once || is_stopped(stack, key.service)) return false;
  return std::ranges::none_of(stack.spec.services, [&key](const auto& other) {
    return std::ranges::any_of(other.second.depends_on, [&key](const Dependency& dependency) {
      return dependency.service == key.service && dependency.until == AwaitUntil::completed;
    });
  });
}

bool is_retried_by_deploy(const State& state, const InstanceKey& key, const InstanceRow& row) {
  return row.seen.state == RunState::failed || row.seen.is_stopped_by_user ||
         start_failures(row.seen) > 0 ||
         (state.cluster.supports(feature::kComposeParity) && is_exited_server(state, key, row));
}

core::Result<std::vector<ServiceForecast>> forecast_deploy(const State& state,
                                                           const DeployStack& command,
                                                           const SecretBox& secrets) {
  const std::string& stack = command.name;
  if (state.stacks.contains(stack)) TRY_VOID(find_changeable_stack(state, stack));
  TRY_VOID(check(state, stack, command.spec));
  State after = state;
  if (!container::apply(after, Command(command)).holds()) {
    return core::fail(core::Errc::conflict,
                      "stack " + stack + " changed during this request; retry");
  }
  const StackSpec no_stack;
  const auto found = state.stacks.find(stack);
  const StackSpec& old = found == state.stacks.end() ? no_stack : found->second.spec;
  std::set<std::string> names;
  for (const auto& [name, service] : old.services) names.insert(name);
  for (const auto& [name, service] : command.spec.services) names.insert(name);

  std::vector<ServiceForecast> forecasts;
  for (const std::string& name : names) {
    ServiceForecast forecast{.service = name,
                             .instances_before = count_instances(state, stack, name),
                             .instances_after = count_instances(after, stack, name)};
    if (!old.services.contains(name)) {
      forecast.action = ServiceAction::created;
    } else if (!command.spec.services.contains(name)) {
      forecast.action = ServiceAction::removed;
    } else {
      forecast.settings = changed_settings(secrets, stack, old, command.spec, name);
      forecast_restarts(state, after, stack, forecast);
      forecast.action = action_of(forecast);
    }
    forecasts.push_back(std::move(forecast));
  }
  forecast_indirect_restarts(state, stack, command.spec, forecasts);
  return forecasts;
}

}  // namespace container
