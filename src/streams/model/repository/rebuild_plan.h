#pragma once

#include <vector>

#include "streams/model/object/builder.h"
#include "streams/model/repository/repair_plan.h"

namespace stream {

struct RebuildPlan {
  BuiltObject built;
  std::vector<ExtentLoss> losses;       // For AbandonRecords, which must be applied first.
  std::vector<StreamRewrite> rewrites;  // For CompactObjects. Empty: there is nothing to do.
  std::vector<LostRange> restorable;    // Left out because the loss is not accepted.
};

/// Builds the object `to` from the records of a backup and the intact blocks of the damaged object.
/// `upload` is an intact object with the first records of some damaged extents. `stored` is the
/// damaged object, and is empty if that is missing.
///
/// If later records of an extent stay unreadable, the extent must be split, which abandons them.
/// That needs `accepts_loss`.
core::Result<RebuildPlan> plan_rebuild(const RepairTarget& target, const core::Bytes& stored,
                                       const core::Bytes& upload, const DataObject& to,
                                       bool accepts_loss);

}  // namespace stream
