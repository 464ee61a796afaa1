#pragma once

#include <optional>
#include <string>
#include <vector>

#include "streams/model/loss/lost_records.h"
#include "streams/model/repository/manifest.h"

namespace stream {

// The messages and decisions of `admin repair` (docs/internals/backup.md). The messages use the
// command log's encoding, so fields can only be appended.

/// An extent with unreadable records, and the values that identify its stream's history.
struct DamagedExtent {
  core::StreamId stream{};
  std::string name;
  core::WallMs created_ms = 0;
  std::vector<EpochStart> epochs{};
  Extent extent;
  std::uint64_t revision = 0;  // See CleanerRow.
  /// Erasure may have taken these records out of the extent. Empty if it has none of them.
  std::vector<OffsetRange> removed{};
  static constexpr std::size_t kFieldsAtFirst = 6;
  bool operator==(const DamagedExtent&) const = default;
};

struct RepairTarget {
  core::ClusterIdentity cluster{};
  ManifestObject object{};
  std::string reason{};
  std::vector<DamagedExtent> extents{};
  std::vector<LostRange> ranges{};
  /// The records that a backup can restore if the loss of newer ones is accepted.
  std::vector<LostRange> restorable{};
  bool operator==(const RepairTarget&) const = default;
};

/// The result of checking the first object from some ID on, and a few that follow it.
struct RepairScan {
  std::vector<RepairTarget> damaged{};
  std::uint64_t checked = 0;
  std::optional<core::ObjectId> next{};  // None: these were the last objects.
  std::vector<LostRange> abandoned{};    // Only with the last objects.
  bool operator==(const RepairScan&) const = default;
};

/// A part of a replacement object.
struct RepairChunk {
  std::uint64_t upload = 0;  // Drawn by the client for each replacement.
  core::ObjectId object{};
  std::uint64_t position = 0;
  std::string bytes{};
  bool operator==(const RepairChunk&) const = default;
};

/// Applies an upload, which has the damaged object's name in its header and footer.
struct RepairOrder {
  std::uint64_t upload = 0;
  core::ObjectId object{};
  bool is_copy = false;       // False: the upload has only the records of some damaged extents.
  bool accepts_loss = false;  // See plan_rebuild.
  bool operator==(const RepairOrder&) const = default;
};

/// Returns the backup's intact copy of the same object, or null. The backup may be of the cluster
/// from which the target's cluster was restored. `view` is the backup's snapshot.
const ManifestObject* find_same_object(const BackupManifest& manifest, const View& view,
                                       const RepairTarget& target);

/// Returns the backup's extents that have all records of `damaged` or its first ones, or none.
std::vector<Extent> find_same_records(const View& view, const DamagedExtent& damaged);

/// Null if the manifest does not list the object.
const ManifestObject* find_listed_object(const BackupManifest& manifest, core::ObjectId id);

}  // namespace stream
