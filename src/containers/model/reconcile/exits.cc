#include "containers/model/reconcile/exits.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "containers/model/reconcile/conditions.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {

bool keeps_manual_stops(const State& state, const InstanceKey& instance) {
  const auto stack = state.stacks.find(instance.stack);
  return stack != state.stacks.end() && stack->second.spec.behavior().keeps_manual_stops;
}

bool awaits_user(const State& state, const Found& found) {
  const auto row = state.instances.find(found.run.instance);
  if (row == state.instances.end()) return false;
  return (found.is_stopped_by_user && keeps_manual_stops(state, row->first)) ||
         (row->second.epoch == found.run.epoch && row->second.seen.is_stopped_by_user);
}

Seen stopped_by_user(const Run& run, const std::string& container) {
  return {
      .state = RunState::stopped,
      .container = container,
      .why = fmt::format("it was stopped with `docker stop`; run `docker start` on its node, or "
                         "`clouduler service restart {}.{}`",
                         run.instance.stack, run.instance.service),
      .is_stopped_by_user = true};
}

Seen describe_exit(const ServiceSpec& service, const InstanceRow& row, const Found& found,
                   const Tries::Row& tried) {
  const RestartPolicy& policy = service.restart;
  const bool is_tried_out = policy.most_attempts > 0 && tried.restarts > policy.most_attempts;
  const bool has_failed = found.exit_code != 0;
  const bool goes_on = !is_tried_out && (policy.when == RestartWhen::always ||
                                         (policy.when == RestartWhen::failed && has_failed));
  Seen seen{.state = RunState::waiting,
            .container = found.id,
            .why = fmt::format("the container exited with code {}{}", found.exit_code,
                               found.was_out_of_memory ? " because it ran out of memory" : ""),
            .exit_code = found.exit_code,
            // With the same container, only this number shows that an exit is new.
            .restarts = found.reruns > 0 ? tried.restarts : std::bit_floor(tried.restarts)};
  if (!goes_on) seen.state = has_failed ? RunState::failed : RunState::completed;
  // The container ran an earlier version, so the current version is still to run.
  if (row.is_outdated) seen.state = RunState::stopped;
  return seen;
}

void add_crashes(const Seen& before, const Tries::Row& tried, Seen& seen) {
  const bool is_last_exit = seen.state == RunState::failed || seen.state == RunState::completed;
  const bool is_known = tried.crashes >= before.crashes && !is_last_exit;
  seen.crashes = is_known ? tried.crashes : before.crashes;
  seen.crash_exit_code = is_known ? tried.crash_exit_code : before.crash_exit_code;
  seen.was_out_of_memory =
      is_known || is_last_exit ? tried.was_out_of_memory : before.was_out_of_memory;
}

bool may_rerun(const ReconcileFacts& facts, const Run& run) {
  const StackSpec& stack = facts.state.stacks.at(run.instance.stack).spec;
  if (!stack.behavior().reruns_containers) return false;
  // Fencing relies on an exited container to stay exited. The links in a subpath are checked only
  // for a new container.
  const ServiceSpec& service = *find_spec(facts.state, run.instance);
  const auto has_subpath = [](const Mount& mount) { return !mount.subpath.empty(); };
  if (!drive_mounts_of(facts.state, run.instance).empty() ||
      std::ranges::any_of(service.mounts, has_subpath)) {
    return false;
  }
  // The others would stay in the old network namespace. A new container replaces them too.
  const auto joins_it = [&run](const auto& other) {
    return network_owner(other.second) == run.instance.service;
  };
  return std::ranges::none_of(stack.services, joins_it) &&
         find_obstacle(facts.state, run, facts.drives, facts.has_guard, false).empty();
}

bool may_have_rerun(const State& state, const InstanceKey& instance) {
  const auto stack = state.stacks.find(instance.stack);
  if (stack == state.stacks.end() || !stack->second.spec.behavior().reruns_containers) return false;
  const ServiceSpec* service = find_spec(state, instance);
  return service == nullptr ||
         (service->restart.when != RestartWhen::never && drive_mounts_of(state, instance).empty());
}

}  // namespace container
