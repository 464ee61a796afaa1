#include <algorithm>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/placement/runs.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/state/events.h"
#include "containers/model/volumes/binds/follow_source.h"
#include "containers/model/volumes/volume_table.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

/// Copies the service, with the networks, volumes, configs and secrets that it uses.
void restore_service(const StackSpec& from, const std::string& name, StackSpec& to) {
  const ServiceSpec& service = to.services[name] = from.services.at(name);
  for (const NetworkUse& use : service.networks) {
    to.networks[use.network] = from.networks.at(use.network);
  }
  for (const Mount& mount : service.mounts) {
    if (mount.kind != MountKind::volume || !from.volumes.contains(mount.source)) continue;
    to.volumes[mount.source] = from.volumes.at(mount.source);
  }
  for (const FileUse& use : service.files) {
    if (use.is_secret) {
      to.secrets[use.source] = from.secrets.at(use.source);
    } else {
      to.configs[use.source] = from.configs.at(use.source);
    }
  }
}

/// Makes the service's binds follow their restored sources, which all their users share.
void restore_binds(const State& state, const std::string& service, DeployStack& deploy) {
  const StackSpec& failed = state.stacks.at(deploy.name).spec;
  for (const auto& [index, volume] :
       reseeded_binds(state, deploy.name, failed, deploy.spec, service)) {
    deploy.followed.push_back(volume);
    const Mount restored = deploy.spec.services.at(service).mounts[index];
    const auto storage = storage_of(deploy.spec, deploy.name, restored);
    for (auto& [name, other] : deploy.spec.services) {
      for (Mount& mount : other.mounts) {
        if (storage_of(deploy.spec, deploy.name, mount) != storage) continue;
        mount.upload = restored.upload;
        mount.stored = restored.stored;
        mount.streamed.clear();
      }
    }
  }
}

/// The stack with one service as it was in `previous`. The other services stay, because a
/// downgrade that nobody requested can corrupt their data.
DeployStack automatic_rollback(const State& state, const StackVersion& previous,
                               const SetUpdatePhase& command) {
  const StackRow& stack = state.stacks.at(command.stack);
  DeployStack deploy{.name = command.stack,
                     .spec = stack.spec,
                     .source = stack.source,
                     .variables = stack.variables,
                     .at_ms = command.at_ms,
                     .inputs = stack.inputs,
                     .cause = {.kind = DeployCause::Kind::automatic_rollback,
                               .restores = previous.version,
                               .service = command.service}};
  restore_service(previous.spec, command.service, deploy.spec);
  restore_binds(state, command.service, deploy);
  if (stack.inputs && stack.inputs->replicas.contains(command.service)) {
    deploy.spec.services.at(command.service).replicas = stack.inputs->replicas.at(command.service);
  }
  const bool is_whole = deploy.spec.services == previous.spec.services &&
                        std::ranges::all_of(deploy.spec.services, [&](const auto& one) {
                          return has_same_parts(previous.spec, deploy.spec, one.second);
                        });
  if (is_whole) {
    deploy.spec = restored_spec(previous.spec, stack.spec);
    deploy.source = previous.source;
    deploy.variables = previous.variables;
    deploy.inputs = previous.inputs;
  }
  return deploy;
}

/// False, with no change: the previous version is gone or can no longer be deployed.
bool roll_back(State& state, const SetUpdatePhase& command) {
  const StackRow& stack = state.stacks.at(command.stack);
  const StackVersion* previous = find_version(stack, stack.updates.at(command.service).previous);
  if (previous == nullptr || !previous->spec.services.contains(command.service)) return false;
  const UpdatePace pace = rollback_pace(stack.spec.services.at(command.service),
                                        previous->spec.services.at(command.service));
  const Outcome outcome = apply_one(state, automatic_rollback(state, *previous, command));
  if (outcome.verdict != Verdict::applied) return false;
  state.stacks.at(command.stack).updates[command.service] = {.since = next(state.applied),
                                                             .phase = UpdatePhase::rolling_back,
                                                             .why = command.why,
                                                             .changed_ms = command.at_ms,
                                                             .rollback = pace};
  return true;
}

