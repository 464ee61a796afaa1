#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/identity.h"
#include "base/core/result.h"

namespace core {

/// Stored: numbers never change their meaning.
enum class StoreKind : std::uint8_t {
  objects = 1,      // Data objects.
  local_wal = 2,    // Write-ahead logs as segments in a directory.
  chain_wal = 3,    // Write-ahead logs as chains of objects.
  segment_wal = 4,  // Write-ahead logs as objects that grow.
};

/// What stands in every directory and bucket that a cluster uses,
/// docs/internals/formats/markers.md. Made once, while nothing of that cluster can be there; later
/// its absence means that this is not the place, or that what was in it is lost.
struct Marker {
  StoreKind kind = StoreKind::objects;
  ClusterIdentity cluster;
  StoreId store;      // Drawn for this place.
  std::string label;  // `--cluster-id`, for people.
  bool operator==(const Marker&) const = default;
};

const char* name_of(StoreKind kind);

/// `clusters/{identity}/{kind}`: the marker's name in an object store.
std::string marker_name(ClusterIdentity cluster, StoreKind kind);

std::string encode_marker(const Marker& marker);

/// corrupt: damaged. invalid: no marker at all, or a newer build wrote it; the line says which.
Result<Marker> decode_marker(std::string_view bytes);

}  // namespace core
