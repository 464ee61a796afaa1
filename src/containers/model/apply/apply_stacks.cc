#include <algorithm>
#include <bit>
#include <set>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/apply/check_stack.h"
#include "containers/model/network/allocation.h"
#include "containers/model/network/deploy_choice.h"
#include "containers/model/network/name_views.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/placement/homes.h"
#include "containers/model/placement/runs.h"
#include "containers/model/rollout/dependents.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/rollout/stop_order.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/events.h"
#include "containers/model/state/features.h"
#include "containers/model/state/files.h"
#include "containers/model/volumes/binds/follow_source.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/model/volumes/volume_users.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

using Instances = std::map<InstanceKey, InstanceRow>;

/// Whether the containers of a service stay as they are when its stack changes.
bool stays(const StackRow& before, const DeployStack& command, const std::string& service) {
  const auto found = before.spec.services.find(service);
  const auto has = command.spec.services.find(service);
  if (found == before.spec.services.end() || has == command.spec.services.end()) return false;
  ServiceSpec had = found->second;
  const Words& kept = command.kept_environments;
  if (command.seen == before.version &&
      std::find(kept.begin(), kept.end(), service) != kept.end()) {
    had.environment = has->second.environment;
    had.sealed_environment = has->second.sealed_environment;
  }
  return makes_same_containers(had, has->second) &&
         has_same_parts(before.spec, command.spec, has->second);
}

/// Below kVolumeRows, a changed `name` of a volume applies only to later containers.
bool has_same_storage(const State& state, const DeployStack& command, const ServiceSpec& service) {
  const StackSpec& before = state.stacks.at(command.name).spec;
  return !state.cluster.supports(feature::kVolumeRows) ||
         std::ranges::all_of(service.mounts, [&](const Mount& mount) {
           return storage_of(before, command.name, mount) ==
                  storage_of(command.spec, command.name, mount);
         });
}

/// Only a version from below kSealedEnvironments has them.
bool has_unencrypted_values(const StackRow& stack) {
  return !stack.variables.empty() || std::ranges::any_of(stack.spec.services, [](const auto& one) {
    return !one.second.environment.empty();
  });
}

/// Spares a version that a container still runs, because holding that container needs its spec.
void drop_oldest_version(const State& state, const std::string& stack, StackRow& row) {
  std::set<core::Index> running;
  for (const auto& [key, instance] : state.instances) {
    if (key.stack == stack && instance.is_outdated) running.insert(instance.matched);
  }
  const auto unused = std::ranges::find_if(
      row.history, [&running](const auto& one) { return !running.contains(one->version); });
  const bool spares =
      state.cluster.supports(feature::kComposeParity) && unused < row.history.end() - 1;
  row.history.erase(spares ? unused : row.history.begin());
}

/// A changed source restarts the service, and can break it like a changed definition.
bool follows_new_source(const State& state, const DeployStack& command,
                        const std::string& service) {
  const StackRow& before = state.stacks.at(command.name);
  const auto is_followed = [&](const auto& bind) {
    return before.follows_sources && std::ranges::count(command.followed, bind.second) > 0;
  };
  return std::ranges::any_of(
      reseeded_binds(state, command.name, before.spec, command.spec, service), is_followed);
}

