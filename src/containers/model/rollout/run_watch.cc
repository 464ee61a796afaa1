#include "containers/model/rollout/run_watch.h"

#include <utility>

#include "containers/model/health/failure.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/state/run_status.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// Whether both reports are of one container that has run without interruption.
bool is_same_start(const Seen& before, const Seen& now) {
  return before == now || (before.container == now.container && !is_stable(before));
}

/// A run that is stopping may still hold the instance's port, name or drive. A volume job can too.
bool has_stopping_run(const State& state, const InstanceKey& key) {
  for (auto at = state.leaving.lower_bound({key, 0});
       at != state.leaving.end() && at->first.instance == key; ++at) {
    if (!at->second.overlaps && find_node(state, at->second.node)->is_reachable) return true;
    if (!at->second.claims.empty()) return true;
  }
  if (state.instances.at(key).node != core::NodeId{}) return false;
  const auto is_placed = [&state](const Writer& holder, const Claim&) {
    return !state.leaving.contains(holder.run);
  };
  return (!state.volume_jobs.empty() && !find_hold(state, key).empty()) ||
         find_writer(state.writers, claims_of(state, key, replicated_drives(state)), is_placed);
}

std::string failure_of(const InstanceRow& row, bool is_held_up, core::Time waited) {
  const Seen& seen = row.seen;
  Symptoms symptoms{.has_exited = seen.state == RunState::failed ||
                                  (seen.state == RunState::waiting && !seen.container.empty()),
                    .is_unhealthy = seen.state == RunState::unhealthy,
                    .start_failures = is_held_up ? 0 : start_failures(seen),
                    .exit_code = seen.exit_code};
  if (symptoms.start_failures > 0) symptoms.why = seen.why;
  if (!is_held_up && row.node == core::NodeId{}) symptoms.unplaced_for = waited;
  const std::optional<Failure> failure = find_failure(symptoms);
  return failure ? failure->text : "";
}

}  // namespace

bool is_running(const State& state, const InstanceRow& row) {
  return row.node != core::NodeId{} && state.nodes.at(row.node).is_reachable &&
         row.seen.state == RunState::running;
}

RunWatch::Finding RunWatch::look(const State& state, const InstanceKey& key, core::Time monitor,
                                 core::Time now) {
  const InstanceRow& row = state.instances.at(key);
  const Run run{key, row.epoch};
  const bool is_placed = row.node != core::NodeId{};
  const bool runs = is_running(state, row);
  const bool is_held_up = !runs && has_stopping_run(state, key);
  Record record;
  record.is_placed = is_placed;
  record.since = now;
  if (const auto known = earlier_.find(run);
      known != earlier_.end() && known->second.is_placed == is_placed) {
    record = std::move(known->second);
    const bool continues =
        runs ? record.was_running && is_same_start(record.seen, row.seen) : !is_held_up;
    if (!continues) record.since = now;
  }
  record.was_running = runs;
  record.seen = row.seen;

  Finding& finding = record.finding;
  finding.up_for = runs && is_stable(row.seen) ? now - record.since : core::Time(-1);
  if (finding.up_for >= monitor || is_completed(row)) {
    finding.has_passed = true;
    finding.failure.clear();
  } else if (!finding.has_passed && finding.failure.empty()) {
    finding.failure = failure_of(row, is_held_up, now - record.since);
  }
  return records_.insert_or_assign(run, std::move(record)).first->second.finding;
}

void RunWatch::forget_others() {
  earlier_ = std::exchange(records_, {});
}

}  // namespace container
