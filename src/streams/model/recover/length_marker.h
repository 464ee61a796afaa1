#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/cluster/nodes.h"

namespace stream {

/// A copy of cluster::LifeRow::wal_length in the object store (docs/internals/formats/markers.md).
struct LengthMarker {
  core::Life life;
  std::uint64_t length = 0;
  auto operator<=>(const LengthMarker&) const = default;
};
using LengthMarkers = std::set<LengthMarker>;

/// `clusters/{cluster}/wal-length/`
std::string length_marker_prefix(core::ClusterIdentity cluster);

/// `clusters/{cluster}/wal-length/{node}-{epoch}-{length}`
std::string length_marker_name(core::ClusterIdentity cluster, const LengthMarker& marker);

std::optional<LengthMarker> parse_length_marker_name(core::ClusterIdentity cluster,
                                                     std::string_view name);

/// The highest length that `markers` have for a WAL; 0 if they have none.
std::uint64_t marked_length(const LengthMarkers& markers, core::Life life);

struct LengthMarkerPlan {
  std::vector<LengthMarker> create;
  std::vector<LengthMarker> remove;  // Only after all creations have succeeded.
};

/// Leaves one marker for each unrecovered WAL that has a recorded length. `nodes` may be outdated,
/// so markers of longer or unknown WALs stay.
LengthMarkerPlan plan_length_markers(const cluster::Nodes& nodes, const LengthMarkers& stored);

}  // namespace stream
