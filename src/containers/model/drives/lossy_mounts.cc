#include "containers/model/drives/lossy_mounts.h"

#include <algorithm>

#include "base/core/encoding/duration.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/quorum/timing.h"

namespace container {
namespace {

/// A mount can hang for less than this under load, and its writers then still need their grace.
constexpr std::uint64_t kMinLossyStallMs = 10'000;

}  // namespace

std::set<Run> writers_on(const State& state, core::NodeId node, const std::string& drive) {
  const auto writes = [&](const InstanceKey& key, const std::vector<Claim>& claims) {
    const ServiceSpec* spec = find_spec(state, key);
    const auto is_writable = [&](const Mount& mount) {
      return mount.kind == MountKind::drive && mount.source == drive && !mount.read_only;
    };
    return drives_of(claims).contains(drive) ||
           (spec != nullptr && std::ranges::any_of(spec->mounts, is_writable));
  };
  std::set<Run> runs;
  for (const auto& [key, row] : state.instances) {
    if (row.node == node && writes(key, row.claims)) runs.insert({key, row.epoch});
  }
  for (const auto& [run, row] : state.leaving) {
    if (row.node == node && writes(run.instance, row.claims)) runs.insert(run);
  }
  return runs;
}

bool may_soon_be_evicted(const State& state, core::NodeId self, const std::string& drive,
                         const DriveStatus& status, bool must_stop) {
  const MountRow& row = mount_of(state, self, drive);
  if (row.phase != MountPhase::active && row.client == status.client) return true;
  return must_stop && !status.responds() && status.silent_ms.value_or(0) >= kMinLossyStallMs;
}

core::Time lossy_writers_lifetime(const NodeRow& node) {
  return core::from_ms(std::max(node.fence_timeout_ms, kMinLossyStallMs)) + kWatchInterval +
         kGuardKill;
}

}  // namespace container
