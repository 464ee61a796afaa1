#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/identity.h"
#include "base/core/ids.h"

namespace drivers {

/// An entry of the command log, and the log's running checksum at that entry.
struct LogPosition {
  core::Index index{0};
  std::uint64_t checksum = 0;
  bool operator==(const LogPosition&) const = default;
};

// A rollback marker is an object whose name holds a position that the command log must contain.
// Its content is for operators only. See docs/internals/formats/markers.md.

/// `clusters/{cluster}/rollback/`
std::string rollback_marker_prefix(core::ClusterIdentity cluster);

/// `clusters/{cluster}/rollback/{index}-{checksum as 16 hexadecimal digits}`
std::string rollback_marker_name(core::ClusterIdentity cluster, LogPosition position);

/// None if `name` is not the name of one of this cluster's rollback markers.
std::optional<LogPosition> parse_rollback_marker_name(core::ClusterIdentity cluster,
                                                      std::string_view name);

}  // namespace drivers
