#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/core/time.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

/// After an emergency: which replicated drives may be written to by now (rule Q33). Whoever wrote
/// there in an earlier generation has no part in this log, but reads the drive's mark, and stops.
/// One leader's: the next one begins to wait anew.
class DriveWatch {
 public:
  /// Takes in which drives nodes of this generation have, each of which bears its mark by then, and
  /// says of which the wait is over. `at_ms` is only written into the commands.
  std::vector<Command> look(const State& state, core::Time now, core::WallMs at_ms);

 private:
  std::map<std::string, core::Time> marked_;  // When that was first seen.
};

/// How long somebody may go on writing to a drive that bears a later generation's mark, at most: by
/// the longest timeout and grace that are known.
core::Time longest_hold(const State& state);

}  // namespace container