void note_phase(State& state, const SetUpdatePhase& command, const UpdateRow& update) {
  const auto say = [&](EventName<4> event, const std::string& text) {
    note(state, command.at_ms, event, is_rollback(update.phase) ? "rollback" : "update",
         command.stack, command.service, text);
  };
  if (update.phase == UpdatePhase::rolled_back) {
    say("rollback-completed", "has completed");
  } else if (update.phase == UpdatePhase::completed) {
    say("update-completed", "has completed");
  } else if (update.phase == UpdatePhase::paused || update.phase == UpdatePhase::rollback_paused) {
    say("update-paused", "is paused: " + update.why);
  } else if (update.since == next(state.applied)) {
    say("rollback-started", "has started: " + update.why);
  } else {
    say("update-resumed", "continues");
  }
}

}  // namespace

Outcome apply_one(State& state, const RestartService& command) {
  const ServiceSpec* spec = find_spec(state, {command.stack, command.service, 1});
  if (spec == nullptr) return {.verdict = Verdict::not_found};
  if (spec->runs_once) return {.verdict = Verdict::invalid};

  StackRow& stack = state.stacks.at(command.stack);
  const auto last = stack.updates.find(command.service);
  if (last != stack.updates.end() && last->second.restart_ms == command.at_ms) {
    return {.verdict = Verdict::redundant, .value = core::raw(last->second.since)};
  }
  UpdateRow update = begin_update(state, stack, command.service, {}, command.at_ms);
  update.restart_ms = command.at_ms;
  stack.updates[command.service] = update;
  const auto end = state.instances.upper_bound({command.stack, command.service, ~0ULL});
  for (auto at = state.instances.lower_bound({command.stack, command.service, 0}); at != end;
       ++at) {
    auto& [key, row] = *at;
    row.completed = {};
    if (row.node != core::NodeId{}) renew(state, key, row, *spec, pace_of(stack, command.service));
  }
  note(state, command.at_ms, "service-restarted", command.stack, command.service);
  return {.verdict = Verdict::applied, .value = core::raw(update.since)};
}

Outcome apply_one(State& state, const SetUpdatePhase& command) {
  if (command.phase > UpdatePhase::rolled_back) return {.verdict = Verdict::invalid};
  const auto stack = state.stacks.find(command.stack);
  if (stack == state.stacks.end()) return {.verdict = Verdict::not_found};
  const UpdateRow* open = find_open_update(stack->second, command.service);
  if (open == nullptr || open->since != command.since) return {.verdict = Verdict::changed_since};
  if (open->phase == command.phase) return {.verdict = Verdict::redundant};
  const bool begins_rollback =
      command.phase == UpdatePhase::rolling_back && !is_rollback(open->phase);
  if (!begins_rollback && is_rollback(open->phase) != is_rollback(command.phase)) {
    return {.verdict = Verdict::invalid};
  }
  if (begins_rollback && open->previous == core::Index{})
    return {.verdict = Verdict::changed_since};

  const bool has_rolled_back = begins_rollback && roll_back(state, command);
  UpdateRow& update = stack->second.updates.at(command.service);
  if (begins_rollback && !has_rolled_back) {
    update.previous = {};
    update.phase = UpdatePhase::paused;
    update.why = command.why + "; the previous version cannot be deployed, so there is no rollback";
  } else if (!begins_rollback) {
    update.phase = command.phase;
    // A rollback keeps the reason for which it began.
    if (!is_rollback(command.phase) || !command.why.empty()) update.why = command.why;
  }
  update.changed_ms = command.at_ms;
  note_phase(state, command, update);
  return {};
}

Outcome apply_one(State& state, const ReleaseRun& command) {
  const auto leaving = state.leaving.find(command.run);
  if (leaving == state.leaving.end() || !leaving->second.is_serving) {
    return {.verdict = Verdict::redundant};
  }
  release(state, leaving->first, leaving->second);
  return {};
}

}  // namespace container
