#include "streams/model/recover/length_marker.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/number.h"

namespace stream {
namespace {

bool is_marker_obsolete(const cluster::Nodes& nodes, const LengthMarker& marker) {
  if (const cluster::LifeRow* wal = nodes.find(marker.life)) return marker.length < wal->wal_length;
  const cluster::NodeRow* node = nodes.find(marker.life.node);
  return node != nullptr && marker.life.epoch <= node->opened;
}

}  // namespace

std::string length_marker_prefix(core::ClusterIdentity cluster) {
  return fmt::format("clusters/{}/wal-length/", core::text_of(cluster));
}

std::string length_marker_name(core::ClusterIdentity cluster, const LengthMarker& marker) {
  return fmt::format("{}{}-{}-{}", length_marker_prefix(cluster), raw(marker.life.node),
                     raw(marker.life.epoch), marker.length);
}

std::optional<LengthMarker> parse_length_marker_name(core::ClusterIdentity cluster,
                                                     std::string_view name) {
  const std::string prefix = length_marker_prefix(cluster);
  if (!name.starts_with(prefix)) return std::nullopt;
  name.remove_prefix(prefix.size());
  const std::size_t first = name.find('-');
  const std::size_t last = name.rfind('-');
  if (first == last) return std::nullopt;
  const auto node = core::parse_number<std::uint32_t>(name.substr(0, first));
  const auto epoch = core::parse_number<std::uint64_t>(name.substr(first + 1, last - first - 1));
  const auto length = core::parse_number<std::uint64_t>(name.substr(last + 1));
  if (!node || !epoch || !length) return std::nullopt;
  return LengthMarker{{core::NodeId{*node}, core::Epoch{*epoch}}, *length};
}

std::uint64_t marked_length(const LengthMarkers& markers, core::Life life) {
  std::uint64_t length = 0;
  for (const LengthMarker& marker : markers) {
    if (marker.life == life) length = std::max(length, marker.length);
  }
  return length;
}

LengthMarkerPlan plan_length_markers(const cluster::Nodes& nodes, const LengthMarkers& stored) {
  LengthMarkerPlan plan;
  for (const cluster::LifeRow& wal : nodes.lives) {
    if (wal.wal_length > marked_length(stored, wal.life)) {
      plan.create.push_back({wal.life, wal.wal_length});
    }
  }
  for (const LengthMarker& marker : stored) {
    if (is_marker_obsolete(nodes, marker)) plan.remove.push_back(marker);
  }
  return plan;
}

}  // namespace stream
