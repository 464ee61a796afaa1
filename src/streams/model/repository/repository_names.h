#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "streams/model/repository/manifest.h"

namespace stream {

// The names of a backup repository's objects (docs/internals/formats/backup.md).

inline constexpr const char* kRepositoryMarker = "clouduler-backup";
inline constexpr std::string_view kRepositoryMarkerText = "Clouduler stream backups, format 1\n";

// Each of these prefixes is followed by an ID from make_backup_id.
inline constexpr const char* kManifestPrefix = "backups/";
inline constexpr const char* kPendingPrefix = "pending/";
inline constexpr const char* kBackupSnapshotPrefix = "snapshots/";
inline constexpr const char* kPruneNoticePrefix = "prunes/";
inline constexpr const char* kSalvagedPrefix = "salvaged/";

inline constexpr const char* kCopyPrefix = "objects/";

/// Stored under the name of a manifest, so that the backup can never complete.
inline constexpr std::string_view kAbandonedBackupText = "abandoned\n";

/// `2027-01-15T08:00:00Z`
std::string utc_text(core::WallMs time);

/// `20270115T080000Z-` and 8 hexadecimal digits of `random`.
std::string make_backup_id(core::WallMs time, std::uint64_t random);
bool is_backup_id(std::string_view text);

/// `objects/{cluster}/`
std::string copy_prefix(core::ClusterIdentity cluster);

/// Identifies a data object's content. The reservation time and the size distinguish the objects of
/// two diverged file copies of one cluster, which assign the same IDs.
std::string copy_key(core::ClusterIdentity cluster, const ManifestObject& object);

/// One stored copy of a data object.
struct ObjectCopy {
  std::string name;
  std::string key;
  std::uint32_t crc32c = 0;
  std::uint64_t size = 0;  // As listed.
  bool operator==(const ObjectCopy&) const = default;
};

/// `writer` is drawn for each backup, so the name of a deleted copy is never used again.
std::string copy_name(const std::string& key, std::uint32_t crc32c, std::uint64_t writer);

/// None if `name` is not the name of a copy.
std::optional<ObjectCopy> parse_copy(std::string_view name, std::uint64_t size);

/// The name of a backup's own copy of a corrupt object. No other backup uses that copy.
std::string salvaged_name(const std::string& backup, core::ObjectId object);

/// The backup's ID in such a name; none for other names.
std::optional<std::string> backup_of_salvaged(std::string_view name);

}  // namespace stream
