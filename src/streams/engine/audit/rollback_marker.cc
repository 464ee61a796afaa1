#include "streams/engine/audit/rollback_marker.h"

#include <fmt/format.h>

#include "base/core/encoding/number.h"

namespace drivers {

std::string rollback_marker_prefix(core::ClusterIdentity cluster) {
  return fmt::format("clusters/{}/rollback/", core::text_of(cluster));
}

std::string rollback_marker_name(core::ClusterIdentity cluster, LogPosition position) {
  return fmt::format("{}{}-{:016x}", rollback_marker_prefix(cluster), raw(position.index),
                     position.checksum);
}

std::optional<LogPosition> parse_rollback_marker_name(core::ClusterIdentity cluster,
                                                      std::string_view name) {
  const std::string prefix = rollback_marker_prefix(cluster);
  if (!name.starts_with(prefix)) return std::nullopt;
  name.remove_prefix(prefix.size());
  const std::size_t dash = name.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const auto index = core::parse_number<std::uint64_t>(name.substr(0, dash));
  const auto checksum = core::parse_number<std::uint64_t>(name.substr(dash + 1), 16);
  if (!index || !checksum) return std::nullopt;
  return LogPosition{core::Index{*index}, *checksum};
}

}  // namespace drivers
