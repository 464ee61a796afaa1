#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/time.h"
#include "containers/model/volumes/volume_row.h"

namespace container {

// Work on the data of volumes, for which their users are stopped. Stored: fields and enumerators
// are only ever appended.

struct VolumeTransfer {
  VolumeKey volume;
  std::string to_node = {};  // Empty on a replicated drive.
  Storage to = {};
  VolumeSeed seed = {};  // The origin of the new data, if it is the source of a relative bind.
  bool operator==(const VolumeTransfer&) const = default;
};

struct VolumeJob {
  enum class Kind : std::uint8_t { move, import_archive, export_archive, follow_source };
  enum class Phase : std::uint8_t { running, done, failed };
  Kind kind = Kind::move;
  Phase phase = Phase::running;
  std::vector<VolumeTransfer> transfers = {};  // They take effect together.
  std::string worker = {};                     // The node that does the work.
  std::string token = {};                      // Random; it makes a repeated command redundant.
  std::string why = {};                        // Of a failed job.
  core::WallMs changed_ms = 0;
  bool operator==(const VolumeJob&) const = default;
};

}  // namespace container
