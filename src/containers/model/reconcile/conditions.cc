#include "containers/model/reconcile/conditions.h"

#include <fmt/format.h>

#include "containers/model/apply/generation.h"
#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

const char* verb_of(AwaitUntil until) {
  switch (until) {
    case AwaitUntil::started: return "to start";
    case AwaitUntil::healthy: return "to be healthy";
    case AwaitUntil::completed: return "to complete";
  }
  return "";
}

/// Rule Q43: what was healthy when its Docker last answered may be anything by now.
bool is_health_known(const State& state, const InstanceRow& row) {
  const auto node = state.nodes.find(row.node);
  return node != state.nodes.end() && node->second.facts.has_engine;
}

/// There is no use in waiting for it.
bool has_failed(const InstanceRow& row) {
  return is_completed(row) || row.seen.state == RunState::failed ||
         row.seen.state == RunState::unhealthy;
}

bool is_met(const State& cluster, const InstanceRow& row, AwaitUntil until) {
  if (is_completed(row)) return until != AwaitUntil::healthy;
  const RunState state = row.seen.state;
  switch (until) {
    case AwaitUntil::started:
      return state == RunState::starting || state == RunState::running ||
             state == RunState::unhealthy;
    case AwaitUntil::healthy: return state == RunState::running && is_health_known(cluster, row);
    case AwaitUntil::completed: return false;
  }
  return false;
}

std::string find_dependency(const State& state, const InstanceKey& instance,
                            const ServiceSpec& spec) {
  for (const Dependency& dependency : spec.depends_on) {
    // A stopped service is not waited for, like one without replicas.
    if (is_stopped(state.stacks.at(instance.stack), dependency.service)) continue;
    bool has_any = false;
    for (auto at = state.instances.lower_bound({instance.stack, dependency.service, 0});
         at != state.instances.end() && at->first.stack == instance.stack &&
         at->first.service == dependency.service;
         ++at) {
      has_any = true;
      const bool may_run_again = is_completed(at->second) && awaits_follow(state, at->first);
      if (!may_run_again && is_met(state, at->second, dependency.until)) continue;
      if (!dependency.is_required && has_failed(at->second)) continue;
      return fmt::format("waiting for {} {}", text_of(at->first), verb_of(dependency.until));
    }
    if (has_any || !dependency.is_required) continue;
    // As in compose, a service that is switched off with `replicas: 0` is not waited for.
    const ServiceSpec* other = find_spec(state, {instance.stack, dependency.service, 1});
    if (other != nullptr && !other->is_global && other->replicas == 0) continue;
    return fmt::format("waiting for service {}, which has no instances", dependency.service);
  }
  return {};
}

}  // namespace

std::string find_obstacle(const State& state, const Run& run,
                          const std::map<std::string, Drive>& drives, bool has_guard,
                          bool waits_for_others) {
  const ServiceSpec* spec = find_spec(state, run.instance);
  const auto row = state.instances.find(run.instance);
  if (spec == nullptr || row == state.instances.end()) {
    return "the service was removed from the stack";
  }
  for (const Mount& mount : spec->mounts) {
    // Never on an empty folder where a drive should be (rule Q42).
    if (mount.kind == MountKind::drive && !drives.contains(mount.source)) {
      return fmt::format("drive {} is unavailable on this node; check that it is mounted",
                         mount.source);
    }
  }
  if (!row->second.claims.empty() && !has_guard) {
    return "the service writes to a replicated drive, but this node has no guard to stop the "
           "container if the daemon fails";
  }
  if (const std::string* drive = find_contested_drive(state, row->second.claims)) {
    return fmt::format(
        "waiting for containers from before the forced quorum recovery to stop writing to drive {}",
        *drive);
  }
  if (std::string volume = find_volume_obstacle(state, run); !volume.empty()) return volume;
  return waits_for_others ? find_dependency(state, run.instance, *spec) : std::string();
}

}  // namespace container
