#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/cluster/clock_comparison.h"
#include "base/cluster/heartbeat_clock.h"
#include "base/ports/signal.h"
#include "streams/engine/lifecycle/takeover.h"
#include "streams/node/lease_keeper.h"

namespace drivers {

/// One failover of this cluster that this node carried out, for people.
struct FailoverReport {
  core::Life of;
  std::string why;       // What the node's end was.
  core::WallMs at_ms{};  // When this node noticed.
  std::optional<TakeoverReport> takeover{};
  std::string failure{};  // Why the last try at it failed; empty: it did not.
  std::uint64_t placed = 0;
};

/// Of all takeovers that this node has ended.
struct TakeoverTotals {
  std::uint64_t count = 0;
  std::uint64_t streams = 0;
  std::uint64_t bytes = 0;  // Of write-ahead logs.
  core::Time replaying{};
  core::Time storing{};
  core::Time releasing{};
};

struct FailoverOptions {
  core::Time tick = std::chrono::seconds(1);
  core::Beats silence_limit = 6;  // cluster::silence_limit
  // A takeover that has come no further for so long is left to another node.
  core::Time patience = std::chrono::seconds(30);
  std::size_t reports = 64;  // As many are remembered.
};

/// Fences nodes that fell silent, recovers what they left and places their streams (S01 to S25).
/// Every node counts silence all the time, so that a new holder judges at once (P12); the holder of
/// the lease acts.
class Failover {
 public:
  /// Where logs are, as a life's row says; an error says why they are not to be reached from here.
  using WalStoreAt =
      std::function<ports::Task<core::Result<ports::WalStore*>>(core::WalPlace place)>;

  Failover(const LocalNode& local, EnginePorts ports, WalStoreAt wals_at, LeaseKeeper& lease,
           FailoverOptions options);

  /// Hears of every newer view.
  void observe(const stream::View& view);

  /// One look each tick, and at once when a node has ended, for ever.
  ports::Task<void> run();

  const std::deque<FailoverReport>& reports() const { return reports_; }
  const TakeoverTotals& totals() const { return totals_; }
  const cluster::HeartbeatClock& clock() const { return clock_; }
  /// Runs before each takeover (RollbackGuard::check_takeover). Must be set.
  std::function<ports::Task<core::Result<void>>(core::NodeId dead, std::set<core::NodeId> suspects)>
      check_rollback;
  /// Called when the stores are ahead of the command log. The process must exit.
  std::function<void(const core::Error&)> on_fatal = [](const core::Error&) {};

 private:
  /// What this node has tried to take over, and how far it came.
  struct Effort {
    core::Time moved{0};                  // When it last came further than ever before.
    std::uint64_t furthest = 0;           // Steps, in any one try.
    const Takeover* under_way = nullptr;  // None: between two tries, or before the logs are open.
    bool is_running = false;
    bool has_failed = false;
    bool needs_operator = false;  // Another node would come no further.
  };

  /// Of one fenced node's closed streams.
  struct Placement {
    core::Life of;
    std::uint32_t least_slack_ms = 0;  // As in stream::PlaceStreams.
    bool leaves_ttls = false;          // To a takeover that is about to know more of their uses.
  };

  ports::Task<void> look();
  bool is_stuck(const std::vector<core::Life>& wanted);
  ports::Task<void> fence(std::vector<cluster::FenceNode> fences);
  void recover(core::Life of);
  ports::Task<void> take_over(core::Life of);
  ports::Task<core::Result<void>> take_over_from(core::Life of, FailoverReport& report);
  ports::Task<core::Result<void>> check_before_takeover(core::Life of);
  std::uint32_t least_slack_after(const Takeover& takeover) const;
  ports::Task<void> place(std::vector<Placement> placements);
  FailoverReport& report_of(core::Life of);
  stream::ViewPtr view() const { return ports_.proposer.view(); }

  const LocalNode& local_;
  EnginePorts ports_;
  const core::Life self_;
  WalStoreAt wals_at_;
  LeaseKeeper& lease_;
  FailoverOptions options_;
  cluster::HeartbeatClock clock_;
  cluster::ClockComparison clocks_;  // With this node's wall clock.
  std::size_t fenced_ = 0;           // Nodes, as last seen.
  ports::Signal ended_;              // One of them is so since.
  std::map<core::NodeId, Effort> efforts_;
  std::deque<FailoverReport> reports_;  // Oldest first.
  TakeoverTotals totals_;
};

}  // namespace drivers
