#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "containers/model/reconcile/lasting_drives.h"
#include "containers/service/node_ports.h"
#include "containers/service/node_requests.h"

namespace drivers {

using DrivesRequest = NodeQuery<container::DriveStatuses, NodeRequest::drives>;

/// Tracks which drives this node can use and which it has lost. While a drive hangs, it compares
/// with the other nodes. It also serves DrivesRequest.
class DriveTracker {
 public:
  using Drives = std::map<std::string, container::Drive>;

  DriveTracker(const ContainerNodePorts& ports, NodeRequests& requests, core::NodeId self);

  /// Reads the drives' state, without waiting. `is_current`: the view is known to be up to date.
  /// Returns whether a result below has changed.
  bool look(const container::State& view, bool is_current);

  /// The drives that respond and hold the right storage.
  const Drives& responding() const { return found_.responding; }
  /// The responding drives whose mount the command log allows containers to use.
  const Drives& usable() const { return found_.usable; }
  /// The responding drives, and those that stall but are not lost.
  const Drives& lasting() const { return found_.lasting; }
  /// False after a start, while a drive may be missing only because it was not probed yet.
  bool is_sure() const { return found_.is_sure; }
  /// When each drive last stalled without being lost.
  const std::map<std::string, core::Time>& last_stalls() const { return last_stalls_; }

  /// Whether every drive has had a probe result, in this process or an earlier one.
  bool has_probed() const;
  const container::DriveStatuses& statuses() const { return statuses_; }
  const container::LastingDrives& history() const { return history_; }

  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  struct Findings {
    Drives responding;
    Drives usable;
    Drives lasting;
    bool is_sure = false;
    bool operator==(const Findings&) const = default;
  };

  ports::Task<void> ask_witness(core::NodeId peer);

  const ContainerNodePorts& ports_;
  NodeRequests& requests_;
  const core::NodeId self_;
  container::LastingDrives history_;
  container::DriveStatuses statuses_;
  Findings found_;
  std::map<std::string, core::Time> last_stalls_;
  std::set<core::NodeId> asked_;  // A request, or the pause after it, is in progress.
};

}  // namespace drivers
