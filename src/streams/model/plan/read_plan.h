#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "streams/model/state/view.h"

namespace stream {

/// The records from `from` to `until` in one extent of the stream `holder`.
struct StoredRange {
  core::StreamId holder{};
  Extent extent;
  core::Offset from = 0;
  core::Offset until = 0;
  bool operator==(const StoredRange&) const = default;
};

struct ReadPlan {
  std::vector<StoredRange> ranges;  // Consecutive.
  std::uint64_t bytes = 0;
};

/// One plan has at most this many ranges, because each may need an index of its own.
inline constexpr std::size_t kMaxPlannedRanges = 64;

/// Returns the ranges of data objects that a read of about `max_bytes` needs. It assumes that the
/// records of an extent have equal sizes, and ends at abandoned records and at those in the WAL.
ReadPlan plan_read(const View& view, core::StreamId id, core::Offset from, core::Offset until,
                   std::uint64_t max_bytes);

/// Recognizes sequential readers, and decides how far to read ahead of each. A reader's window
/// grows with the bytes that it has read, and all readers share one budget.
class ReadAhead {
 public:
  struct Read {
    core::StreamId stream{};
    core::Offset from = 0;
    core::Offset next = 0;
    std::uint64_t bytes = 0;
    bool has_more = false;  // Data objects hold the record `next`.
  };

  ReadAhead(std::uint64_t max_window, std::uint64_t budget)
      : max_window_(max_window), budget_(budget) {}

  /// Returns how many bytes from `read.next` on to load now. The window is refilled in steps, so
  /// that neighboring blocks share a request.
  std::uint64_t note(const Read& read, core::Time now);

  /// Forgets the readers whose last read was before `time`.
  void forget_before(core::Time time);

 private:
  struct Reader {
    core::Offset from = 0;  // Of its last read.
    std::uint64_t window = 0;
    std::uint64_t ahead = 0;  // Bytes that were requested for it and are not read yet.
    core::Time read_at{};
  };

  const std::uint64_t max_window_;
  const std::uint64_t budget_;
  std::map<std::pair<core::StreamId, core::Offset>, Reader> readers_;  // By their next record.
};

}  // namespace stream
