#pragma once

#include "base/core/time.h"
#include "streams/model/state/view.h"

namespace stream {

// Of rows with a sliding TTL, docs/internals/wall-clock.md. Apply goes by these, so they are a
// part of the log's meaning.

core::WallMs ttl_ms(const StreamRow& row);

/// By how much a use may be younger than the row's `touched_ms` and be answered all the same: a
/// tenth of the TTL, and at least `least_ms`.
core::WallMs slack_ms(const StreamRow& row, core::WallMs least_ms);

/// The latest use that an owner who kept to that slack, and was gone by `until`, may have answered
/// without the log's hearing of it.
core::WallMs last_unheard_use(const StreamRow& row, core::WallMs least_slack_ms,
                              core::WallMs until);

}  // namespace stream
