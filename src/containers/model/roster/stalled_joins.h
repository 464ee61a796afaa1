#pragma once

#include <chrono>
#include <map>
#include <vector>

#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

/// How long a node may take from its join to the first start of its daemon.
constexpr core::Time kJoinPatience = std::chrono::hours(24);

/// A join that stalls expires (rule Q17): its name is free again, and its certificate opens no
/// door. Of one leader: the next one counts anew.
class StalledJoins {
 public:
  /// Who is to go. One that does not is named again after the same time.
  std::vector<RemoveNode> look(const State& state, core::Time now, core::WallMs at_ms);

 private:
  std::map<core::NodeId, core::Time> since_;
};

}  // namespace container
