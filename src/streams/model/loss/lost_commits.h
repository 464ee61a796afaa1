#pragma once

#include <cstdint>
#include <vector>

#include "base/core/plausible_time.h"
#include "streams/model/groups/group_ledger.h"
#include "streams/model/state/extent.h"

namespace stream {

/// The records that a group coordinator could not load from its stream. They may have held a commit
/// of any group, so a group without an offset cannot be told from a new one.
struct LostCommits {
  /// A repair can bring these back, so the coordinator must not overwrite or trim their records.
  std::vector<Extent> unreadable{};
  core::WallMs abandoned_ms = 0;  // When a coordinator last skipped abandoned records; 0: never.

  /// Whether a group may lack an offset that it would still have without the loss.
  bool may_lack_offsets(const core::PlausibleTime& now, core::WallMs retention_ms) const {
    return !unreadable.empty() ||
           (abandoned_ms != 0 && !now.has_aged(abandoned_ms, retention_ms + 1));
  }
};

/// Aborts the open transactions, whose outcomes may be among the records that are skipped next.
/// A producer's next commit would otherwise also commit the offsets of an aborted transaction.
void discard_staged_offsets(GroupLedger& ledger);

}  // namespace stream
