#pragma once

#include <optional>
#include <vector>

#include "streams/model/state/view.h"

namespace stream {

// Who owns which streams. Every change of a row's `owner`, `open`, `transfer` or `topic` goes
// through here, so that View::owned, View::transfers and View::topics agree with the rows.

/// Counts a row that is in the view from now on, or until now.
void count_owned(View& state, core::StreamId id, const StreamRow& row);
void uncount_owned(View& state, core::StreamId id, const StreamRow& row);

void set_open(View& state, core::StreamId id, bool open);
void set_transfer(View& state, core::StreamId id, std::optional<core::NodeId> to);
void set_topic(View& state, core::StreamId id, const TopicSettings& settings);
void set_retention(View& state, core::StreamId id, const StreamRetention& retention);

/// The stream is `to`'s, at its next epoch; no transfer is pending any more.
void give_to(View& state, core::StreamId id, core::Life to);

/// The same for all of these, which are `from`'s and not to be transferred: there may be a million.
void give_all(View& state, const std::vector<core::StreamId>& ids, core::Life from, core::Life to);

/// The live node with the fewest streams for its slots; of equals, the one with the lowest id.
/// A draining node is chosen only if all live nodes are draining.
std::optional<core::Life> least_loaded(const View& view);

/// Whether `self` is live, and is either not draining or has no active node to send a stream to.
bool accepts_new_streams(const View& view, core::Life self);

/// Whether a stream that is created by `self` may stay there: `self` is live, and no node would be
/// less loaded than it even with the new stream. So two nodes never send a creator back and forth.
bool may_keep(const View& view, core::Life self);

}  // namespace stream
