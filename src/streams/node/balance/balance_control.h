#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/cluster/heartbeat_clock.h"
#include "streams/engine/local_node.h"
#include "streams/model/balance/balance_plan.h"
#include "streams/protocol/admin/balance.h"

namespace drivers {

struct BalanceStatus {
  stream::ViewPtr view;
  stream::Census census;
  stream::BalancePlan plan;
  bool is_balanced = false;  // Automatic balancing would not start.
  std::vector<std::string> warnings;
};

/// The balancing operations, for the admin API and for the lease holder. Has no state, and is safe
/// to use on several nodes at once. Runs on the logic thread.
///
/// Errors: `conflict` if the format level or the node's state forbids the change, `not_found` for
/// an unknown node or stream, and those of Proposer::propose.
class BalanceControl {
 public:
  /// `clock` is null on a single node. Both arguments must outlive this.
  BalanceControl(const LocalNode& local, const cluster::HeartbeatClock* clock)
      : local_(local), clock_(clock) {}

  ports::Task<BalanceStatus> status();

  /// Waits briefly for the previous step's transfers, and starts the next ones if they have ended.
  ports::Task<core::Result<admin::BalanceStep>> step(stream::BalanceScope scope);

  ports::Task<core::Result<void>> set_automatic(bool is_automatic);
  ports::Task<core::Result<void>> set_mode(core::NodeId node, stream::NodeMode mode);

  /// Returns whether the stream was pinned.
  ports::Task<core::Result<bool>> unpin(std::string name);

 private:
  ports::Task<core::Result<void>> check_format_level();
  ports::Task<core::Result<cmdlog::Outcome>> propose(stream::Command command);
  ports::Task<stream::Census> take_census(stream::ViewPtr view, stream::BalanceScope scope);
  ports::Task<void> wait_for_transfers();
  std::string obstacle_on(const stream::View& view, core::NodeId node) const;

  const LocalNode& local_;
  const cluster::HeartbeatClock* clock_;
};

}  // namespace drivers
