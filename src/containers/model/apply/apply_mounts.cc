#include <algorithm>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/placement/runs.h"
#include "containers/model/state/events.h"
#include "containers/model/state/features.h"
#include "containers/model/state/names.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

NodeRow& member_or_removed(State& state, core::NodeId id) {
  return state.nodes.contains(id) ? state.nodes.at(id) : state.removed.at(id);
}

bool can_have_mount_row(const State& state, const std::string& drive) {
  return state.cluster.supports(feature::kStorageFencing) && is_node_name(drive);
}

bool uses_drive(const State& state, const InstanceKey& key, const std::vector<Claim>& claims,
                const std::string& drive) {
  const ServiceSpec* spec = find_spec(state, key);
  const auto is_on_drive = [&](const Mount& mount) {
    return mount.kind == MountKind::drive && mount.source == drive;
  };
  return drives_of(claims).contains(drive) ||
         (spec != nullptr && std::ranges::any_of(spec->mounts, is_on_drive));
}

/// Null: the value is invalid.
const char* fence_reason(FenceCause cause) {
  switch (cause) {
    case FenceCause::stop_timeout: return "a container that writes to the drive did not stop";
    case FenceCause::flush_timeout: return "the node could not flush a stopped container's writes";
    case FenceCause::mount_lost: return "that mount no longer works";
  }
  return nullptr;
}

}  // namespace

Outcome begin_fence(State& state, core::NodeId id, const std::string& drive, const char* reason,
                    core::WallMs at_ms) {
  NodeRow& node = member_or_removed(state, id);
  MountRow& mount = node.mounts[drive];
  if (mount.phase != MountPhase::active) return {.verdict = Verdict::redundant};

  mount.phase = MountPhase::fencing;
  mount.version = next(state.applied);
  node.facts.drives.erase(drive);
  for (auto& [key, row] : state.instances) {
    if (row.node != id || !uses_drive(state, key, row.claims, drive)) continue;
    const Seen result = row.seen;
    withdraw(state, key, row, Exit::at_once);
    if (result.state == RunState::completed && is_completed(row)) row.seen = result;
  }
  for (auto& [run, row] : state.leaving) {
    if (row.node != id || !uses_drive(state, run.instance, row.claims, drive)) continue;
    row.fenced_drives.push_back(drive);
    row.is_serving = false;
  }
  note(state, at_ms, "drive-fencing", drive, node.name, reason);
  return {};
}

Outcome apply_one(State& state, const AttachMount& command) {
  if (!can_have_mount_row(state, command.drive)) return {.verdict = Verdict::invalid};
  const core::NodeId id = command.life.node;
  if (is_attached(state, id, command.drive, command.client)) return {.verdict = Verdict::redundant};
  const MountRow& before = mount_of(state, id, command.drive);
  const bool is_fenced_client = !command.client.empty() && command.client == before.client;
  if (before.version != command.seen || is_fenced_client ||
      is_mount_in_use(state, id, command.drive)) {
    return {.verdict = Verdict::changed_since};
  }

  NodeRow& node = state.nodes.at(id);
  node.mounts[command.drive] = {command.client, MountPhase::active, next(state.applied)};
  node.facts.drives.erase(command.drive);  // The node's next report has the new client.
  note(state, command.at_ms, "drive-attached", node.name, command.drive,
       command.client.empty() ? " again" : " as client " + command.client);
  return {};
}

Outcome apply_one(State& state, const RequestFence& command) {
  const char* reason = fence_reason(command.cause);
  if (!can_have_mount_row(state, command.drive) || reason == nullptr) {
    return {.verdict = Verdict::invalid};
  }
  if (mount_of(state, command.life.node, command.drive).version != command.seen) {
    return {.verdict = Verdict::changed_since};
  }
  return begin_fence(state, command.life.node, command.drive, reason, command.at_ms);
}

Outcome apply_one(State& state, const BeginFence& command) {
  if (!can_have_mount_row(state, command.drive)) return {.verdict = Verdict::invalid};
  const NodeRow* node = find_node(state, command.node);
  if (node == nullptr) return {.verdict = Verdict::not_found};
  if (node->is_reachable || node->flagged != command.flagged) {
    return {.verdict = Verdict::changed_since};
  }
  return begin_fence(state, command.node, command.drive, "the node is unreachable", command.at_ms);
}

Outcome apply_one(State& state, const CompleteFence& command) {
  const MountRow& mount = mount_of(state, command.node, command.drive);
  if (mount.phase == MountPhase::active || mount.version != command.seen) {
    return {.verdict = Verdict::changed_since};
  }
  if (mount.phase == MountPhase::fenced) return {.verdict = Verdict::redundant};

  NodeRow& node = member_or_removed(state, command.node);
  node.mounts.at(command.drive).phase = MountPhase::fenced;
  note(state, command.at_ms, "drive-fenced", command.drive, node.name,
       mount.client.empty() ? "" : ", client " + mount.client);
  return {};
}

Outcome apply_one(State& state, const ReleaseFencedClaims& command) {
  const auto leaving = state.leaving.find(command.run);
  if (leaving == state.leaving.end()) return {.verdict = Verdict::not_found};
  Verdict verdict = Verdict::redundant;
  for (const std::string& drive : drives_of(leaving->second.claims)) {
    if (mount_of(state, leaving->second.node, drive).phase != MountPhase::fenced) continue;
    drop_claims_on(state, leaving, drive);
    verdict = Verdict::applied;
  }
  return {.verdict = verdict};
}

}  // namespace container