/// Adds to `after` the history of the deployed stack, and an update for each service that changes.
void record_rollout(const State& state, const DeployStack& command,
                    const std::set<std::string>& same, StackRow& after) {
  const std::string& stack = command.name;
  const DeployCause& cause = command.cause;
  const StackRow& before = state.stacks.at(stack);
  using Kind = DeployCause::Kind;
  after.history = before.history;
  // A series of scale commands must not push the deploys out of the history.
  const bool is_rescaled = before.cause.kind == Kind::scale && cause.kind == Kind::scale;
  // The deploy that encrypts a stack's values must leave no readable copy.
  const bool is_encrypting = has_unencrypted_values(before) && !has_unencrypted_values(after);
  if (!is_rescaled && !is_encrypting) {
    after.history.emplace_back(StackVersion{before.version, before.spec, before.source,
                                            before.variables, before.deployed_ms, before.inputs,
                                            before.cause});
  }
  if (after.history.size() > kKeptVersions) drop_oldest_version(state, stack, after);
  for (const auto& [name, service] : after.spec.services) {
    const auto had = before.spec.services.find(name);
    if (had == before.spec.services.end()) continue;
    if (same.contains(name) && had->second.constraints == service.constraints &&
        !follows_new_source(state, command, name)) {
      if (before.updates.contains(name)) after.updates[name] = before.updates.at(name);
    } else if (cause.kind == Kind::rollback || cause.kind == Kind::automatic_rollback) {
      after.updates[name] = {.since = after.version,
                             .phase = UpdatePhase::rolling_back,
                             .changed_ms = after.deployed_ms,
                             .rollback = rollback_pace(had->second, service)};
    } else {
      // A restart with a dependency has no earlier definition to return to.
      const bool is_restart = restarts_with_dependency(before.spec, after.spec, name) &&
                              has_same_containers(before.spec, after.spec, name);
      after.updates[name] = begin_update(
          state, before, name, is_restart ? core::Index{} : before.version, after.deployed_ms);
    }
  }
}

/// Whether an external config or secret of the service has changed since the run was placed.
bool has_old_file(const State& state, const StackSpec& stack, const ServiceSpec& service,
                  const InstanceRow& instance) {
  return state.cluster.supports(feature::kComposeParity) &&
         std::ranges::any_of(service.files, [&](const FileUse& use) {
           const auto file = state.files.find(kept_file(stack, use));
           return file != state.files.end() && core::raw(file->second.version) > instance.epoch;
         });
}

/// Renews a placed instance if it does not match `after`. `is_same`: it matches if it matched
/// before.
void carry_over(State& state, const InstanceKey& key, InstanceRow& instance, const StackRow& after,
                bool is_same) {
  const StackRow& before = state.stacks.at(key.stack);
  const auto wanted = after.spec.services.find(key.service);
  if (wanted == after.spec.services.end()) return withdraw(state, key, instance, Exit::at_once);
  const bool may_stay =
      satisfies(instance.node, state.nodes.at(instance.node), wanted->second.constraints);
  // From level 3 on others go on meanwhile here, too: no node may suit them as they are to be.
  if (!may_stay && !state.cluster.supports(feature::kKeptHomes)) {
    return withdraw(state, key, instance);
  }
  const core::Index matched = instance.is_outdated ? instance.matched : before.version;
  const StackVersion* origin = instance.is_outdated ? find_version(before, matched) : nullptr;
  const bool is_restored = after.cause.kind == DeployCause::Kind::automatic_rollback &&
                           after.cause.service == key.service;
  if (may_stay && origin != nullptr && has_same_containers(origin->spec, after.spec, key.service) &&
      !has_old_file(state, after.spec, wanted->second, instance) &&
      (is_restored || !restarts_with_dependency(origin->spec, after.spec, key.service))) {
    instance.is_outdated = false;  // A rollback: the update had not reached this instance.
    instance.matched = {};
  } else if (!may_stay || !is_same) {
    const bool awaits_dependencies =
        may_stay &&
        may_outlast_dependencies(state, key.stack, before.spec, after.spec, key.service);
    renew(state, key, instance, wanted->second, pace_of(after, key.service), awaits_dependencies);
    const bool is_recorded = state.cluster.supports(feature::kOperations);
    if (instance.is_outdated && is_recorded) instance.matched = matched;
  }
}

/// Takes the stack's instances, and what they completed, over to the version `after`.
void supersede(State& state, const DeployStack& command, StackRow& after) {
  const StackRow& before = state.stacks.at(command.name);
  std::set<std::string> same;
  for (const auto& [name, service] : command.spec.services) {
    if (stays(before, command, name) && has_same_storage(state, command, service) &&
        !restarts_with_dependency(before.spec, command.spec, name)) {
      same.insert(name);
    }
  }
  if (state.cluster.supports(feature::kOperations)) {
    record_rollout(state, command, same, after);
  }
  for (auto& [key, instance] : stack_instances(state, command.name)) {
    const bool is_same = same.contains(key.service);
    if (is_same && is_completed(instance)) instance.completed = after.version;
    instance.version = after.version;
    if (instance.node != core::NodeId{}) carry_over(state, key, instance, after, is_same);
  }
}

