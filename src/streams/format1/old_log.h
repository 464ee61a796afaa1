#pragma once

#include <string>

#include "base/core/result.h"
#include "streams/model/state/view.h"

namespace format1 {

/// Returns the state at the end of the format-1 command log in the SQLite file `path` (see
/// old_state.h). Does not change the file or its journal.
///
/// corrupt: an entry or the snapshot is corrupt or missing. conflict: another process uses the
/// file.
core::Result<stream::View> read_old_log(const std::string& path);

}  // namespace format1
