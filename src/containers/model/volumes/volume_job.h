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
  VolumeSeed seed = {};       // The origin of the new data, if it is the source of a relative bind.
  bool is_new = false;        // The job created the volume's row, and removes it if it fails.
  std::string snapshot = {};  // The ID that a restore reads, or that a backup has saved.
  bool operator==(const VolumeTransfer&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 5;
};

struct VolumeJob {
  enum class Kind : std::uint8_t {
    move,
    import_archive,
    export_archive,
    follow_source,
    backup,
    restore
  };
  enum class Phase : std::uint8_t { running, done, failed };
  Kind kind = Kind::move;
  Phase phase = Phase::running;
  std::vector<VolumeTransfer> transfers = {};  // They take effect together.
  std::string worker = {};                     // The node that does the work.
  std::string token = {};                      // Random; it makes a repeated command redundant.
  std::string why = {};                        // Of a failed job.
  core::WallMs changed_ms = 0;
  bool is_live = false;       // An export or backup that leaves the volume's users running.
  std::uint32_t attempt = 0;  // Only the latest attempt can switch. 0: none has begun.
  core::Index ended{};        // The entry that ended the job.
  Words warnings = {};
  BackupRule backup = {};
  bool is_saved = false;  // A backup's snapshots are recorded, and only retention remains.
  bool operator==(const VolumeJob&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 11;

  /// The job leaves the volumes' data as it is.
  bool only_reads() const { return kind == Kind::export_archive || kind == Kind::backup; }
  /// The job replaces the volumes' data with data from outside the cluster.
  bool fills() const { return kind == Kind::import_archive || kind == Kind::restore; }
  bool is_running() const { return phase == Phase::running; }
  /// Identifies the staged data of one transfer.
  std::string staging(std::size_t transfer) const { return token + "-" + std::to_string(transfer); }
};

}  // namespace container
