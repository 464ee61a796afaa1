#include "containers/model/quorum/probe_tracker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/quorum/timing.h"

namespace container {

void ProbeTracker::look(core::Time now) {
  awake_ += std::min(now - looked_, 2 * kWatchInterval);
  looked_ = now;
}

ProbeTracker::Probe ProbeTracker::begin_probe(core::NodeId to, core::Index committed) {
  const auto [found, is_new] = rows_.try_emplace(to);
  Row& row = found->second;
  if (is_new) row.answered = awake_;
  // Keeps the first two, and the newest two in case a late response covers the earlier ones.
  constexpr std::size_t kMaxUnanswered = 4;
  if (row.unanswered.size() == kMaxUnanswered) row.unanswered.erase(row.unanswered.begin() + 2);
  row.unanswered.push_back(awake_);
  // It has had the time between two probes to apply what the last one knew.
  return Probe{.left = awake_, .needed = std::exchange(row.committed, committed)};
}

void ProbeTracker::on_answer(core::NodeId from, Probe probe, const ProbeAnswer& answer) {
  Row& row = rows_[from];
  row.is_fenced = answer.is_fenced;
  if (answer.is_stopping) {
    row.has_answered = false;  // Whoever says this is not to be called reachable again by it.
    row.problem = answer.problem;
    return;
  }
  if (answer.applied < probe.needed) {
    row.problem =
        fmt::format("the node is behind and has applied only {} of {} command log entries",
                    core::raw(answer.applied), core::raw(probe.needed));
    return;
  }
  if (answer.pass_age_ms > core::ms_of(kStalePass)) {
    row.problem = fmt::format("the node's reconcile loop has been stalled for {}",
                              core::rounded_duration_text(answer.pass_age_ms));
    return;
  }
  row.has_answered = true;
  std::erase_if(row.unanswered, [&probe](core::Time left) { return left <= probe.left; });
  row.applied = answer.applied;
  row.answered = std::max(row.answered, probe.left);
  row.problem = answer.problem;
}

void ProbeTracker::on_silence(core::NodeId from, std::string why) {
  rows_[from].problem = std::move(why);
}

core::Time ProbeTracker::silence(core::NodeId node) const {
  const auto found = rows_.find(node);
  return found == rows_.end() ? core::Time(0) : awake_ - found->second.answered;
}

bool ProbeTracker::has_missed_two(core::NodeId node) const {
  const auto found = rows_.find(node);
  if (found == rows_.end() || found->second.unanswered.size() < 2) return false;
  return awake_ - found->second.unanswered[1] >= kWatchInterval;
}

bool ProbeTracker::has_answered(core::NodeId node, core::Index known) const {
  const auto found = rows_.find(node);
  return found != rows_.end() && found->second.has_answered && found->second.applied >= known;
}

const std::string& ProbeTracker::problem(core::NodeId node) const {
  static const std::string kNone;
  const auto found = rows_.find(node);
  return found == rows_.end() ? kNone : found->second.problem;
}

bool ProbeTracker::is_fenced(core::NodeId node) const {
  const auto found = rows_.find(node);
  return found != rows_.end() && found->second.is_fenced;
}

std::vector<SetReachable> plan_reachability(const State& state, const ProbeTracker& tracker,
                                            core::WallMs at_ms) {
  const std::chrono::milliseconds timeout(state.settings.node_timeout_ms);
  std::vector<SetReachable> plan;
  for (const auto& [id, row] : state.nodes) {
    const core::Time silence = tracker.silence(id);
    // The last answer of a machine that goes off may be older than that it said so (rule Q39).
    const bool answers = tracker.has_answered(id, row.flagged) && silence <= timeout;
    if (row.is_reachable ? silence <= timeout : !answers) continue;
    plan.push_back({.lead = state.lead.index,
                    .node = id,
                    .reachable = !row.is_reachable,
                    .seen = row.flagged,
                    .silent_ms = core::ms_of(silence),
                    .at_ms = at_ms});
  }
  return plan;
}

}  // namespace container
