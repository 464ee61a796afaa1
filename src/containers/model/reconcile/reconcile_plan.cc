#include "containers/model/reconcile/reconcile_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <chrono>
#include <utility>

#include "containers/model/apply/generation.h"
#include "containers/model/reconcile/conditions.h"
#include "containers/model/state/run_status.h"

namespace container {
namespace {

using std::chrono::milliseconds;

// A container that ended more often in a row is reported as such until it stays up (rule Q19).
constexpr std::uint32_t kRestartsReported = 2;

class Planner {
 public:
  Planner(const ReconcileFacts& facts, const Tries& tries) : facts_(facts), tries_(tries) {}

  ReconcilePlan run() {
    std::map<InstanceKey, std::vector<const Found*>> instances;
    for (const Found& found : facts_.found) {
      instances[found.run.instance].push_back(&found);
      if (found.may_run() && is_given_up(found.run)) leftover_ = &found;
    }
    for (const auto& [key, row] : facts_.state.instances) {
      if (row.node == facts_.self) instances.try_emplace(key);
    }
    for (const auto& [run, row] : facts_.state.leaving) {
      if (row.node == facts_.self) instances.try_emplace(run.instance);
    }
    for (const auto& [key, containers] : instances) {
      if (facts_.busy.contains(key)) continue;
      // Also of a fenced node, which may still reach the log: whoever waits for it waits less.
      confirm_stopped(key, containers);
      facts_.fence == FenceState::closed ? stop_all(containers) : plan(key, containers);
    }
    return std::move(plan_);
  }

 private:
  /// The cluster counts it as stopped, and has forgotten what it writes to.
  bool is_given_up(const Run& run) const {
    const auto row = facts_.state.instances.find(run.instance);
    const bool is_placed = row != facts_.state.instances.end() && row->second.node == facts_.self &&
                           row->second.epoch == run.epoch;
    return !is_placed && !facts_.state.leaving.contains(run);
  }

  /// C06, C08: side by side, each with its own time.
  void stop_all(const std::vector<const Found*>& containers) {
    for (const Found* found : containers) {
      if (found->may_run()) stop(*found);
    }
  }

  void plan(const InstanceKey& key, const std::vector<const Found*>& containers) {
    const auto row = facts_.state.instances.find(key);
    const bool is_ours = row != facts_.state.instances.end() && row->second.node == facts_.self;
    const Run run{.instance = key, .epoch = is_ours ? row->second.epoch : 0};
    std::vector<const Found*> current;
    for (const Found* found : containers) {
      if (is_ours && found->run == run) {
        current.push_back(found);
      } else {
        end(*found);
        return;  // One after the other, and what comes next only once all are gone.
      }
    }
    if (current.size() > 1) {
      const auto least = std::min_element(
          current.begin(), current.end(),
          [](const Found* a, const Found* b) { return a->may_run() < b->may_run(); });
      end(**least);
    } else if (current.size() == 1) {
      keep(run, row->second, *current.front());
    } else if (is_ours) {
      begin(run, row->second);
    }
  }

  /// Rule Q40: the view has withdrawn them, and nothing of them runs or is about to.
  void confirm_stopped(const InstanceKey& key, const std::vector<const Found*>& containers) {
    for (auto at = facts_.state.leaving.lower_bound({key, 0});
         at != facts_.state.leaving.end() && at->first.instance == key; ++at) {
      const auto is_left = [&](const Found* found) {
        return found->run == at->first && !found->is_dead && found->state != Found::State::ended;
      };
      if (at->second.node != facts_.self) continue;
      if (std::any_of(containers.begin(), containers.end(), is_left)) continue;
      plan_.stopped.push_back({.run = at->first, .withdrawn = at->second.withdrawn});
    }
  }

  void keep(const Run& run, const InstanceRow& row, const Found& found) {
    if (is_over(row)) return;
    const bool is_contested = find_contested_drive(facts_.state, row.claims) != nullptr;
    if (is_contested && found.state != Found::State::ended) return end(found);
    switch (found.state) {
      case Found::State::created:
        // One that an earlier process made lies in a place that may be closed.
        if (found.was_stopped || found.is_dead || is_broken(found)) return end(found);
        // Docker's error for a port that is taken differs on every attempt: stop at the limit.
        if (tries_.of(run).failures > 0 && start_failures(row.seen) < kMaxStartFailures) {
          report_start_failure(run, row);
        }
        if (waits(run)) return;
        plan_.steps.emplace_back(StartContainer{.run = run, .id = found.id});
        return;
      case Found::State::running:
        // A guard that died is back soon, or what it guarded stops (rule Q22).
        if (found.is_dead || (!row.claims.empty() && !facts_.has_guard)) return end(found);
        if (writes_to_lost_drive(run)) return end(found);
        return watch(run, row, found);
      case Found::State::ended: return restart(run, row, found);
    }
  }

  bool is_broken(const Found& found) const {
    return !found.start.empty() && tries_.of(found.run).broken == found.start;
  }

  /// Others may be given what it writes to, and it could not be told to stop in time once the drive
  /// goes on.
  bool writes_to_lost_drive(const Run& run) const {
    if (facts_.lasting_drives == nullptr) return false;
    const std::vector<Mount>& mounts = find_spec(facts_.state, run.instance)->mounts;
    return std::any_of(mounts.begin(), mounts.end(), [this](const Mount& mount) {
      return mount.kind == MountKind::drive && !mount.read_only &&
             !facts_.lasting_drives->contains(mount.source);
    });
  }

