#include "containers/model/schedule/rehearsal.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <variant>

#include "containers/model/apply/apply.h"
#include "containers/model/drives/fence_plan.h"
#include "containers/model/quorum/timing.h"
#include "containers/model/schedule/schedule.h"

namespace container {
namespace {

using std::chrono::milliseconds;

/// Each step decides something that stays decided, so they end; this is for the day that they do
/// not.
constexpr int kMostSteps = 100;

class Leader {
 public:
  Leader(const State& state, core::NodeId node) : node_(node) {
    result_.after = state;
    // Before there is a leader, this says what one would do.
    if (result_.after.lead.index == core::Index{}) result_.after.lead.index = state.applied;
    const bool leads = state.lead.life.node == node;
    // Another leader has to be found first, and knows of no earlier contact (C05).
    contacts_.began = leads ? kRecent : -std::chrono::hours(1);
    contacts_.heard[node] = core::Time(0);
    result_.noticed =
        (leads ? kRecent : core::Time(0)) + core::from_ms(state.settings.node_timeout_ms);
    result_.has_majority = has_majority_without(state, node);
  }

  Rehearsal run() {
    if (!result_.has_majority) return std::move(result_);
    now_ = result_.noticed;
    flag();
    for (int step = 0; step < kMostSteps; ++step) {
      const bool has_moved = apply_all(plan_schedule(result_.after, 0));
      stop_elsewhere();
      for (const FenceTarget& fence : due_fences(result_.after)) {
        (void)apply_one(
            CompleteFence{result_.after.lead.index, fence.node, fence.drive, fence.version});
      }
      HandoverPlan plan = plan_handover(result_.after, contacts_, now_, 0);
      const bool has_given_up = apply_all(plan.commands);
      result_.waits = std::move(plan.waits);
      if (has_moved || has_given_up) continue;
      const auto next = next_end();
      if (!next) break;
      now_ += *next + milliseconds(1);
    }
    return std::move(result_);
  }

 private:
  void flag() {
    const NodeRow& row = result_.after.nodes.at(node_);
    if (!row.is_reachable) return;
    (void)apply_one(SetReachable{
        .lead = result_.after.lead.index, .node = node_, .reachable = false, .seen = row.flagged});
  }

  /// What is withdrawn from nodes that live stops there.
  void stop_elsewhere() {
    const auto leaving = result_.after.leaving;
    for (const auto& [run, row] : leaving) {
      const auto node = result_.after.nodes.find(row.node);
      if (node == result_.after.nodes.end() || !node->second.is_reachable) continue;
      (void)apply_one(ConfirmStopped{
          .life = node->second.life(row.node), .run = run, .withdrawn = row.withdrawn});
    }
  }

  /// Until somebody can be given up: none if nobody waits for a clock.
  std::optional<core::Time> next_end() const {
    std::optional<core::Time> next;
    for (const auto& [run, wait] : result_.waits) {
      if (wait.safe_in > core::Time(0)) next = std::min(next.value_or(wait.safe_in), wait.safe_in);
    }
    return next;
  }

  /// Whether any of them had an effect.
  bool apply_all(const std::vector<Command>& commands) {
    bool has_changed = false;
    for (const Command& command : commands) has_changed |= apply_one(command);
    return has_changed;
  }

  bool apply_one(const Command& command) {
    const bool is_applied = apply(result_.after, command).verdict == cmdlog::Verdict::applied;
    result_.after.applied = next(result_.after.applied);
    if (const auto* placed = std::get_if<PlaceInstance>(&command);
        placed != nullptr && is_applied) {
      result_.placed[placed->instance] = now_;
    }
    return is_applied;
  }

  const core::NodeId node_;
  Contacts contacts_;
  core::Time now_{};
  Rehearsal result_;
};

}  // namespace

bool has_majority_without(const State& state, core::NodeId node) {
  std::size_t voters = 0;
  std::size_t answering = 0;
  for (const auto& [id, row] : state.nodes) {
    if (row.role != NodeRole::voter || row.epoch == core::Epoch{}) continue;
    voters += 1;
    answering += id != node && row.is_reachable ? 1 : 0;
  }
  return 2 * answering > voters;
}

Rehearsal rehearse_death(const State& state, core::NodeId node) {
  return Leader(state, node).run();
}

}  // namespace container
