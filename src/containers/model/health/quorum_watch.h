#pragma once

#include <optional>

#include "base/cluster/problem.h"
#include "containers/model/state/state.h"

namespace container {

/// Reports afterwards that a node has stopped its containers for lack of a quorum, because no
/// notification can be sent meanwhile. A node that was marked unreachable is reported already.
class QuorumWatch {
 public:
  /// `quorum_age` is the time since the node's last quorum, if it has had one. `now` is monotonic.
  cluster::Problems see(const State& state, core::NodeId self, std::optional<core::Time> quorum_age,
                        bool is_fenced, core::Time now);

 private:
  struct Outage {
    core::Time began{};
    core::Index applied{};  // When it was noticed.
    std::optional<core::Time> ended{};
  };

  std::optional<Outage> outage_;
};

}  // namespace container
