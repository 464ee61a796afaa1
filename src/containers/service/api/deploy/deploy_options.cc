#include "containers/service/api/deploy/deploy_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "containers/model/compose/limits.h"
#include "containers/model/rollout/rollout.h"

namespace drivers {

core::Result<void> set_requested_replicas(const std::map<std::string, std::uint32_t>& counts,
                                          container::StackSpec& spec,
                                          container::StackInputs& inputs) {
  for (const auto& [name, replicas] : counts) {
    const auto service = spec.services.find(name);
    if (service == spec.services.end() || service->second.is_global ||
        replicas > container::compose::kMaxReplicas) {
      return core::fail(
          core::Errc::invalid,
          fmt::format("invalid entry {} in 'replicas': map a replicated service of "
                      "the stack to a number from 0 to {}",
                      container::compose::shown(name), container::compose::kMaxReplicas));
    }
    if (replicas > 1 && !service->second.container_name.empty()) {
      return core::fail(core::Errc::invalid,
                        fmt::format("{} replicas of service {} cannot share one container name: "
                                    "remove `container_name`",
                                    replicas, name));
    }
    service->second.replicas = replicas;
    inputs.replicas[name] = replicas;
  }
  return {};
}

core::Result<void> set_restored_state(const container::State& state, const api::Deploy& asked,
                                      container::DeployStack& command) {
  command.ignores_sources = !asked.follows_sources.value_or(true) &&
                            state.cluster.supports(container::feature::kVolumeRows);
  if (!asked.stopped_services) return {};
  TRY_VOID(state.cluster.require(container::feature::kVolumeRows.named("a stopped service")));
  const std::set<std::string> names(asked.stopped_services->begin(), asked.stopped_services->end());
  for (const std::string& name : names) {
    if (command.spec.services.contains(name)) continue;
    return core::fail(core::Errc::invalid,
                      fmt::format("'stopped_services' lists '{}', which is not a service of the "
                                  "compose file",
                                  name));
  }
  command.stopped_services.assign(names.begin(), names.end());
  return {};
}

void warn_of_host_port_order(const container::StackSpec& spec, std::vector<std::string>& warnings) {
  for (const auto& [name, service] : spec.services) {
    const bool rolls_back_first = service.rollback && service.rollback->policy.is_start_first;
    if (!service.update.is_start_first && !rolls_back_first) continue;
    container::ServiceSpec without_ports = service;
    without_ports.ports.clear();
    const std::string reason = stop_first_reason(service);
    if (reason.empty() || !stop_first_reason(without_ports).empty()) continue;
    warnings.push_back(fmt::format(
        "warning: services.{}: despite start-first, the old container stops first, because {}",
        name, reason));
  }
}

void warn_of_dropped_flags(const container::StackRow& before,
                           const container::compose::ParsedStack& parsed,
                           std::vector<std::string>& warnings) {
  for (const auto& [name, profile] : parsed.disabled_services) {
    if (!before.spec.services.contains(name)) continue;
    warnings.push_back(
        fmt::format("warning: this deploy removes service {0}, because its profile {1} is not "
                    "enabled; to run the service, deploy with --profile {1}",
                    name, profile));
  }
  for (const auto& [name, service] : before.spec.services) {
    const bool is_defined =
        parsed.spec.services.contains(name) || parsed.disabled_services.contains(name);
    if (is_defined || !parsed.spec.has_compose_defaults) continue;
    warnings.push_back(fmt::format(
        "note: this deploy removes service {}, which the compose files no longer define", name));
  }
  if (!before.inputs) return;
  const auto had = container::compose::settings_in_use(before.inputs->variables);
  const auto has = container::compose::settings_in_use(parsed.variables);
  if (had.has_override_files && !has.has_override_files) {
    warnings.emplace_back(
        "warning: the previous deploy merged several compose files, and this one has only one");
  }
  if (had.has_swarm && !has.has_swarm) {
    warnings.emplace_back("warning: the previous deploy used --swarm, and this one does not");
  }
}

}  // namespace drivers
