#include "containers/model/drives/mount_plan.h"

#include "containers/model/drives/mounts.h"
#include "containers/model/placement/drives.h"
#include "containers/model/state/features.h"

namespace container {
namespace {

/// A client that missed its eviction can hang forever, although the storage works for others.
bool hangs_for_good(const State& state, core::NodeId self, const std::string& drive,
                    const DriveStatus& status) {
  if (!status.is_managed || status.state != DriveState::hung) return false;
  return status.silent_ms.value_or(0) > 2 * drive_timeout_ms_of(state.settings) &&
         is_usable_elsewhere(state, self, drive);
}

}  // namespace

MountStep plan_mount(const State& state, core::NodeId self, const std::string& drive,
                     const DriveStatus& status) {
  if (!state.cluster.supports(feature::kStorageFencing)) return MountStep::none;
  const bool needs_mount = status.is_managed && status.client.empty();
  if (!needs_mount && is_attached(state, self, drive, status.client)) {
    return hangs_for_good(state, self, drive, status) ? MountStep::request_fence : MountStep::none;
  }

  const MountRow& row = mount_of(state, self, drive);
  const bool is_in_use = is_mount_in_use(state, self, drive);
  if (!row.client.empty()) {
    // Even an idle client holds locks in the storage until it is fenced.
    if (row.phase == MountPhase::active && (status.is_managed || is_in_use)) {
      return MountStep::request_fence;
    }
    // Removing the mount discards its cache, and ends the processes that hang on it.
    if (status.client == row.client && (row.phase == MountPhase::fenced || !is_in_use)) {
      return MountStep::unmount;
    }
  }
  // An old run that Docker is still starting must not get the new mount.
  if (is_in_use) return MountStep::none;
  if (needs_mount) return MountStep::mount;
  return status.responds() ? MountStep::attach : MountStep::none;
}

std::string mount_problem(const State& state, core::NodeId node, const std::string& drive,
                          const DriveStatus& status) {
  const MountRow& row = mount_of(state, node, drive);
  if (row.phase != MountPhase::active) {
    std::string text = "the storage is being asked to fence the mount";
    if (row.phase == MountPhase::fenced) {
      text = row.client.empty()
                 ? "the storage has fenced the node; reboot the node to discard its cached "
                   "writes, and only then restore its access"
                 : "the storage has fenced the mount; the node makes a new one when its old "
                   "containers have stopped and it reaches the storage";
    }
    const bool cannot_mount = status.is_managed && status.client.empty() && !status.problem.empty();
    return cannot_mount ? text + "; " + status.problem : text;
  }
  if (status.is_managed && !state.cluster.supports(feature::kStorageFencing)) {
    return feature::kStorageFencing.named("the drive's type").refusal(state.cluster.format_level);
  }
  if (status.is_managed && row.client.empty() && has_writers(state, node, drive)) {
    return "the drive's type was changed while instances on the node write to it; restore the "
           "previous configuration, and drain the node first";
  }
  const Drive found{.is_replicated = status.is_replicated, .id = status.id};
  if (status.responds() && !is_the_drive(state, node, drive, found)) {
    if (status.is_managed) {
      return "the mount holds other storage than that of the other nodes; correct ceph.filesystem "
             "or ceph.directory, stop the daemon, run `umount` on the drive's path, and start the "
             "daemon";
    }
    return "the node does not use the mount, because it differs from the drive of the other nodes; "
           "see `clouduler node ls`";
  }
  return status.problem;
}

}  // namespace container
