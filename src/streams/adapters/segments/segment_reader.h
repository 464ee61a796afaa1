#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "streams/adapters/segments/segment_format.h"
#include "streams/ports/object_store.h"

namespace adapters {

/// What a walk has found of one segment WAL.
struct SegmentIndex {
  ports::WalOrigin origin;
  SegmentStart front;
  std::vector<SegmentStart> starts;  // In order, from the front on.
  SegmentStart end;                  // The first missing or empty segment, and the WAL's length.
  bool is_sealed = false;
  bool is_removed = false;  // The other members then have no meaning.
};

/// Reads one segment WAL, whose writer may be running. It changes nothing.
///
/// not_found: there is no such WAL, or its writer has trimmed what was being read.
/// corrupt: the error names the object that is missing or damaged.
class SegmentReader {
 public:
  using Visitor = std::function<void(const ports::WalRecord&)>;

  SegmentReader(ports::ObjectStore& store, const WalOwner& owner, std::uint64_t max_segment_bytes)
      : store_(store), owner_(owner), max_segment_bytes_(max_segment_bytes) {}

  /// An index without segments.
  ports::Task<core::Result<SegmentIndex>> read_origin();

  /// Finds at least the records that were durable when it was called. The segments of `earlier`
  /// are not read again, except for the last.
  ports::Task<core::Result<SegmentIndex>> walk(Visitor visit = {},
                                               std::vector<SegmentStart> earlier = {});

  /// The records of a segment that a walk has found.
  ports::Task<core::Result<std::vector<ports::WalRecord>>> read(SegmentStart start);

  ports::Task<core::Result<bool>> is_removed();

  /// None: the segment is missing.
  ports::Task<core::Result<std::optional<std::uint64_t>>> size_of(std::uint64_t number);

 private:
  struct Segment {
    std::vector<ports::WalRecord> records{};  // Empty: the WAL ends, and `next` is why.
    std::uint64_t next = 0;
    bool is_seal = false;  // `next` exists, and is empty.
  };

  ports::Task<core::Result<void>> follow(SegmentIndex& index, Visitor visit);
  ports::Task<core::Result<Segment>> read_segment(SegmentStart start);
  ports::Task<core::Result<std::optional<core::Bytes>>> load(std::uint64_t number);
  ports::Task<core::Error> explain_missing(std::uint64_t number);

  ports::ObjectStore& store_;
  const WalOwner owner_;
  const std::uint64_t max_segment_bytes_;
};

}  // namespace adapters
