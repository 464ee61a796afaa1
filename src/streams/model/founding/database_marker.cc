#include "streams/model/founding/database_marker.h"

#include <fmt/format.h>

#include "base/core/encoding/crc64.h"

namespace stream {

std::string database_marker_prefix(core::ClusterIdentity cluster) {
  return fmt::format("clusters/{}/database/", core::text_of(cluster));
}

std::string database_marker_name(core::ClusterIdentity cluster, const DatabaseMarker& marker) {
  return fmt::format("{}{:016x}", database_marker_prefix(cluster),
                     core::extend_crc64(0, encode_database_marker(marker)));
}

std::string encode_database_marker(const DatabaseMarker& marker) {
  return marker.label + "\n" + marker.database;
}

std::optional<DatabaseMarker> decode_database_marker(core::ClusterIdentity cluster,
                                                     std::string_view name,
                                                     std::string_view content) {
  const std::size_t end = content.find('\n');
  if (end == std::string_view::npos) return std::nullopt;
  DatabaseMarker marker{std::string(content.substr(0, end)), std::string(content.substr(end + 1))};
  if (database_marker_name(cluster, marker) != name) return std::nullopt;
  return marker;
}

}  // namespace stream
