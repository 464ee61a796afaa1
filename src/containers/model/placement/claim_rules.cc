#include "containers/model/placement/claim_rules.h"

#include <algorithm>

#include "containers/model/run/one_off_writers.h"
#include "containers/model/spec/groups.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// A one-off run belongs to the group of the service that it was made from.
const Group* find_claiming_group(const State& state, InstanceKey instance) {
  if (const DeployCause& cause = state.stacks.at(instance.stack).cause;
      cause.kind == DeployCause::Kind::run) {
    const std::size_t dot = cause.service.find('.');
    instance = {cause.service.substr(0, dot), cause.service.substr(dot + 1), 1};
  }
  return find_group(state, instance);
}

/// Whether `other` may write to a path from the node on which the placed `holder` does. A deploy
/// refuses replicas that would do so without consent.
bool may_write_together(const State& state, const InstanceKey& holder, const InstanceKey& other) {
  const auto has_consent = [&state](const InstanceKey& instance) {
    const ServiceSpec& service = *find_spec(state, instance);
    return !service.second_writer_of.empty() || !service.runs_once;
  };
  const std::string owner = owning_stack(state, holder.stack);
  if (owner != owning_stack(state, other.stack) || !state.stacks.contains(owner)) return false;
  const bool has_groups = state.stacks.at(owner).spec.behavior().groups_by_path;
  if (holder.stack == other.stack) return has_groups;
  return (has_consent(holder) && has_consent(other)) ||
         (has_groups && has_finished(state.instances.at(holder)));
}

}  // namespace

std::vector<Claim> claims_of(const State& state, const InstanceKey& instance,
                             const std::map<std::string, Drive>& drives) {
  if (drives.empty()) return {};
  ServiceSpec mounted;
  mounted.may_share_writers = find_spec(state, instance)->may_share_writers;
  mounted.mounts = drive_mounts_of(state, instance);
  std::vector<Claim> claims = write_claims_of(mounted, drives);
  const Group* group = find_claiming_group(state, instance);
  if (group == nullptr) return claims;
  const std::vector<Claim> own = claims;
  for (const Storage& path : group->drive_paths) {
    const auto drive = drives.find(path.drive);
    if (drive == drives.end() || !drive->second.is_replicated) continue;
    if (std::ranges::count(own, Claim{path.drive, path.path}) > 0) continue;
    claims.push_back({.drive = path.drive, .path = path.path, .is_member = true});
  }
  std::ranges::sort(claims);
  return claims;
}

std::optional<Run> find_blocker(const State& state, const InstanceKey& instance, core::NodeId node,
                                const std::vector<Claim>& claims) {
  return find_writer(state.writers, claims, [&](const Writer& holder, const Claim& wanted) {
    if (node_of(state, holder.run) != node) return false;
    if (holder.claim.is_member || wanted.is_member) return true;
    return !state.leaving.contains(holder.run) &&
           may_write_together(state, holder.run.instance, instance);
  });
}

core::NodeId node_of(const State& state, const Run& run) {
  const auto leaving = state.leaving.find(run);
  return leaving != state.leaving.end() ? leaving->second.node
                                        : state.instances.at(run.instance).node;
}

std::optional<InstanceKey> find_one_off_member(const State& state, const InstanceKey& instance) {
  const auto is_no_obstacle = [&state](const Writer& holder, const Claim&) {
    return state.leaving.contains(holder.run) ||
           !find_spec(state, holder.run.instance)->runs_once ||
           has_finished(state.instances.at(holder.run.instance));
  };
  const auto run = find_writer(state.writers, state.instances.at(instance).claims, is_no_obstacle);
  return run && run->instance != instance ? std::optional(run->instance) : std::nullopt;
}

std::map<std::string, Drive> replicated_drives(const State& state) {
  std::map<std::string, Drive> drives;
  for (const auto& [id, node] : state.nodes) {
    for (const auto& [name, drive] : node.facts.drives) {
      if (drive.is_replicated) drives.emplace(name, drive);
    }
  }
  return drives;
}

}  // namespace container
