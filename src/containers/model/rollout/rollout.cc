#include "containers/model/rollout/rollout.h"

#include <algorithm>

#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"
#include "containers/model/state/run_status.h"

namespace container {
namespace {

/// Whether both have something of that key, and it is the same.
template <class Part>
bool same_part(const std::map<std::string, Part>& left, const std::map<std::string, Part>& right,
               const std::string& key) {
  const auto one = left.find(key);
  const auto other = right.find(key);
  return one != left.end() && other != right.end() && one->second == other->second;
}

bool is_writable_storage(const Mount& mount) {
  return !mount.read_only && (mount.kind == MountKind::drive || mount.kind == MountKind::volume ||
                              mount.kind == MountKind::bind);
}

}  // namespace

const char* name_of(UpdatePhase phase) {
  switch (phase) {
    case UpdatePhase::updating: return "updating";
    case UpdatePhase::paused: return "paused";
    case UpdatePhase::completed: return "completed";
    case UpdatePhase::rolling_back: return "rolling_back";
    case UpdatePhase::rollback_paused: return "rollback_paused";
    case UpdatePhase::rolled_back: return "rolled_back";
  }
  return "";
}

const char* name_of(DeployCause::Kind kind) {
  switch (kind) {
    case DeployCause::Kind::deploy: return "deploy";
    case DeployCause::Kind::scale: return "scale";
    case DeployCause::Kind::rollback: return "rollback";
    case DeployCause::Kind::automatic_rollback: return "automatic_rollback";
    case DeployCause::Kind::run: return "run";
  }
  return "";
}

bool is_rollback(UpdatePhase phase) {
  return phase >= UpdatePhase::rolling_back;
}

bool has_ended(UpdatePhase phase) {
  return phase == UpdatePhase::completed || phase == UpdatePhase::rolled_back;
}

const StackVersion* find_version(const StackRow& stack, core::Index version) {
  for (const core::Shared<StackVersion>& one : stack.history) {
    if (one && one->version == version) return &*one;
  }
  return nullptr;
}

const UpdateRow* find_open_update(const StackRow& stack, const std::string& service) {
  const auto found = stack.updates.find(service);
  return found == stack.updates.end() || has_ended(found->second.phase) ? nullptr : &found->second;
}

UpdatePace pace_of(const StackRow& stack, const std::string& service) {
  const UpdateRow* update = find_open_update(stack, service);
  if (update != nullptr && is_rollback(update->phase)) return update->rollback;
  const ServiceSpec& spec = stack.spec.services.at(service);
  return {.at_once = spec.updates_at_once, .policy = spec.update};
}

UpdatePace rollback_pace(const ServiceSpec& failed, const ServiceSpec& restored) {
  UpdatePace pace{.at_once = failed.updates_at_once, .policy = failed.update};
  pace.policy.is_start_first = failed.update.is_start_first || restored.update.is_start_first;
  pace = failed.rollback.value_or(restored.rollback.value_or(pace));
  if (pace.policy.on_failure == OnUpdateFailure::roll_back) {
    pace.policy.on_failure = OnUpdateFailure::pause;
  }
  return pace;
}

std::string stop_first_reason(const ServiceSpec& service) {
  const auto storage = std::ranges::find_if(service.mounts, is_writable_storage);
  if (storage != service.mounts.end()) return "it writes to " + storage->target;
  for (const PublishedPort& port : service.ports) {
    if (port.host_port == 0 || port.mode == PortMode::ingress) continue;
    return "it publishes port " + host_port_text(port) + " in host mode";
  }
  if (!service.container_name.empty()) return "it has a container_name";
  if (service.network_mode == "host" || !network_owner(service).empty()) {
    return "it uses network_mode " + service.network_mode;
  }
  return service.is_job ? "it is a job" : "";
}

bool starts_first(const State& state, const InstanceKey& key, const InstanceRow& row,
                  const ServiceSpec& wanted, const UpdatePace& pace) {
  if (!pace.policy.is_start_first || !state.cluster.supports(feature::kOperations) ||
      row.seen.state != RunState::running || !row.claims.empty() ||
      !stop_first_reason(wanted).empty()) {
    return false;
  }
  // A container that has just started must not take the place of one that has been serving.
  const auto end = state.leaving.upper_bound({key, ~0ULL});
  const auto serves = [](const auto& entry) { return entry.second.is_serving; };
  if (!is_stable(row.seen) && std::any_of(state.leaving.lower_bound({key, 0}), end, serves)) {
    return false;
  }
  // Only the node knows the volumes that the image declares.
  const NodeRow& node = state.nodes.at(row.node);
  return node.is_reachable &&
         std::ranges::none_of(node.facts.volumes, [&](const InstanceVolume& volume) {
           return volume.instance == key && is_in_use(state, row.node, volume);
         });
}

bool has_same_parts(const StackSpec& left, const StackSpec& right, const ServiceSpec& spec) {
  const auto same_network = [&](const NetworkUse& use) {
    return same_part(left.networks, right.networks, use.network);
  };
  const auto same_file = [&](const FileUse& use) {
    return use.is_secret ? same_part(left.secrets, right.secrets, use.source)
                         : same_part(left.configs, right.configs, use.source);
  };
  return std::ranges::all_of(spec.networks, same_network) &&
         std::ranges::all_of(spec.files, same_file);
}

bool has_same_containers(const StackSpec& before, const StackSpec& after,
                         const std::string& service) {
  const auto had = before.services.find(service);
  const auto has = after.services.find(service);
  return had != before.services.end() && has != after.services.end() &&
         makes_same_containers(had->second, has->second) &&
         has_same_parts(before, after, has->second);
}

StackSpec restored_spec(StackSpec earlier, const StackSpec& current) {
  if (earlier.has_compose_defaults != current.has_compose_defaults) {
    earlier.has_compose_defaults = current.has_compose_defaults;
    earlier.is_swarm = current.is_swarm;
  }
  earlier.resolved.reset();
  if (!current.resolved) return earlier;
  earlier.resolved = resolve_behavior({.has_compose_defaults = earlier.has_compose_defaults,
                                       .is_swarm = earlier.is_swarm,
                                       .has_failover_defaults = true,
                                       .volume_folder = current.resolved->instance_folder});
  return earlier;
}

UpdateRow begin_update(const State& state, const StackRow& stack, const std::string& service,
                       core::Index previous, core::WallMs at_ms) {
  // An unfinished update has not shown that its version works, so it is no target for a rollback.
  const UpdateRow* open = find_open_update(stack, service);
  const bool inherits = open != nullptr && open->previous != core::Index{};
  return {.since = next(state.applied),
          .previous = inherits ? open->previous : previous,
          .changed_ms = at_ms};
}

}  // namespace container
