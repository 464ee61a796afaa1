#include "containers/model/state/key_rotation.h"

#include <algorithm>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/state/events.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

bool is_done(const KeyRotation& rotation, core::NodeId node) {
  return std::find(rotation.done.begin(), rotation.done.end(), node) != rotation.done.end();
}

void begin_next_step(State& state, core::WallMs at_ms) {
  KeyRotation& rotation = state.rotation;
  rotation.done.clear();
  if (rotation.step == RotationStep::trust) {
    rotation.step = RotationStep::use;
  } else if (rotation.step == RotationStep::use) {
    rotation.step = RotationStep::retire;
    state.tokens.clear();  // They name the former authority.
  } else {
    rotation = {};
    note(state, at_ms, "keys-rotated");
  }
}

}  // namespace

std::vector<core::NodeId> awaited_by_rotation(const State& state) {
  std::vector<core::NodeId> awaited;
  if (state.rotation.step == RotationStep::none) return awaited;
  for (const auto& [id, node] : state.nodes) {
    if (!is_done(state.rotation, id)) awaited.push_back(id);
  }
  return awaited;
}

Outcome apply_one(State& state, const RotateKeys& command) {
  if (command.authority.empty()) return {.verdict = Verdict::invalid};
  if (command.authority == state.rotation.authority) return {.verdict = Verdict::redundant};
  if (state.rotation.step > RotationStep::trust) return {.verdict = Verdict::exists};

  state.rotation = {.authority = command.authority, .step = RotationStep::trust};
  note(state, command.at_ms, "keys-rotating");
  return {};
}

Outcome apply_one(State& state, const ReportRotation& command) {
  KeyRotation& rotation = state.rotation;
  if (command.step == RotationStep::none) return {.verdict = Verdict::invalid};
  if (!state.nodes.contains(command.node)) return {.verdict = Verdict::not_found};
  if (command.authority != rotation.authority || command.step != rotation.step) {
    return {.verdict = Verdict::changed_since};
  }
  // Said again it still counts if the last one that was waited for has been removed.
  const bool is_new = !is_done(rotation, command.node);
  if (!is_new && !awaited_by_rotation(state).empty()) return {.verdict = Verdict::redundant};

  if (is_new) rotation.done.push_back(command.node);
  const RecoveryKey& sealed = command.recovery;
  if (!sealed.public_key.empty() && sealed.public_key == state.recovery.public_key) {
    state.recovery.sealing_key = sealed.sealing_key;
    state.recovery.authority_key = sealed.authority_key;
    note_backup_change(state, command.at_ms);
  }
  if (awaited_by_rotation(state).empty()) begin_next_step(state, command.at_ms);
  return {};
}

}  // namespace container
