#include "base/core/marker.h"

#include <fmt/format.h>

#include "base/core/check.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"

namespace core {
namespace {

constexpr std::string_view kMagic = "CLDRMARK";
constexpr std::uint8_t kVersion = 1;
constexpr std::size_t kMaxLabel = 255;

}  // namespace

const char* name_of(StoreKind kind) {
  switch (kind) {
    case StoreKind::objects: return "objects";
    case StoreKind::local_wal: return "local-wal";
    case StoreKind::chain_wal: return "chain-wal";
    case StoreKind::segment_wal: return "segment-wal";
  }
  return "unknown";
}

std::string marker_name(ClusterIdentity cluster, StoreKind kind) {
  return fmt::format("clusters/{}/{}", text_of(cluster), name_of(kind));
}

std::string encode_marker(const Marker& marker) {
  CHECK(marker.label.size() <= kMaxLabel);
  std::string bytes(kMagic);
  put_le(bytes, kVersion);
  put_le(bytes, static_cast<std::uint8_t>(marker.kind));
  put_le(bytes, marker.cluster.high);
  put_le(bytes, marker.cluster.low);
  put_le(bytes, marker.store.high);
  put_le(bytes, marker.store.low);
  put_le(bytes, static_cast<std::uint8_t>(marker.label.size()));
  bytes += marker.label;
  append_crc32c(bytes);
  return bytes;
}

Result<Marker> decode_marker(std::string_view bytes) {
  if (!bytes.starts_with(kMagic) || bytes.size() < kMagic.size() + 1 + kCrc32cSize) {
    return fail(Errc::invalid, fmt::format("not a store marker file ({} bytes)", bytes.size()));
  }
  const auto checked = before_crc32c(bytes);
  if (!checked) return fail(Errc::corrupt, "the store marker does not match its checksum");
  ByteReader in(checked->substr(kMagic.size()));
  const auto version = in.le<std::uint8_t>();
  if (version != kVersion) {
    return fail(
        Errc::invalid,
        fmt::format("the store marker has unsupported version {}; this build reads version {}",
                    version, kVersion));
  }
  Marker marker;
  marker.kind = StoreKind{in.le<std::uint8_t>()};
  marker.cluster.high = in.le<std::uint64_t>();
  marker.cluster.low = in.le<std::uint64_t>();
  marker.store.high = in.le<std::uint64_t>();
  marker.store.low = in.le<std::uint64_t>();
  marker.label = in.bytes(in.le<std::uint8_t>());
  const bool is_known = marker.kind >= StoreKind::objects && marker.kind <= StoreKind::segment_wal;
  if (!in.ok() || !in.at_end() || !is_known || !marker.cluster.is_known()) {
    return fail(Errc::corrupt, "the store marker has invalid fields");
  }
  return marker;
}

}  // namespace core
