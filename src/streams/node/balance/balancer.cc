#include "streams/node/balance/balancer.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/core/encoding/duration.h"
#include "streams/model/balance/balance_trigger.h"
#include "streams/model/balance/node_status.h"
#include "streams/node/balance/balance_control.h"
#include "streams/node/balance/load_reporter.h"
#include "streams/node/node.h"

namespace drivers {
namespace {

// In heartbeat intervals. Settling takes longer than a measurement, so that the first plan after a
// change of membership uses new measurements.
constexpr int kWindowHeartbeats = 4;
constexpr int kSettleHeartbeats = 6;

constexpr core::Time kMaxBalancerTick = std::chrono::seconds(1);

class Balancer {
 public:
  Balancer(Engine& engine, const cluster::HeartbeatClock& clock, const NodeOptions& options)
      : engine_(engine),
        timers_(engine.timers()),
        heartbeat_(options.heartbeat_interval),
        control_(engine, &clock),
        reporter_(engine,
                  {core::ms_of(options.heartbeat_interval), core::ms_of(options.node_timeout),
                   core::ms_of(options.lease_ttl)},
                  kWindowHeartbeats * heartbeat_),
        trigger_(kSettleHeartbeats * heartbeat_) {}

  ports::Task<void> run() {
    bool has_moved = false;
    for (;;) {
      // The next step waits for the transfers of the previous one.
      const core::Time pause = has_moved ? core::Time(0) : std::min(heartbeat_, kMaxBalancerTick);
      co_await timers_.sleep_until(timers_.now() + pause);
      has_moved = false;
      if (engine_.is_stopping() || !stream::supports_balancing(*engine_.view())) continue;
      co_await reporter_.report();
      log_once(last_warning_, stream::timeouts_warning(*engine_.view()));
      co_await update_trigger();
      has_moved = co_await move_streams();
    }
  }

 private:
  /// Every node follows the membership, so that a new lease holder need not wait again.
  ports::Task<void> update_trigger() {
    const stream::ViewPtr view = engine_.view();
    trigger_.observe(stream::membership_of(*view), timers_.now());
    if (!view->balance.is_automatic || !engine_.holds_lease()) {
      trigger_.end_run(timers_.now());
      co_return;
    }
    if (!trigger_.is_check_due(timers_.now())) co_return;
    const BalanceStatus status = co_await control_.status();
    trigger_.note_check(status.is_balanced, timers_.now());
    if (!trigger_.is_running()) co_return;
    engine_.log(fmt::format("automatic balancing started: about {} streams will move",
                            status.plan.total_moves));
  }

  /// Returns whether it started any transfer.
  ports::Task<bool> move_streams() {
    if (!engine_.holds_lease() || timers_.now() < next_step_) co_return false;
    // A drain does not wait for the membership to settle.
    if (stream::has_streams_to_drain(*engine_.view())) {
      const admin::BalanceStep drained = co_await step(stream::BalanceScope::drain);
      if (!drained.is_done()) co_return drained.started > 0;
    }
    if (!trigger_.is_running()) co_return false;
    const admin::BalanceStep balanced = co_await step(stream::BalanceScope::all);
    if (balanced.is_done()) {
      trigger_.end_run(timers_.now());
      engine_.log("automatic balancing finished");
    }
    co_return balanced.started > 0;
  }

  ports::Task<admin::BalanceStep> step(stream::BalanceScope scope) {
    const core::Result<admin::BalanceStep> result = co_await control_.step(scope);
    admin::BalanceStep done{.remaining = 1};
    if (result) {
      done = *result;
    } else {
      done.waiting_for = result.error().context;
    }
    // Each attempt visits every stream, and an obstacle can last long.
    if (done.started == 0 && done.pending == 0) next_step_ = timers_.now() + heartbeat_;
    const bool is_paused = done.started == 0 && !done.waiting_for.empty();
    log_once(last_pause_, is_paused ? "moving streams is paused: " + done.waiting_for : "");
    co_return done;
  }

  void log_once(std::string& last, std::string line) {
    if (line != last && !line.empty()) engine_.log(line);
    last = std::move(line);
  }

  Engine& engine_;
  ports::Timers& timers_;
  const core::Time heartbeat_;
  BalanceControl control_;
  LoadReporter reporter_;
  stream::BalanceTrigger trigger_;
  core::Time next_step_{0};
  std::string last_warning_;
  std::string last_pause_;
};

}  // namespace

ports::Task<void> run_balancer(Engine& engine, const cluster::HeartbeatClock& clock,
                               const NodeOptions& options) {
  Balancer balancer(engine, clock, options);
  co_await balancer.run();
}

}  // namespace drivers