void note_report(State& state, const InstanceKey& key, const Seen& before, const Seen& seen) {
  if (seen.state == RunState::unhealthy && state.cluster.supports(feature::kOperations) &&
      (before.state != seen.state || before.container != seen.container)) {
    note(state, seen.at_ms, "instance-unhealthy", text_of(key),
         find_spec(state, key)->replaces_unhealthy ? " and will be replaced" : "");
  }
  // A crash loop must not push all other events out.
  if (std::bit_floor(seen.crashes) > before.crashes) {
    note(state, seen.at_ms, "instance-restarted", text_of(key), seen.crash_exit_code,
         fmt::format("{} (restart {})", seen.was_out_of_memory ? "; it ran out of memory" : "",
                     seen.crashes));
  }
  if (seen.is_stopped_by_user && !before.is_stopped_by_user) {
    note(state, seen.at_ms, "instance-stopped", text_of(key));
  }
  const bool has_failed = seen.state == RunState::failed;
  if ((has_failed || seen.state == RunState::completed) && before.state != seen.state) {
    note(state, seen.at_ms,
         has_failed ? EventName<3>("instance-failed") : EventName<3>("instance-completed"),
         text_of(key), name_of(seen.state), seen.exit_code);
  }
}

/// Those that keep nothing on their node any more may go anywhere. Since level 3 their homes are
/// remembered: who takes a volume out of a compose file may put it in again.
void forget_homes(State& state, const std::string& stack) {
  if (state.cluster.supports(feature::kKeptHomes)) return;
  std::erase_if(state.homes, [&](const auto& home) {
    const ServiceSpec* spec = home.first.stack == stack ? find_spec(state, home.first) : nullptr;
    return spec != nullptr && !is_tied(*spec);
  });
}

/// The stopped services and the bind setting of a stack that has no earlier version.
StackRow first_operator_state(const State& state, const DeployStack& command) {
  StackRow row;
  row.stopped = command.stopped_services;
  row.follows_sources = state.cluster.supports(feature::kVolumeRows) && !command.ignores_sources;
  return row;
}

void carry_operator_state(const StackRow& before, StackRow& after) {
  after.follows_sources = before.follows_sources;
  after.is_stopped = after.is_stopped || before.is_stopped;
  for (const std::string& name : before.stopped) {
    if (after.spec.services.contains(name)) after.stopped.push_back(name);
  }
}

/// Whether a service that the deploy may be renaming has got a volume that its plan did not see.
bool has_unplanned_volume(const State& state, const DeployStack& command) {
  const auto is_added = [&](const auto& service) {
    return find_spec(state, {command.name, service.first, 1}) == nullptr;
  };
  const core::Index seen = command.volumes.seen;
  if (seen == core::Index{} || std::ranges::none_of(command.spec.services, is_added)) return false;
  for (const InstanceKey& instance : instances_with_volumes(state.volumes, command.name)) {
    if (command.spec.services.contains(instance.service)) continue;
    for (const auto& [target, name] : instance_volumes_of(state.volumes, instance)) {
      const VolumeRow& row = copies_of(state.volumes, name).front().second;
      if (row.phase != VolumePhase::expected && row.changed > seen) return true;
    }
  }
  return false;
}

/// Whether the stack is as the command leaves it. A deploy that was applied after the command's
/// plan counts as the command itself, which its proposer may repeat.
bool is_deployed(const State& state, const DeployStack& command) {
  const auto found = state.stacks.find(command.name);
  if (found == state.stacks.end()) return false;
  const StackRow& row = found->second;
  return row.spec == command.spec && row.source == command.source &&
         row.variables == command.variables && row.inputs == command.inputs &&
         (command.volumes.empty() || row.version > command.volumes.seen) &&
         (!command.stops || row.is_stopped) && std::ranges::includes(state.homes, command.homes);
}

