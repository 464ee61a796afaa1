#include "containers/model/reconcile/conditions.h"

#include <fmt/format.h>

#include <set>

#include "containers/model/apply/generation.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/state/run_status.h"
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
    case AwaitUntil::started: return has_running_container(row.seen);
    case AwaitUntil::healthy: return state == RunState::running && is_health_known(cluster, row);
    case AwaitUntil::completed: return false;
  }
  return false;
}

/// The version that an automatic rollback restores has run without the job that failed.
bool is_excused_by_rollback(const StackRow& stack, const std::string& service,
                            const Dependency& dependency, const InstanceRow& job) {
  const auto update = stack.updates.find(service);
  return dependency.until == AwaitUntil::completed && update != stack.updates.end() &&
         is_rollback(update->second.phase) && !update->second.why.empty() &&
         !lasting_failure(job.seen).empty();
}

bool is_completed_job(const State& state, const std::string& stack, const Dependency& dependency) {
  const auto job = state.instances.find({stack, dependency.service, 1});
  return dependency.until == AwaitUntil::completed && job != state.instances.end() &&
         is_completed(job->second);
}

/// Docker compose runs a job again at each start, after the job's dependencies. A completed job
/// does not run again here, so its dependents wait for those dependencies themselves.
std::vector<Dependency> effective_dependencies(const State& state, const InstanceKey& instance) {
  const StackRow& stack = state.stacks.at(instance.stack);
  std::vector<Dependency> all = stack.spec.services.at(instance.service).depends_on;
  if (!stack.spec.behavior().awaits_job_dependencies) return all;
  std::set<std::string> jobs;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Dependency job = all[i];
    if (!is_completed_job(state, instance.stack, job) || !jobs.insert(job.service).second) continue;
    for (Dependency inherited : stack.spec.services.at(job.service).depends_on) {
      inherited.is_required = inherited.is_required && job.is_required;
      all.push_back(std::move(inherited));
    }
  }
  return all;
}

/// After a power cut, the state still has the health from before it.
std::string find_stale_dependency(const State& state, const InstanceKey& instance,
                                  core::NodeId node) {
  if (!state.nodes.contains(node)) return "";
  for (const Dependency& dependency : effective_dependencies(state, instance)) {
    const auto end = state.instances.upper_bound({instance.stack, dependency.service, ~0ULL});
    for (auto at = state.instances.lower_bound({instance.stack, dependency.service, 0}); at != end;
         ++at) {
      const NodeRow* other = find_node(state, at->second.node);
      if (other == nullptr || !has_running_container(at->second.seen)) continue;
      if (other->facts.reported_since >= state.nodes.at(node).started) continue;
      return fmt::format("waiting for node {} to confirm that {} runs", other->name,
                         text_of(at->first));
    }
  }
  return "";
}

}  // namespace

std::string lasting_failure(const Seen& seen) {
  constexpr std::uint32_t kFailedAttempts = 4;  // A power of two, as Seen::restarts is rounded.
  if (seen.state == RunState::unhealthy) return "fails its health check";
  const bool repeats = seen.state == RunState::waiting && seen.restarts >= kFailedAttempts;
  if (repeats && seen.container.empty()) return "cannot be started: " + seen.why;
  if (!repeats && seen.state != RunState::failed) return "";
  return fmt::format("exited with code {}", seen.exit_code);
}

std::vector<UnmetDependency> unmet_dependencies(const State& state, const InstanceKey& instance) {
  std::vector<UnmetDependency> unmet;
  const StackRow& stack = state.stacks.at(instance.stack);
  const bool excuses_jobs = state.cluster.supports(feature::kComposeParity);
  for (const Dependency& dependency : effective_dependencies(state, instance)) {
    // A stopped service is not waited for, like one without replicas.
    if (is_stopped(stack, dependency.service)) continue;
    const InstanceKey first{instance.stack, dependency.service, 0};
    const auto begin = state.instances.lower_bound(first);
    const auto end = state.instances.upper_bound({instance.stack, dependency.service, ~0ULL});
    for (auto at = begin; at != end; ++at) {
      const auto& [key, row] = *at;
      const bool may_run_again = is_completed(row) && awaits_follow(state, key);
      if (!may_run_again && is_met(state, row, dependency.until)) continue;
      if (!dependency.is_required && has_failed(row)) continue;
      if (excuses_jobs && is_excused_by_rollback(stack, instance.service, dependency, row))
        continue;
      unmet.push_back({key, dependency.until, &row});
    }
    if (begin != end || !dependency.is_required) continue;
    // As in compose, a service that is switched off with `replicas: 0` is not waited for.
    const ServiceSpec* other = find_spec(state, first);
    if (other != nullptr && !other->is_global && other->replicas == 0) continue;
    unmet.push_back({first, dependency.until});
  }
  return unmet;
}

std::string find_awaited_dependency(const State& state, const InstanceKey& instance) {
  const std::vector<UnmetDependency> unmet = unmet_dependencies(state, instance);
  if (unmet.empty()) return "";
  const UnmetDependency& first = unmet.front();
  if (first.row == nullptr) {
    return fmt::format("waiting for service {}, which has no instances", first.instance.service);
  }
  return fmt::format("waiting for {} {}", text_of(first.instance), verb_of(first.until));
}

std::string find_obstacle(const State& state, const Run& run,
                          const std::map<std::string, Drive>& drives, bool has_guard,
                          bool waits_for_others) {
  const ServiceSpec* spec = find_spec(state, run.instance);
  const auto row = state.instances.find(run.instance);
  if (spec == nullptr || row == state.instances.end()) {
    return "the service was removed from the stack";
  }
  for (const Mount& mount : drive_mounts_of(state, run.instance)) {
    // Never on an empty folder where a drive should be (rule Q42).
    if (!drives.contains(mount.source)) {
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
  if (!waits_for_others) return "";
  std::string awaited = find_awaited_dependency(state, run.instance);
  return awaited.empty() ? find_stale_dependency(state, run.instance, row->second.node) : awaited;
}

}  // namespace container
