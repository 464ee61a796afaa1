#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "streams/model/request.h"

namespace stream {

// A transaction's records count or not by the next marker of its producer, which may lie far behind
// them. No index says so: the records themselves do, wherever they are
// (docs/internals/kafka.md).

/// Records of a producer, from `first` on up to its next marker, that were aborted.
struct AbortedRecords {
  std::int64_t producer = -1;
  core::Offset first = 0;
  bool operator==(const AbortedRecords&) const = default;
};

/// Finds what was aborted in a run of a stream's batches.
class AbortedScan {
 public:
  /// The next batches of the run, which ends before record `until`. corrupt: they are none.
  core::Result<void> take(std::string_view batches, core::Offset until);

  /// Producers with a transaction that did not end in the run, and where it begins there.
  const std::map<std::int64_t, core::Offset>& open() const { return open_; }
  /// How the transaction of one of those ended behind the run.
  void end(std::int64_t producer, bool commits);

  /// In the order of their first records. What nothing ended was not committed.
  std::vector<AbortedRecords> finish() &&;

 private:
  std::map<std::int64_t, core::Offset> open_;
  std::vector<AbortedRecords> aborted_;
};

/// The same records without those that were aborted, and without markers: slices that end where
/// these do. corrupt: they are no batches.
core::Result<std::vector<BatchSlice>> without_aborted(const std::vector<BatchSlice>& slices,
                                                      const std::vector<AbortedRecords>& aborted);

/// The markers in a run of a stream's records, for who looks for the next one of a producer again
/// and again.
class MarkerWindow {
 public:
  explicit MarkerWindow(core::Offset from) : from_(from), until_(from) {}

  bool covers(core::Offset offset) const { return offset >= from_ && offset <= until_; }
  core::Offset until() const { return until_; }
  std::size_t size() const { return markers_.size(); }

  /// Batches that follow, up to record `until`. corrupt: they are none.
  core::Result<void> take(std::string_view batches, core::Offset until);

  /// Whether the producer's next marker from `from` on, and before `until`, commits; none: there is
  /// none.
  std::optional<bool> outcome(std::int64_t producer, core::Offset from, core::Offset until) const;

 private:
  core::Offset from_;
  core::Offset until_;
  std::map<std::pair<std::int64_t, core::Offset>, bool> markers_;  // Whether it commits.
};

}  // namespace stream
