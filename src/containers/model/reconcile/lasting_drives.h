#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/drives/drive_status.h"
#include "containers/model/state/node_facts.h"

namespace container {

/// How long a drive may be unusable before it is lost.
struct DriveTimeouts {
  core::Time local{};  // If the fault is known to be this node's.
  core::Time stall{};  // Otherwise. Not shorter than `local`.
};

/// Which drives a node counts on. A replicated drive that hangs is taken to stall on all nodes
/// until another node's mount has responded for a while.
class LastingDrives {
 public:
  explicit LastingDrives(core::Time began) : began_(began) {}

  /// `usable` has the drives that respond and hold the right storage. The status of any other drive
  /// shows whether it hangs, and when an earlier process last used it.
  void look(const std::map<std::string, Drive>& usable, const DriveStatuses& statuses,
            core::Time now);

  /// Whether a drive hangs and the other nodes' statuses could show that the fault is local.
  bool needs_witnesses() const;
  /// Takes in the statuses that another node has just returned.
  void witness(core::NodeId peer, const DriveStatuses& statuses, core::Time now);

  /// Those that are not lost.
  std::map<std::string, Drive> within(DriveTimeouts timeouts, core::Time now) const;

  /// Whether this has looked for so long that what is not within it is lost.
  bool is_sure(core::Time patience, core::Time now) const { return now - began_ > patience; }

  /// Whether the time of the drive's last use is known.
  bool has_seen(const std::string& name) const { return rows_.contains(name); }

  /// When the drive was lost, or will be unless it responds.
  core::Time lost_at(const std::string& name, DriveTimeouts timeouts) const;

 private:
  struct Row {
    Drive drive;
    core::Time seen{};
    bool hangs = false;
    bool was_common = false;                               // Another node's mount has hung too.
    std::optional<core::Time> known_local = std::nullopt;  // When the fault was found to be local.
    std::map<core::NodeId, core::Time> witnesses = {};     // Since when each one's mount responds.
  };

  core::Time began_;
  std::map<std::string, Row> rows_;
};

}  // namespace container
