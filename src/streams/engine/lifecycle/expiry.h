#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "streams/model/state/view.h"

namespace drivers {

/// When streams with a TTL were last used, and which are due to expire. All times are those of the
/// ExpiryClock. What is asked for often costs as much as there is to do, not as many as there are.
///
/// Uses are kept in memory. The log hears of one (stream::TouchStreams) only once it is a 20th of
/// the TTL younger than what the log knows, and of one that is a whole slack younger before it is
/// answered (UseKeeper). So after a crash a row's time is too old by a slack at most.
class Expiry {
 public:
  static constexpr core::StreamId kNoMore{0};

  explicit Expiry(core::WallMs least_slack_ms) : least_slack_ms_(least_slack_ms) {}

  /// Begins to watch a stream that has a TTL or an expiry time; others are ignored.
  void watch(core::StreamId id, const stream::StreamRow& row);
  void forget(core::StreamId id);

  /// Any use up to `when` may be missing from the rows: streams count as used then.
  void assume_used(core::WallMs when) { least_ = when; }
  /// The same, but the log heard of each use that is a slack younger than what it knows.
  void assume_slack(core::WallMs when) { slack_until_ = when; }

  /// Nothing expires while it is held: nobody knows what time it is. `is_wrong`: it may be another
  /// time, so no use is noted by it either; see assume_used.
  void hold(bool is_held, bool is_wrong) {
    is_held_ = is_held;
    is_wrong_ = is_wrong;
  }

  /// A read or a write restarts a sliding TTL. True: to be kept before it is answered.
  bool touch(core::StreamId id, const stream::StreamRow& row, core::WallMs now);

  bool is_expired(core::StreamId id, const stream::StreamRow& row, core::WallMs now) const;

  /// Up to `limit` watched streams that have expired. Those that are still there are due again a
  /// second later.
  std::vector<core::StreamId> due(const stream::View& view, core::WallMs now, std::size_t limit);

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
    core::WallMs last = 0;   // Use in this life; 0: none yet.
    core::WallMs due = 0;    // Where by_due_ has it: never later than when it expires.
    bool is_queued = false;  // In to_save_.
  };
  core::WallMs last_use(core::StreamId id, const stream::StreamRow& row) const;
  core::WallMs deadline(core::StreamId id, const stream::StreamRow& row) const;
  void place(core::StreamId id, Watch& watch, core::WallMs due);

  const core::WallMs least_slack_ms_;
  std::map<core::StreamId, Watch> watched_;
  std::set<std::pair<core::WallMs, core::StreamId>> by_due_;
  std::vector<core::StreamId> to_save_;
  core::WallMs least_ = 0;
  core::WallMs slack_until_ = 0;
  bool is_held_ = false;
  bool is_wrong_ = false;
};

}  // namespace drivers
