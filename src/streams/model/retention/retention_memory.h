#pragma once

#include <map>

#include "base/core/plausible_time.h"
#include "streams/model/state/view.h"

namespace stream {

/// Tracks the age of records whose stored dates are missing or wrong. It is kept only in the
/// owner's memory, because the command log cannot correct a date, so a restart loses it.
class RetentionMemory {
 public:
  /// Returns the end of the records that have existed for `keep_ms` by the monotonic clock. Returns
  /// 0 while the command log can date the stream's records.
  core::Offset observed_until(core::StreamId id, const StreamRow& row, core::WallMs keep_ms,
                              const core::PlausibleTime& now);

  /// Returns the first record that is too young to trim although its date may be old, or the end of
  /// the stream. Release 0.4 dated records with a clock that lagged after a downtime, which shows
  /// in timestamps that are later than the dates. A merge with newer records hides that.
  core::Offset misdated_from(const View& view, core::StreamId id, const StreamRow& row,
                             core::WallMs keep_ms, const core::PlausibleTime& now);

  void forget_deleted(const View& view);

 private:
  struct Observed {
    core::Offset end = 0;
    core::Time at{0};
  };
  struct Misdated {
    core::Offset from = 0;
    core::WallMs newest_ms = 0;
  };

  std::map<core::StreamId, Observed> observed_;
  std::map<core::StreamId, Misdated> misdated_;
};

/// An upload takes the records that are there once its object is reserved, which may be this much
/// later.
inline constexpr core::WallMs kTakenWithinMs = core::WallMs{10} * 60 * 1'000;

}  // namespace stream
