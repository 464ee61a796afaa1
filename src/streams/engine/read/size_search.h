#pragma once

#include "streams/engine/local_node.h"
#include "streams/model/plan/retention_plan.h"

namespace drivers {

/// Returns the offset of the newest batch from which on the extent has `cut.keep_bytes`. Reads the
/// object's index and one block.
ports::Task<core::Result<core::Offset>> find_cut_offset(const LocalNode& local,
                                                        stream::ExtentCut cut);

}  // namespace drivers
