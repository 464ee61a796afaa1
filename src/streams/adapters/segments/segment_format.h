#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/backoff.h"
#include "base/core/bytes.h"
#include "base/core/result.h"
#include "streams/adapters/wal_owner.h"
#include "streams/ports/wal.h"

// The bytes of a segment WAL: docs/internals/formats/segment-wal.md.

namespace adapters {

inline constexpr std::size_t kSegmentRecordHeader = 32;
inline constexpr std::size_t kSegmentFrontSize = 28;

struct SegmentWalOptions {
  /// A record that would end beyond this size starts a new segment.
  std::uint64_t segment_bytes = 4u << 20;
  /// A larger record continues in the next segments. This is part of the format, and only tests
  /// change it. Ceph rejects writes above 90 MiB by default.
  std::uint64_t max_segment_bytes = 16u << 20;
  core::BackoffOptions backoff{};
  bool is_only_looking = false;  // A WAL can be replayed without a seal.
};

/// A segment that begins with a record.
struct SegmentStart {
  std::uint64_t number = 0;
  std::uint64_t sequence = 0;  // Of that record.
  bool operator==(const SegmentStart&) const = default;
};

/// The front is the first segment that is still needed. It follows the origin in its object.
std::string encode_segment_front(SegmentStart front);
/// corrupt: the bytes are damaged. invalid: a newer release wrote them.
core::Result<SegmentStart> decode_segment_front(const WalOwner& owner, std::string_view bytes);

/// The header that precedes `payload` in the segment `name`.
std::string encode_segment_record(const std::string& name, std::uint64_t sequence,
                                  const std::vector<core::Bytes>& payload);

/// The size of the record at the start of `bytes`, with its header, or 0 if the header is corrupt.
std::uint64_t segment_record_size(const std::string& name, std::string_view bytes);

/// Splits a segment into its records. A payload with a wrong checksum is reported in its record.
///
/// corrupt: a header is damaged or out of order, or the segment ends within a record.
core::Result<std::vector<ports::WalRecord>> parse_segment(const WalOwner& owner, SegmentStart start,
                                                          const core::Bytes& bytes);

}  // namespace adapters
