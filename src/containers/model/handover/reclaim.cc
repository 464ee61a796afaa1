#include "containers/model/handover/reclaim.h"

#include <algorithm>
#include <chrono>

#include "base/core/encoding/duration.h"
#include "containers/model/quorum/timing.h"

namespace container {

core::Time longest_hold(const State& state) {
  std::uint64_t fence_timeout = state.settings.fence_timeout_ms;
  std::uint64_t grace = state.settings.stop_grace_ms;
  // Also below the format level of the drive timeout, which the former voters may have raised.
  std::uint64_t drive_timeout = drive_timeout_ms_of(state.settings);
  std::uint64_t watchdog = 0;
  for (const auto* nodes : {&state.nodes, &state.removed}) {
    for (const auto& [id, node] : *nodes) {
      fence_timeout = std::max(fence_timeout, node.fence_timeout_ms);
      grace = std::max(grace, node.stop_grace_ms);
      watchdog = std::max(watchdog, node.facts.watchdog_ms);
      drive_timeout = std::max(drive_timeout, drive_timeout_or_default(node.drive_timeout_ms));
    }
  }
  for (const auto& [name, stack] : state.stacks) {
    for (const auto& [service, spec] : stack.spec.services) {
      grace = std::max(grace, spec.stop_grace_ms.value_or(0));
    }
  }
  for (const auto& [run, row] : state.leaving) grace = std::max(grace, row.grace_ms);
  // Who cannot read the mark renews its guard until its writers are overdue, and may die just then.
  const core::Time unread =
      core::from_ms(std::max(fence_timeout, drive_timeout)) + core::from_ms(grace);
  return kMarkSeen + unread +
         longest_afterlife(core::from_ms(fence_timeout), core::from_ms(grace + watchdog));
}

std::vector<Command> DriveWatch::look(const State& state, core::Time now, core::WallMs at_ms) {
  std::vector<Command> commands;
  if (state.cluster.generation == 1) return commands;
  for (const auto& [id, node] : state.nodes) {
    for (const auto& [name, drive] : node.facts.drives) {
      if (drive.is_replicated && !state.reclaimed.contains(name)) marked_.try_emplace(name, now);
    }
  }
  std::erase_if(marked_, [&](const auto& one) { return state.reclaimed.contains(one.first); });
  if (marked_.empty()) return commands;
  const core::Time hold = longest_hold(state);  // Looks at all services.
  for (const auto& [name, since] : marked_) {
    const core::Time waited = now - since;
    if (waited <= hold) continue;
    commands.push_back(ReclaimDrive{
        .lead = state.lead.index, .drive = name, .waited_ms = core::ms_of(waited), .at_ms = at_ms});
  }
  return commands;
}

}  // namespace container
