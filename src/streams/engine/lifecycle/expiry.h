#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/core/ids.h"
#include "base/core/plausible_time.h"
#include "streams/model/state/view.h"

namespace drivers {

/// When streams with a TTL were last used, and which are due to expire.
/// The frequent calls take time in proportion to the due streams, not to all streams.
///
/// Uses are kept in memory. The log hears of one (stream::TouchStreams) only once it is a 20th of
/// the TTL younger than what the log knows, and of one that is a whole slack younger before it is
/// answered (UseKeeper). So after a crash a row's time is too old by a slack at most.
///
/// The owner also knows each stream's idle time by the monotonic clock. That time expires a stream
/// whose date is later than the truth, or that is ahead of the earliest plausible time.
class Expiry {
 public:
  static constexpr core::StreamId kNoMore{0};

  Expiry(core::Life life, core::WallMs least_slack_ms)
      : life_(life), least_slack_ms_(least_slack_ms) {}

  /// Begins to watch a stream that has a TTL or an expiry time; others are ignored. Call it again
  /// for each stream after the earliest plausible time has jumped.
  void watch(core::StreamId id, const stream::StreamRow& row, const core::PlausibleTime& now);
  void forget(core::StreamId id);

  /// Any use up to `when` may be missing from the rows: streams count as used then.
  void assume_used(const core::PlausibleTime& when) {
    least_ = when.date_ms();
    assumed_at_ = when.monotonic();
  }
  /// The same, but the log heard of each use that is a slack younger than what it knows.
  void assume_slack(const core::PlausibleTime& when) { slack_until_ = when.date_ms(); }

  /// While the clocks of the nodes differ, no use is dated; see assume_used.
  void set_clocks_apart(bool are_apart) { is_wrong_ = are_apart; }

  /// A read or a write restarts a sliding TTL. True: to be kept before it is answered.
  bool touch(core::StreamId id, const stream::StreamRow& row, const core::PlausibleTime& now);

  bool is_expired(core::StreamId id, const stream::StreamRow& row,
                  const core::PlausibleTime& now) const;

  /// Up to `limit` watched streams that have expired. Those that are still there are due again a
  /// second later.
  std::vector<core::StreamId> due(const stream::View& view, const core::PlausibleTime& now,
                                  std::size_t limit);

  /// Up to `limit` uses that the log should learn of: those it is far enough behind with.
  bool has_unsaved() const { return !to_save_.empty(); }
  stream::TouchStreams unsaved(const stream::View& view, core::Life life, std::size_t limit);

  /// The log did not hear of these after all.
  void save_again(const std::vector<core::StreamId>& streams);

  /// All uses that the log lacks, of up to `limit` watched streams from `from` on, which then says
  /// where to go on.
  stream::TouchStreams all_unsaved(const stream::View& view, core::Life life, core::StreamId& from,
                                   std::size_t limit) const;

  std::size_t size() const { return watched_.size(); }

 private:
  struct Watch {
    core::WallMs last = 0;  // Use in this life; 0: none yet.
    core::WallMs due = 0;   // Where by_due_ has it, in monotonic time. It does not expire before.
    core::Time idle_since{0};  // No use is later, if this life has owned the stream since.
    std::optional<core::Epoch> idle_epoch{};  // The stream's epoch at that time.
    bool is_queued = false;                   // In to_save_.
  };
  bool knows_idle_time(const Watch& watch, const stream::StreamRow& row) const;
  void note_idle(Watch& watch, const stream::StreamRow& row, core::Time since) const;
  core::WallMs remaining_ms(core::StreamId id, const stream::StreamRow& row,
                            const core::PlausibleTime& now) const;
  core::WallMs last_use(core::StreamId id, const stream::StreamRow& row) const;
  core::WallMs deadline(core::StreamId id, const stream::StreamRow& row) const;
  void place(core::StreamId id, Watch& watch, core::WallMs due);

  const core::Life life_;
  const core::WallMs least_slack_ms_;
  std::map<core::StreamId, Watch> watched_;
  std::set<std::pair<core::WallMs, core::StreamId>> by_due_;
  std::vector<core::StreamId> to_save_;
  core::WallMs least_ = 0;
  core::WallMs slack_until_ = 0;
  core::Time assumed_at_{0};
  bool is_wrong_ = false;
};

}  // namespace drivers
