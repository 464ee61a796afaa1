#pragma once

#include <optional>

#include "streams/model/state/view.h"

namespace stream {

// Who still needs which records. A fork reads its parent below the fork point, so a parent's data
// outlives its trim and even its deletion; `StreamRow::kept` says from where on.

/// `kept` of a stream that nobody reads.
inline constexpr core::Offset kNobody = ~core::Offset{0};

/// What `kept` of a row must be: follows from the row and from what its forks read.
core::Offset first_needed(const View& state, core::StreamId id, const StreamRow& row);

/// Whether the row is a fork that reads its parent's records.
bool inherits(const StreamRow& row);

/// What a fork that inherits has in View::inheritances.
Inheritance inheritance_of(core::StreamId id, const StreamRow& row);

/// Notes what `fork`, which is new, reads of its parent.
void add_fork(View& state, core::StreamId fork);

/// To be called after `start` or `deleted` of a stream changed: drops the extents that nobody needs
/// any more, its own and its ancestors'. Costs the length of that line, not the number of streams.
void drop_unneeded(View& state, core::StreamId id);

/// Notes that the stream is written at the row's epoch from `start` on. What an earlier epoch may
/// have had behind it is gone (AbandonWal).
void begin_epoch(StreamRow& row, core::Offset start);

/// At which epoch the record at `offset` was or is to be written; none: before what is kept.
std::optional<core::Epoch> epoch_at(const StreamRow& row, core::Offset offset);

/// Drops the epochs all of whose records nobody needs.
void drop_epochs(StreamRow& row);

/// Drops the extents of one row that nobody needs. The newest one of a stream that is not deleted
/// stays in any case: its object tells the stream's producers.
void drop_extents(View& state, StreamRow& row);

/// Takes the row away with everything in it, and each soft-deleted ancestor whose last fork this
/// was.
void remove_stream(View& state, core::StreamId id);

/// Notes that an extent is gone. An object without any is doomed.
void release_extent(View& state, const Extent& extent);

/// Nothing refers to the object any more, from the entry on that is being applied.
void doom(const View& state, ObjectRow& row);

}  // namespace stream
