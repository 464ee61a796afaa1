#include "containers/service/drives/drive_tracker.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/core/encoding/duration.h"
#include "base/ports/concurrency.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/placement/drives.h"
#include "containers/model/reconcile/drive_deadlines.h"

namespace drivers {
namespace {

constexpr core::Time kWitnessTimeout = std::chrono::seconds(2);
constexpr core::Time kWitnessPause = std::chrono::milliseconds(400);

}  // namespace

DriveTracker::DriveTracker(const ContainerNodePorts& ports, NodeRequests& requests,
                           core::NodeId self)
    : ports_(ports), requests_(requests), self_(self), history_(ports.timers.now()) {
  requests_.handle<DrivesRequest>(
      [this](core::NodeId, DrivesRequest) { return ports_.mounts.statuses(); });
}

bool DriveTracker::look(const container::State& view, bool is_current) {
  const core::Time now = ports_.timers.now();
  statuses_ = ports_.mounts.statuses();
  Findings found;
  for (const auto& [name, host] : ports_.files.drives()) {
    const container::Drive drive{host.is_replicated, host.id, statuses_[name].client};
    if (!is_the_drive(view, self_, name, drive)) continue;
    found.responding[name] = drive;
    if (is_attached(view, self_, name, drive.client)) found.usable[name] = drive;
  }
  history_.look(found.responding, statuses_, now);
  container::DriveTimeouts timeouts = drive_timeouts(view);
  // A restarted node may not have applied the cluster's format level yet.
  if (!is_current) timeouts.stall = core::from_ms(drive_timeout_ms_of(view.settings));
  found.lasting = history_.within(timeouts, now);
  found.is_sure = history_.is_sure(timeouts.local, now);
  for (const auto& [name, drive] : found.lasting) {
    if (!found.responding.contains(name)) last_stalls_[name] = now;
  }
  for (const auto& [name, drive] : found_.lasting) {
    if (found.lasting.contains(name)) continue;
    log_warning(fmt::format(
        "this node has lost drive {}, so its writers stop; see `clouduler drive ls`", name));
  }

  if (history_.needs_witnesses()) {
    for (const auto& [id, node] : view.nodes) {
      if (id == self_ || !node.is_reachable || !asked_.insert(id).second) continue;
      ports::spawn(ports_.executor, ask_witness(id));
    }
  }
  if (found == found_) return false;
  found_ = std::move(found);
  return true;
}

bool DriveTracker::has_probed() const {
  return std::ranges::none_of(statuses_, [](const auto& one) {
    return one.second.state == container::DriveState::hung && !one.second.silent_ms;
  });
}

/// The command log is no evidence: it still lists the drives of a node that has just failed.
ports::Task<void> DriveTracker::ask_witness(core::NodeId peer) {
  const auto statuses = co_await requests_.call(peer, DrivesRequest(), kWitnessTimeout);
  if (statuses) history_.witness(peer, *statuses, ports_.timers.now());
  co_await ports_.timers.sleep_until(ports_.timers.now() + kWitnessPause);
  asked_.erase(peer);
}

}  // namespace drivers
