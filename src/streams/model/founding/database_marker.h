#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/identity.h"

namespace stream {

/// Records that a cluster has kept its command log in a database. The object's name contains the
/// checksum of its content, so a marker with corrupt content still matches its database. See
/// docs/internals/formats/markers.md.
struct DatabaseMarker {
  std::string label;  // `--cluster-id`.
  std::string database;
  bool operator==(const DatabaseMarker&) const = default;
};

/// Enough for a label and the longest path.
inline constexpr std::uint64_t kMaxDatabaseMarkerBytes = 8192;

/// `clusters/{cluster}/database/`
std::string database_marker_prefix(core::ClusterIdentity cluster);

std::string database_marker_name(core::ClusterIdentity cluster, const DatabaseMarker& marker);

std::string encode_database_marker(const DatabaseMarker& marker);

/// None if `content` does not match `name`.
std::optional<DatabaseMarker> decode_database_marker(core::ClusterIdentity cluster,
                                                     std::string_view name,
                                                     std::string_view content);

}  // namespace stream
