#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/volumes/volume_job.h"
#include "containers/model/volumes/volume_row.h"

namespace container {

/// Edits the volume table, and withdraws the runs that use a retired or dropped copy.
struct ChangeVolumes {
  VolumeChanges changes;
  core::WallMs at_ms = 0;
  bool operator==(const ChangeVolumes&) const = default;
};

/// A node confirms that storage exists. With a run, it does so before it creates the run's
/// container. changed_since: the run is no longer placed on the node.
struct ReportVolumes {
  core::Life life;
  core::Index seen{};  // Rows that have changed since are left alone.
  VolumeRows found = {};
  std::optional<Run> run = std::nullopt;
  core::WallMs at_ms = 0;
  /// In place of `found`: the VOLUME paths of the run's image, for update_drive_volumes().
  std::optional<std::vector<std::string>> image_volumes = std::nullopt;
  bool operator==(const ReportVolumes&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 5;
};

/// Stops or starts a stack or one of its services. The instances keep their rows.
struct SetStopped {
  std::string stack;
  std::string service = {};  // Empty: the whole stack.
  bool is_stopped = true;
  VolumeChanges volumes = {};  // Of a start.
  core::WallMs at_ms = 0;
  std::map<InstanceKey, core::NodeId> homes = {};  // Of a start; see DeployStack::homes.
  bool operator==(const SetStopped&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 5;
};

/// Withdraws the users of the job's volumes, and keeps them from being placed. Outcome's value: the
/// job's ID, which is the index of this entry.
struct BeginVolumeJob {
  VolumeJob job;
  core::Index seen{};  // changed_since: one of the volumes has changed since, or has a job.
  bool operator==(const BeginVolumeJob&) const = default;
};

/// Ends a job, and lets the users of its volumes start again.
struct EndVolumeJob {
  core::Index job{};
  bool switches = false;  // The staged data replaces the volumes, whose old copies are retired.
  std::string why = {};   // Not empty: the job has failed.
  core::WallMs at_ms = 0;
  std::uint32_t attempt = 0;  // The attempt that succeeded. A failure needs none.
  Words warnings = {};
  bool operator==(const EndVolumeJob&) const = default;
};

/// Begins the next attempt of a job. Once it has applied, no earlier attempt can switch, so the
/// worker may delete the data that one has staged. changed_since: `attempt` is not the next one.
struct AttemptVolumeJob {
  core::Index job{};
  std::uint32_t attempt = 1;
  bool operator==(const AttemptVolumeJob&) const = default;
};

/// Takes a row from `staged` to `present`, or from `retiring` to `retired`. changed_since: the
/// entry `changed` is not the row's latest, or the row is not ready for its rename.
struct SettleVolume {
  enum class Step : std::uint8_t {
    check,    // Changes nothing. It proves to a node that its view of the row is current.
    renamed,  // The data has its final name.
    no_data,  // A retiring row had no storage, and is removed.
  };
  VolumeKey volume;
  core::Index changed{};
  Step step = Step::check;
  core::WallMs at_ms = 0;
  bool operator==(const SettleVolume&) const = default;
};

}  // namespace container
