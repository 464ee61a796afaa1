#pragma once

#include <vector>

#include "base/cluster/heartbeat_clock.h"
#include "streams/model/state/view.h"

namespace stream {

/// What the lease holder is to do about nodes that are gone. Carried out twice, halfway, or by two
/// holders at once it does no harm: each command says what its proposer saw.
struct FailoverPlan {
  std::vector<cluster::FenceNode> fences{};
  /// Fenced nodes whose logs, or open streams, wait to be recovered (S20): the last life of each.
  std::vector<core::Life> recoveries{};
  /// Fenced nodes with closed streams, which can be placed at once (S17).
  std::vector<core::Life> placements{};
  bool operator==(const FailoverPlan&) const = default;
};

/// `limit`: the silence after which a node counts as dead, see cluster::silence_limit. Nothing if
/// `self` is not live (S08).
FailoverPlan plan_failover(const View& view, core::Life self, const cluster::HeartbeatClock& clock,
                           core::Beats limit);

/// Whether a WAL write that has waited for `stuck_ms` makes the other nodes test their own WALs.
bool is_stall(std::uint64_t stuck_ms, core::Time node_timeout);

/// Whether `row` is of a live node whose last heartbeat reported a working WAL.
bool reports_working_wal(const cluster::NodeRow& row, core::Time node_timeout);

/// Whether some other live node said last that its write-ahead log keeps it waiting, for so much of
/// the node timeout that it may come to that. As long as one does, a node with nothing to write
/// tries its own, so that it can say whether that works.
bool is_another_stuck(const cluster::Nodes& nodes, core::Life self, core::Time node_timeout);

/// Whether a node whose write-ahead log has been stuck for `stuck` is to fence itself: only if some
/// other live node says that its own log works, so that its streams have somewhere to go (P13).
/// One that hangs as well has noticed two heartbeats later, hence the quarter.
///
/// This judges one view only. WalStallTracker also requires that the report has lasted.
bool should_give_up(const cluster::Nodes& nodes, core::Life self, core::Time stuck,
                    core::Time node_timeout);

}  // namespace stream
