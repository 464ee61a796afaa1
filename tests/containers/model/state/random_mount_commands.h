#pragma once

#include <iterator>

#include "base/core/random.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/state/command.h"

namespace tests {

/// A command about some node's mount of the drive `shared`. It may not fit the state.
inline container::Command random_mount_command(core::Random& random,
                                               const container::State& state) {
  const auto one_of = [&random](const auto& map) {
    return std::next(map.begin(), static_cast<std::ptrdiff_t>(random.below(map.size())));
  };
  const core::Index lead = state.lead.index;
  // Random commands rarely complete a fence while its run is still leaving.
  for (const auto& [run, row] : state.leaving) {
    const container::MountRow held = mount_of(state, row.node, "shared");
    if (row.claims.empty() || random.chance(50)) continue;
    if (held.phase == container::MountPhase::fenced)
      return container::ReleaseFencedClaims{lead, run};
    if (held.phase == container::MountPhase::fencing) {
      return container::CompleteFence{lead, row.node, "shared", held.version};
    }
  }
  if (!state.leaving.empty() && random.chance(40)) {
    return container::ReleaseFencedClaims{lead, one_of(state.leaving)->first};
  }
  const auto& [id, node] = *one_of(state.nodes);
  const container::MountRow mount = mount_of(state, id, "shared");
  const core::Index seen = random.chance(5) ? core::Index{random.below(50)} : mount.version;
  // Most fences should meet a writer.
  if (random.chance(has_writers(state, id, "shared") ? 40 : 3)) {
    if (node.is_reachable) return container::RequestFence{node.life(id), "shared", seen};
    return container::BeginFence{lead, id, "shared", node.flagged};
  }
  if (random.chance(50)) return container::CompleteFence{lead, id, "shared", seen};
  return container::AttachMount{node.life(id), "shared", "", seen};
}

}  // namespace tests