  void watch(const Run& run, const InstanceRow& row, const Found& found) {
    const Tries::Row& tried = tries_.of(run);
    if (tried.restarts >= kRestartsReported && tried.up_since) return;
    Seen seen{.state = RunState::running, .container = found.id, .why = {}};
    if (found.health == Found::Health::starting) seen.state = RunState::starting;
    if (found.health == Found::Health::unhealthy) seen.state = RunState::unhealthy;
    if (seen.state == RunState::running && !tried.is_stable) seen.why = kNotStableYet;
    report(run, row, std::move(seen));
  }

  /// The container has ended. Docker restarts nothing: the policy is ours to keep.
  void restart(const Run& run, const InstanceRow& row, const Found& found) {
    if (found.was_stopped || found.is_dead) return end(found);
    const RestartPolicy& policy = find_spec(facts_.state, run.instance)->restart;
    const Tries::Row& tried = tries_.of(run);
    const bool is_tried_out = policy.most_attempts > 0 && tried.restarts > policy.most_attempts;
    const bool has_failed = found.exit_code != 0;
    const bool goes_on = !is_tried_out && (policy.when == RestartWhen::always ||
                                           (policy.when == RestartWhen::failed && has_failed));
    Seen seen{.state = RunState::waiting,
              .container = found.id,
              .why = fmt::format("the container exited with code {}", found.exit_code),
              .exit_code = found.exit_code,
              .restarts = std::bit_floor(tried.restarts)};
    if (!goes_on && found.is_uncertain) return;
    if (!goes_on) seen.state = has_failed ? RunState::failed : RunState::completed;
    // What it did was asked of an earlier version: the present one is still to run.
    if (!goes_on && row.is_outdated) seen.state = RunState::stopped;
    report(run, row, std::move(seen));
    if (!goes_on) return;
    facts_.now < tried.not_before ? look_again(tried.not_before) : end(found);
  }

  void begin(const Run& run, const InstanceRow& row) {
    if (is_over(row)) return;
    const Tries::Row& tried = tries_.of(run);
    std::string obstacle =
        find_obstacle(facts_.state, run, facts_.drives, facts_.has_guard, !tried.has_started);
    if (obstacle.empty() && !row.claims.empty() && leftover_ != nullptr) {
      obstacle = fmt::format("an old container of {} has not stopped on this node",
                             text_of(leftover_->run.instance));
    }
    if (!obstacle.empty()) {
      return report(run, row, {.state = RunState::waiting, .container = {}, .why = obstacle});
    }
    if (tried.failures > 0) {
      report_start_failure(run, row);
    } else if (!tried.has_started) {
      report(run, row, {.state = RunState::preparing, .container = {}, .why = {}});
    }
    if (waits(run)) return;
    tried.has_image ? plan_.steps.emplace_back(MakeContainer{run, tried.restarts})
                    : plan_.steps.emplace_back(PullImage{run});
  }

  void report_start_failure(const Run& run, const InstanceRow& row) {
    const Tries::Row& tried = tries_.of(run);
    report(run, row,
           {.state = RunState::waiting,
            .container = {},
            .why = tried.why,
            .restarts = std::min(tried.failures, kMaxStartFailures)});
  }

  /// It has failed or completed for good: neither fence nor restart of the daemon runs it again.
  static bool is_over(const InstanceRow& row) {
    return is_completed(row) || row.seen.state == RunState::completed ||
           row.seen.state == RunState::failed;
  }

  bool waits(const Run& run) {
    const core::Time until = tries_.of(run).not_before;
    if (facts_.now >= until) return false;
    look_again(until);
    return true;
  }

  void look_again(core::Time when) {
    plan_.look_again = std::min(plan_.look_again.value_or(when), when);
  }

  void report(const Run& run, const InstanceRow& row, Seen seen) {
    seen.at_ms = row.seen.at_ms;
    if (seen == row.seen) return;
    seen.at_ms = facts_.at_ms;
    plan_.reports.push_back({.run = run, .seen = std::move(seen)});
  }

  void end(const Found& found) {
    if (found.may_run()) return stop(found);
    plan_.steps.emplace_back(RemoveContainer{.run = found.run,
                                             .id = found.id,
                                             .start = found.start,
                                             .networks = networks_left_by(found)});
  }

  void stop(const Found& found) {
    plan_.steps.emplace_back(StopContainer{.run = found.run,
                                           .id = found.id,
                                           .start = found.start,
                                           .grace = grace_of(facts_.state, found.run),
                                           .networks = networks_left_by(found)});
  }

  Words networks_left_by(const Found& found) const {
    const bool is_gone = !facts_.state.stacks.contains(found.run.instance.stack);
    return is_gone && facts_.fence == FenceState::open ? found.networks : Words();
  }

  const ReconcileFacts& facts_;
  const Tries& tries_;
  const Found* leftover_ = nullptr;  // One that was given up, and may still run.
  ReconcilePlan plan_;
};

}  // namespace

core::Time grace_of(const State& state, const Run& run) {
  if (const auto leaving = state.leaving.find(run); leaving != state.leaving.end()) {
    return milliseconds(leaving->second.grace_ms);
  }
  const ServiceSpec* spec = find_spec(state, run.instance);
  const std::uint64_t otherwise = state.settings.stop_grace_ms;
  return milliseconds(spec == nullptr ? otherwise : spec->stop_grace_ms.value_or(otherwise));
}

ReconcilePlan plan_reconcile(const ReconcileFacts& facts, const Tries& tries) {
  if (facts.fence == FenceState::holding) return {};
  return Planner(facts, tries).run();
}

}  // namespace container
