#include "streams/node/balance/balance_control.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <utility>

#include "base/drivers/slice.h"
#include "base/ports/concurrency.h"
#include "streams/model/balance/node_status.h"
#include "streams/model/features.h"
#include "streams/protocol/http/stored_name.h"

namespace drivers {
namespace {

// Short enough for an HTTP request, and long enough for the upload that a transfer needs.
constexpr core::Time kTransferWait = std::chrono::seconds(2);

// A healthy node can miss one of this node's heartbeat intervals, but not two.
constexpr core::Beats kMissedHeartbeats = 2;

std::string format_level_refusal(const stream::View& view) {
  return stream::feature::kBalancing.refusal(view.nodes.cluster.format_level);
}

std::string mode_refusal(const stream::View& view, core::NodeId node, stream::NodeMode mode) {
  const std::uint64_t id = core::raw(node);
  if (mode == stream::NodeMode::draining) {
    return fmt::format(
        "cannot drain node {}: no other node is running and active. Start another node, or undo "
        "its drain",
        id);
  }
  if (!view.nodes.find(node)->fenced) {
    return fmt::format(
        "cannot remove node {0}: it is not fenced. Run `clouduler admin drain {0}` and stop the "
        "node first",
        id);
  }
  if (!view.nodes.is_recovered(node)) {
    return fmt::format(
        "cannot remove node {}: its write-ahead log is not recovered yet. Check `clouduler admin "
        "failovers` on the lease holder, and retry",
        id);
  }
  return fmt::format("cannot remove node {}: it still owns {} streams. Retry after its failover",
                     id, stream::streams_on(view, node));
}

}  // namespace

ports::Task<BalanceStatus> BalanceControl::status() {
  BalanceStatus status;
  status.view = local_.view();
  status.census = co_await take_census(status.view, stream::BalanceScope::all);
  status.plan = stream::plan_balance(status.census, stream::kStopTolerance);
  status.is_balanced =
      stream::plan_balance(status.census, stream::kStartTolerance).total_moves == 0;
  status.warnings = texts_of(stream::balance_problems(*status.view));
  if (!stream::supports_balancing(*status.view)) {
    status.warnings.push_back(format_level_refusal(*status.view));
  }
  co_return status;
}

ports::Task<core::Result<admin::BalanceStep>> BalanceControl::step(stream::BalanceScope scope) {
  CO_TRY_VOID(co_await check_format_level());
  co_await wait_for_transfers();
  const stream::ViewPtr view = local_.view();
  const stream::Census census = co_await take_census(view, scope);
  const stream::BalancePlan plan = stream::plan_balance(census, stream::kStopTolerance);
  admin::BalanceStep step{.remaining = plan.total_moves,
                          .pending = stream::running_transfers(*view)};
  if (step.pending > 0) {
    step.waiting_for = fmt::format("{} transfers have not finished", step.pending);
    co_return step;
  }

  stream::MoveStreams moving{.life = local_.life(), .moves = {}, .seen_moves = view->balance.moves};
  const stream::ViewPtr newest = local_.view();
  for (const stream::StreamMove& move : plan.moves) {
    std::string obstacle = obstacle_on(*newest, move.from);
    if (obstacle.empty()) obstacle = obstacle_on(*newest, move.to);
    if (obstacle.empty()) {
      moving.moves.push_back(move);
    } else {
      step.waiting_for = std::move(obstacle);
    }
  }
  // Balancing moves assume that the earlier ones happen. The moves of a drain are independent.
  const bool is_held_back = !step.waiting_for.empty() && scope == stream::BalanceScope::all;
  if (is_held_back || moving.moves.empty()) co_return step;
  stream::Command command = std::move(moving);
  CO_TRY(const cmdlog::Outcome outcome, co_await propose(std::move(command)));
  step.started = step.pending = outcome.value;
  step.remaining -= step.started;
  co_return step;
}

ports::Task<core::Result<void>> BalanceControl::set_automatic(bool is_automatic) {
  CO_TRY_VOID(co_await check_format_level());
  stream::Command command = stream::SetBalancing{local_.life(), is_automatic};
  CO_TRY_VOID(co_await propose(std::move(command)));
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> BalanceControl::set_mode(core::NodeId node, stream::NodeMode mode) {
  CO_TRY_VOID(co_await check_format_level());
  stream::Command command = stream::SetNodeMode{local_.life(), node, mode};
  CO_TRY(const cmdlog::Outcome outcome, co_await propose(std::move(command)));
  if (outcome.holds()) co_return core::Result<void>{};
  if (outcome.verdict == cmdlog::Verdict::changed_since) {
    co_return core::fail(core::Errc::conflict, mode_refusal(*local_.view(), node, mode));
  }
  co_return core::fail(
      core::Errc::not_found,
      fmt::format("there is no node {}; `clouduler admin nodes` lists the nodes", core::raw(node)));
}

ports::Task<core::Result<bool>> BalanceControl::unpin(std::string name) {
  CO_TRY_VOID(co_await check_format_level());
  CO_TRY_VOID(co_await local_.proposer().sync());
  const stream::ViewPtr view = local_.view();
  const core::StreamId* id = view->names.find(name);
  if (id == nullptr) id = view->names.find(durable::stored_name(name));
  if (id != nullptr) {
    stream::Command command = stream::PinStream{local_.life(), *id, std::nullopt};
    CO_TRY(const cmdlog::Outcome outcome, co_await propose(std::move(command)));
    if (outcome.holds()) co_return outcome.verdict == cmdlog::Verdict::applied;
  }
  co_return core::fail(core::Errc::not_found, fmt::format("there is no stream '{}'", name));
}

ports::Task<core::Result<void>> BalanceControl::check_format_level() {
  // Another node may have finalized the upgrade a moment ago.
  if (!stream::supports_balancing(*local_.view())) {
    CO_TRY_VOID(co_await local_.proposer().sync());
  }
  if (stream::supports_balancing(*local_.view())) co_return core::Result<void>{};
  co_return core::fail(core::Errc::conflict, format_level_refusal(*local_.view()));
}

ports::Task<core::Result<cmdlog::Outcome>> BalanceControl::propose(stream::Command command) {
  CO_TRY(const cmdlog::Outcome outcome, co_await local_.proposer().propose(std::move(command)));
  if (outcome.verdict != cmdlog::Verdict::not_live) co_return outcome;
  co_return core::fail(core::Errc::unavailable, "this node is fenced; use another node");
}

ports::Task<stream::Census> BalanceControl::take_census(stream::ViewPtr view,
                                                        stream::BalanceScope scope) {
  stream::CensusTaker taker(*view, scope);
  Slice slice(local_.executor());
  for (const auto& [id, row] : view->streams) {
    if (slice.is_full()) co_await slice.pause();
    taker.add(id, row);
  }
  co_return std::move(taker).finish();
}

ports::Task<void> BalanceControl::wait_for_transfers() {
  ports::Timers& timers = local_.timers();
  const core::Time deadline = timers.now() + kTransferWait;
  while (stream::running_transfers(*local_.view()) > 0 && timers.now() < deadline) {
    const core::Index seen = local_.view()->applied;
    co_await ports::first_of(local_.proposer().changed(seen), timers.sleep_until(deadline));
  }
}

std::string BalanceControl::obstacle_on(const stream::View& view, core::NodeId node) const {
  std::string obstacle = stream::transfer_obstacle(view, node);
  if (obstacle.empty() && clock_ != nullptr && clock_->silence(node) >= kMissedHeartbeats) {
    return fmt::format("node {} has missed heartbeats", core::raw(node));
  }
  return obstacle;
}

}  // namespace drivers