/// Requires that the command's mounts are resolved.
Outcome deploy_resolved(State& state, const DeployStack& command) {
  const auto found = state.stacks.find(command.name);
  const bool is_there = found != state.stacks.end();
  if (is_deployed(state, command)) {
    return {.verdict = Verdict::redundant, .value = core::raw(found->second.version)};
  }
  if (is_there && command.is_new) return {.verdict = Verdict::changed_since};
  if (command.base != core::Index{} && (!is_there || found->second.version != command.base)) {
    return {.verdict = Verdict::changed_since};
  }
  // A new version would run the command of a `service run` again.
  if (is_there && found->second.cause.kind == DeployCause::Kind::run) {
    return {.verdict = Verdict::exists};
  }
  if (!check(state, command.name, command.spec)) return {.verdict = Verdict::invalid};

  change_volumes(state, command.volumes, command.at_ms);
  if (state.cluster.supports(feature::kInheritedHomes)) {
    state.homes.merge(inherited_homes(state, command.name, command.spec));
  }
  state.network = *networks_after_deploy(state, command.name, command.spec);
  const core::Index version = next(state.applied);
  StackRow row{.version = version,
               .spec = command.spec,
               .source = command.source,
               .variables = command.variables,
               .deployed_ms = command.at_ms,
               .inputs = command.inputs,
               .cause = command.cause,
               .is_stopped = command.stops};
  if (is_there) carry_operator_state(found->second, row);
  if (!is_there) carry_operator_state(first_operator_state(state, command), row);
  if (is_there) supersede(state, command, row);
  state.stacks.insert_or_assign(command.name, std::move(row));
  derive_groups(state, command.name);
  mark_driver_volumes(state, command.name);
  settle_slots(state, command.name);
  if (command.stops) withdraw_stopped(state, command.name);
  settle_homes(state, command.homes);
  if (state.cluster.supports(feature::kFailoverGroups)) refresh_claims(state, command.name);
  forget_homes(state, command.name);
  if (command.cause.kind != DeployCause::Kind::run) note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "stack-deployed", command.name);
  return {.verdict = Verdict::applied, .value = core::raw(version)};
}

}  // namespace

Outcome apply_one(State& state, const DeployStack& command) {
  if (!state.cluster.supports(feature::kVolumeRows)) return deploy_resolved(state, command);
  if (!is_current(state.volumes, command.volumes) || has_unplanned_volume(state, command)) {
    if (is_deployed(state, command)) return deploy_resolved(state, command);
    return {.verdict = Verdict::changed_since};
  }
  // The proposer may have taken the spec from the history, or from a view before a volume moved or
  // a network was created.
  VolumeTable volumes = state.volumes;
  edit_volumes(volumes, command.volumes, state.cluster.identity, next(state.applied));
  DeployStack resolved = command;
  resolve_volumes(volumes, resolved.name, resolved.spec);
  if (state.cluster.supports(feature::kLateNetworkNames)) {
    avoid_cluster_names(state, resolved.name, resolved.spec);
  }
  Outcome outcome = deploy_resolved(state, resolved);
  if (outcome.holds() && mark_followed_binds(state, command.name, command.followed)) {
    outcome.verdict = Verdict::applied;
  }
  return outcome;
}

