#include <algorithm>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/state/events.h"
#include "containers/model/state/names.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

/// Until it acknowledges them the node may keep to the new ones, or to any before (rule Q29).
void expect_longer(NodeRow& node, const FailoverSettings& settings) {
  node.fence_timeout_ms = std::max(node.fence_timeout_ms, settings.fence_timeout_ms);
  node.stop_grace_ms = std::max(node.stop_grace_ms, settings.stop_grace_ms);
  node.drive_timeout_ms = std::ranges::max(node.drive_timeout_ms, settings.drive_timeout_ms, {},
                                           drive_timeout_or_default);
}

}  // namespace

Outcome apply_one(State& state, const SetFailoverSettings& command) {
  if (!check(command.settings)) return {.verdict = Verdict::invalid};
  if (command.seen && *command.seen != state.settings_version) {
    return {.verdict = Verdict::changed_since};
  }
  if (state.settings == command.settings) {
    return {.verdict = Verdict::redundant, .value = core::raw(state.settings_version)};
  }

  state.settings = command.settings;
  state.settings_version = next(state.applied);
  for (auto& [id, node] : state.nodes) expect_longer(node, command.settings);
  for (auto& [id, node] : state.removed) expect_longer(node, command.settings);
  if (std::uint64_t& removed_holder = state.network.floating.fence_timeout_ms;
      removed_holder != 0) {
    removed_holder = std::max(removed_holder, command.settings.fence_timeout_ms);
  }
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "settings-changed", "the failover settings were changed");
  return {.verdict = Verdict::applied, .value = core::raw(state.settings_version)};
}

Outcome apply_one(State& state, const AcknowledgeSettings& command) {
  if (command.settings != state.settings_version) return {.verdict = Verdict::changed_since};
  NodeRow& node = state.nodes.at(command.life.node);
  if (node.settings == command.settings) return {.verdict = Verdict::redundant};

  node.settings = command.settings;
  node.fence_timeout_ms = state.settings.fence_timeout_ms;
  node.stop_grace_ms = state.settings.stop_grace_ms;
  node.drive_timeout_ms = state.settings.drive_timeout_ms;
  return {};
}

Outcome apply_one(State& state, const SetDefaultDrive& command) {
  if (!command.drive.empty() && !is_node_name(command.drive)) return {.verdict = Verdict::invalid};
  if (state.default_drive == command.drive) return {.verdict = Verdict::redundant};

  state.default_drive = command.drive;
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "settings-changed", "the default drive for volumes was changed");
  return {};
}

}  // namespace container
