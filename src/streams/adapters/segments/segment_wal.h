#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "base/ports/timers.h"
#include "streams/adapters/segments/segment_format.h"
#include "streams/ports/segment_store.h"

namespace adapters {

/// The segment WAL of the running incarnation. One write appends a record to the current segment,
/// and the store rejects that write if the segment is sealed.
///
/// Only one append is in flight. A segment is therefore complete once its successor exists, and
/// the appends that arrive during a write share the next one.
class SegmentWal final : public ports::Wal {
 public:
  SegmentWal(ports::SegmentStore& store, ports::Timers& timers, core::Random random,
             const WalOwner& owner, const SegmentWalOptions& options)
      : store_(store), timers_(timers), random_(random), owner_(owner), options_(options) {}

  std::size_t max_in_flight() const override { return 1; }

  /// Retries for as long as a part of the record may have been written.
  ports::Task<core::Result<ports::WalRecord>> append(std::vector<core::Bytes> parts) override;

  /// Moves the front, and then deletes the segments before it. The newest segment stays.
  ports::Task<core::Result<void>> trim(std::uint64_t first_needed) override;

  ports::Task<core::Result<void>> end_segment() override;

 private:
  ports::Task<core::Result<void>> write_record(std::vector<core::Bytes> parts);
  ports::Task<core::Result<void>> write_until_known(ports::SegmentWrite write, bool has_begun);

  ports::SegmentStore& store_;
  ports::Timers& timers_;
  core::Random random_;
  const WalOwner owner_;
  const SegmentWalOptions options_;

  std::uint64_t version_ = 0;   // Of the newest write to any object.
  std::uint64_t sequence_ = 0;  // Of the next record.
  std::uint64_t segment_ = 0;
  std::uint64_t position_ = 0;  // The size of `segment_`.
  bool is_segment_ended_ = false;
  bool is_appending_ = false;  // Stays set if an append is cancelled.
  std::optional<core::Error> fenced_;

  std::deque<SegmentStart> needed_;  // The durable segments that are not trimmed.
  std::uint64_t stored_front_ = 0;   // The store is known to have this front, or a later one.
  std::uint64_t first_undeleted_ = 0;
};

}  // namespace adapters