Outcome apply_one(State& state, const RemoveStack& command) {
  if (!state.stacks.contains(command.name)) return {.verdict = Verdict::not_found};

  for (auto [at, end] = stack_instances(state, command.name); at != end;) {
    withdraw(state, at->first, at->second, Exit::at_once);
    at = state.instances.erase(at);
  }
  order_stops(state, command.name);
  for (auto& [run, row] : state.leaving) {
    if (run.instance.stack != command.name || !state.cluster.supports(feature::kComposeParity)) {
      continue;
    }
    if (row.names.empty()) row.names = names_of_leaving(state, run.instance, row.addresses);
  }
  state.network = *networks_after_deploy(state, command.name, StackSpec());
  if (state.stacks.at(command.name).cause.kind == DeployCause::Kind::run) {
    std::erase_if(state.homes, [&](const auto& home) { return home.first.stack == command.name; });
    forget_volumes_of_run(state, command.name);
  } else {
    std::erase_if(state.volumes.aliases, [&](const auto& alias) {
      return alias.second.starts_with(command.name + "_") &&
             copies_of(state.volumes, alias.second).empty();
    });
    note_backup_change(state, command.at_ms);
  }
  state.stacks.erase(command.name);
  state.groups.erase(command.name);
  note(state, command.at_ms, "stack-removed", command.name);
  return {};
}

Outcome apply_one(State& state, const MoveInstance& command) {
  const auto found = state.instances.find(command.instance);
  const auto to = state.nodes.find(command.to);
  if (found == state.instances.end() || to == state.nodes.end()) {
    return {.verdict = Verdict::not_found};
  }
  const StackSpec& stack = state.stacks.at(command.instance.stack).spec;
  if (stack.services.at(command.instance.service).is_global) return {.verdict = Verdict::invalid};
  if (found->second.epoch != command.epoch || is_completed(found->second) ||
      !takes_work(to->second)) {
    return {.verdict = Verdict::changed_since};
  }
  const core::NodeId goes_to =
      found->second.node == core::NodeId{} ? found->second.wanted : found->second.node;
  if (goes_to == command.to) return {.verdict = Verdict::redundant};

  std::vector<Instances::iterator> group;
  for (const InstanceKey& key : beside(state, command.instance)) {
    const auto member = state.instances.find(key);
    const bool leaves_data = !pins_against(state, key, command.to).empty();
    if (!find_missing_drive(state, key, to->second).empty() ||
        (leaves_data && !command.leaves_volumes) || find_driver_pin(state, key, command.to) ||
        !find_hold(state, key).empty() ||
        (state.cluster.supports(feature::kFailoverGroups) && find_one_off_member(state, key))) {
      return {.verdict = Verdict::changed_since};
    }
    if (!is_completed(member->second)) group.push_back(member);
  }
  for (const auto& member : group) {
    if (member->second.node == command.to) continue;
    auto& [key, row] = *member;
    const bool may_serve = starts_first(state, key, row, stack.services.at(key.service),
                                        pace_of(state.stacks.at(key.stack), key.service));
    withdraw(state, key, row, may_serve ? Exit::when_replaced : Exit::after_balancing);
    member->second.wanted = command.to;
    if (!command.leaves_volumes) continue;
    state.homes.erase(key);
    assign_volumes(state, key, command.to);
  }
  note(state, command.at_ms, "instance-moved", text_of(command.instance), to->second.name);
  return {};
}

Outcome apply_one(State& state, const ReportInstances& command) {
  bool changes = false;
  for (const auto& [run, seen] : command.reports) {
    const auto found = state.instances.find(run.instance);
    if (found == state.instances.end() || seen.state > RunState::completed) continue;
    InstanceRow& row = found->second;
    const bool is_its = row.node == command.life.node && row.epoch == run.epoch;
    if (!is_its || row.seen == seen) continue;
    note_report(state, run.instance, row.seen, seen);
    const bool is_of_before = row.is_outdated && state.cluster.supports(feature::kOutdatedEnds);
    if (seen.state == RunState::completed && !is_of_before) row.completed = row.version;
    // For a run that must not be repeated, the container's ID is the record that it may have run.
    const bool keeps_container =
        seen.container.empty() && find_spec(state, run.instance)->runs_once;
    const std::string container = keeps_container ? row.seen.container : seen.container;
    row.seen = seen;
    row.seen.container = container;
    changes = true;
  }
  return {.verdict = changes ? Verdict::applied : Verdict::redundant};
}

}  // namespace container
