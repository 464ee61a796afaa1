#include "containers/model/reconcile/reconcile_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "containers/model/apply/generation.h"
#include "containers/model/reconcile/conditions.h"
#include "containers/model/reconcile/exits.h"
#include "containers/model/reconcile/one_off_start.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/run_status.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

using std::chrono::milliseconds;

// A container that ended more often in a row is reported as such until it stays up (rule Q19).
constexpr std::uint32_t kRestartsReported = 2;
// Docker's default interval plus its default timeout of a health check.
constexpr core::Time kHealthRecovery = std::chrono::seconds(60);

class Planner {
 public:
  Planner(const ReconcileFacts& facts, const Tries& tries) : facts_(facts), tries_(tries) {}

  ReconcilePlan run() {
    std::map<InstanceKey, std::vector<const Found*>> instances;
    for (const Found& found : facts_.found) {
      instances[found.run.instance].push_back(&found);
      if (overlaps(found)) tend_overlapping(found);
      if (found.may_run() && is_given_up(found.run)) leftover_ = &found;
    }
    for (const auto& [key, row] : facts_.state.instances) {
      if (row.node == facts_.self) instances.try_emplace(key);
    }
    for (const auto& [run, row] : facts_.state.leaving) {
      if (row.node == facts_.self) instances.try_emplace(run.instance);
    }
    for (const auto& [key, containers] : instances) {
      report_progress(key);
      if (facts_.busy.contains(key)) continue;
      // Also of a fenced node, which may still reach the log: whoever waits for it waits less.
      confirm_stopped(key, containers);
      facts_.fence == FenceState::closed ? stop_all(containers) : plan(key, containers);
    }
    return std::move(plan_);
  }

 private:
  void report_progress(const InstanceKey& key) {
    if (!facts_.progress || !facts_.busy.contains(key)) return;
    const auto row = facts_.state.instances.find(key);
    if (row == facts_.state.instances.end() || row->second.node != facts_.self) return;
    const Run run{.instance = key, .epoch = row->second.epoch};
    std::string text = facts_.progress(run);
    if (text.empty()) return;
    report(run, row->second,
           {.state = RunState::preparing, .container = {}, .why = std::move(text)});
  }

  /// The cluster counts it as stopped, and has forgotten what it writes to.
  bool is_given_up(const Run& run) const {
    const auto row = facts_.state.instances.find(run.instance);
    const bool is_placed = row != facts_.state.instances.end() && row->second.node == facts_.self &&
                           row->second.epoch == run.epoch;
    return !is_placed && !facts_.state.leaving.contains(run);
  }

  const LeavingRow* find_leaving(const Run& run) const {
    const auto row = facts_.state.leaving.find(run);
    return row == facts_.state.leaving.end() ? nullptr : &row->second;
  }

  bool is_busy(const Run& run) const {
    return facts_.busy_runs != nullptr && facts_.busy_runs->contains(run);
  }

  /// Whether the container may run beside the next one. They would share an instance volume.
  bool overlaps(const Found& found) const {
    const LeavingRow* row = find_leaving(found.run);
    return row != nullptr && row->overlaps && !found.has_instance_volume;
  }

  /// A later deploy may have given the service writable storage, which the old run may use too.
  bool holds_up_next(const Found& found) const {
    const ServiceSpec* next = find_spec(facts_.state, found.run.instance);
    return next != nullptr && !stop_first_reason(*next).empty();
  }

  /// The old container of a start-first update. It is not restarted, and is independent of the
  /// steps for the next run.
  void tend_overlapping(const Found& found) {
    if (facts_.fence == FenceState::closed) {
      if (found.may_run()) stop(found);
      return;
    }
    const bool serves = find_leaving(found.run)->is_serving && found.may_run() &&
                        found.health != Found::Health::unhealthy;
    if (!serves) end(found);
  }

  /// The running container of the service whose network namespace the run joins; empty: none.
  std::string network_owner_container(const Run& run) const {
    const std::string service = network_owner(*find_spec(facts_.state, run.instance));
    const auto row = facts_.state.instances.find({run.instance.stack, service, 1});
    if (row == facts_.state.instances.end()) return "";
    for (const Found& one : facts_.found) {
      if (one.may_run() && one.run == Run{row->first, row->second.epoch}) return one.id;
    }
    return "";
  }

  /// Another container has replaced the one whose network namespace this container joined.
  bool has_lost_network(const Found& found) const {
    if (found.network_owner.empty()) return false;
    const std::string owner = network_owner_container(found.run);
    return !owner.empty() && owner != found.network_owner;
  }

  /// `docker start` has given the owner of this running container's network a new namespace.
  bool has_restarted_owner(const Found& found) const {
    if (found.network_owner.empty() || network_owner_container(found.run).empty()) return false;
    const InstanceKey& key = found.run.instance;
    const InstanceKey owner{key.stack, network_owner(*find_spec(facts_.state, key)), 1};
    return facts_.state.instances.at(owner).seen.is_stopped_by_user;
  }

  /// C06, C08: side by side, each with its own time.
  void stop_all(const std::vector<const Found*>& containers) {
    for (const Found* found : containers) {
      if (found->may_run() && !overlaps(*found)) stop(*found);
      // Otherwise `docker start` could run it behind the fence.
      if (!found->may_run() && awaits_user(facts_.state, *found)) end(*found);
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
      } else if (!overlaps(*found)) {
        end(*found);
        return;  // One after the other, and what comes next only once all are gone.
      } else if (holds_up_next(*found)) {
        return;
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
        // An earlier process may have requested a rerun, which only the removal rules out.
        const bool is_final = found->state == Found::State::ended &&
                              !may_have_rerun(facts_.state, key) &&
                              !awaits_user(facts_.state, *found);
        return found->run == at->first && !found->is_dead && !is_final;
      };
      if (at->second.node != facts_.self || is_busy(at->first)) continue;
      if (std::any_of(containers.begin(), containers.end(), is_left)) continue;
      plan_.stopped.push_back({.run = at->first, .withdrawn = at->second.withdrawn});
    }
  }

  void keep(const Run& run, const InstanceRow& row, const Found& found) {
    if (is_over(row)) return;
    const bool is_contested = find_contested_drive(facts_.state, row.claims) != nullptr;
    if (is_contested && found.state != Found::State::ended) return end(found);
    if (found.state != Found::State::ended && has_lost_network(found)) return end(found);
    if (found.state != Found::State::running && row.seen.is_stopped_by_user) {
      // A container that can no longer start in the guard's cgroup gets an unstarted successor.
      const bool is_stale = found.state == Found::State::created && found.was_stopped;
      if (found.is_dead || found.is_unguarded || is_stale || has_lost_network(found)) end(found);
      return;
    }
    switch (found.state) {
      case Found::State::created:
        // One that an earlier process made lies in a place that may be closed.
        if (found.was_stopped || found.is_dead || is_broken(found)) return end(found);
        if (find_spec(facts_.state, run.instance)->runs_once) return start_once(run, row, found);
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
        if (writes_to_lost_drive(run) || has_restarted_owner(found)) return end(found);
        return watch(run, row, found);
      case Found::State::ended: return restart(run, row, found);
    }
  }

  void start_once(const Run& run, const InstanceRow& row, const Found& found) {
    const OneOffStart next = plan_one_off_start(facts_, found, row, tries_.of(run));
    if (next.starts) plan_.steps.emplace_back(StartContainer{.run = run, .id = found.id});
    if (next.removes) end(found);
    if (next.report) report(run, row, *next.report);
    if (next.wait_until) look_again(*next.wait_until);
  }

  bool is_broken(const Found& found) const {
    return !found.start.empty() && tries_.of(found.run).broken == found.start;
  }

  /// Others may be given what it writes to, and it could not be told to stop in time once the drive
  /// goes on.
  bool writes_to_lost_drive(const Run& run) const {
    if (facts_.lasting_drives == nullptr) return false;
    const auto is_lost = [this](const std::string& drive) {
      return !facts_.lasting_drives->contains(drive);
    };
    const auto writes = [&](const Mount& one) { return !one.read_only && is_lost(one.source); };
    return std::ranges::any_of(drive_mounts_of(facts_.state, run.instance), writes) ||
           std::ranges::any_of(facts_.state.instances.at(run.instance).claims, is_lost,
                               &Claim::drive);
  }

  /// A health check fails while a drive stalls, and the result stands until the next check.
  bool may_fail_from_stall(const Run& run, const ServiceSpec& spec) const {
    if (facts_.last_stalls == nullptr) return false;
    const core::Time recovery =
        kHealthRecovery + milliseconds(spec.health ? spec.health->interval_ms : 0);
    return std::ranges::any_of(
        drive_mounts_of(facts_.state, run.instance), [&](const Mount& mount) {
          const auto stall = facts_.last_stalls->find(mount.source);
          return stall != facts_.last_stalls->end() && facts_.now < stall->second + recovery;
        });
  }

  void watch(const Run& run, const InstanceRow& row, const Found& found) {
    const Tries::Row& tried = tries_.of(run);
    const bool is_unhealthy = found.health == Found::Health::unhealthy;
    const bool is_reported =
        row.seen.state == RunState::unhealthy && row.seen.container == found.id;
    const ServiceSpec& spec = *find_spec(facts_.state, run.instance);
    if (is_unhealthy && is_reported && spec.replaces_unhealthy && !may_fail_from_stall(run, spec)) {
      return end(found);
    }
    const bool is_looping = tried.restarts >= kRestartsReported && tried.up_since;
    if (is_looping && !row.seen.is_stopped_by_user) return;
    Seen seen{.state = RunState::running, .container = found.id, .why = {}};
    if (found.health == Found::Health::starting) seen.state = RunState::starting;
    if (is_unhealthy) seen.state = RunState::unhealthy;
    if (seen.state == RunState::running && !tried.is_stable) seen.why = kNotStableYet;
    report(run, row, std::move(seen));
  }

  /// The container has ended. Docker restarts nothing: the policy is ours to keep.
  void restart(const Run& run, const InstanceRow& row, const Found& found) {
    if (found.was_stopped && !found.is_dead && keeps_manual_stops(facts_.state, run.instance)) {
      if (found.is_uncertain) return;
      if (found.is_stopped_by_user) return report(run, row, stopped_by_user(run, found.id));
    }
    if (found.was_stopped || found.is_dead) return end(found);
    const Tries::Row& tried = tries_.of(run);
    Seen seen = describe_exit(*find_spec(facts_.state, run.instance), row, found, tried);
    const bool goes_on = seen.state == RunState::waiting;
    if (!goes_on && found.is_uncertain) return;
    report(run, row, std::move(seen));
    if (!goes_on) return;
    if (facts_.now < tried.not_before) return look_again(tried.not_before);
    if (has_lost_network(found) || !may_rerun(facts_, run)) return end(found);
    plan_.steps.emplace_back(StartContainer{.run = run, .id = found.id, .rerun = found.start});
  }

  void begin(const Run& run, const InstanceRow& row) {
    if (is_over(row) || declines(run, row)) return;
    const Tries::Row& tried = tries_.of(run);
    const std::string owner = network_owner(*find_spec(facts_.state, run.instance));
    const std::string joined = owner.empty() ? "" : network_owner_container(run);
    std::string obstacle =
        find_obstacle(facts_.state, run, facts_.drives, facts_.has_guard, !tried.has_started);
    for (const Mount& mount : find_spec(facts_.state, run.instance)->mounts) {
      if (obstacle.empty() && facts_.upload_obstacle) obstacle = facts_.upload_obstacle(mount);
    }
    if (obstacle.empty() && !row.claims.empty() && leftover_ != nullptr) {
      obstacle = fmt::format("an old container of {} has not stopped on this node",
                             text_of(leftover_->run.instance));
    }
    if (obstacle.empty() && !owner.empty() && joined.empty()) {
      obstacle =
          fmt::format("waiting for the container of service {}, whose network it uses", owner);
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
    tried.has_image ? plan_.steps.emplace_back(MakeContainer{run, tried.restarts, joined})
                    : plan_.steps.emplace_back(PullImage{run});
  }

  /// Whether the run must get no further container; reports that.
  bool declines(const Run& run, const InstanceRow& row) {
    // A new container would use the newest spec, which an outdated run was not placed with.
    if (row.is_outdated) {
      report(run, row, {.state = RunState::stopped, .container = {}, .why = {}});
      return true;
    }
    if (!find_spec(facts_.state, run.instance)->runs_once) return false;
    const Tries::Row& tried = tries_.of(run);
    if (may_get_one_off_container(row, tried)) return false;
    report(run, row,
           lost_run(row.seen, tried.failures > 0 ? tried.why : "its node stopped the container"));
    return true;
  }

  void report_start_failure(const Run& run, const InstanceRow& row) {
    const Tries::Row& tried = tries_.of(run);
    if (keeps_container(run, row)) {
      // `waiting` with a container would mean that the container has exited.
      return report(run, row, {.state = RunState::preparing, .container = {}, .why = tried.why});
    }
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

  /// The command log never forgets the container of a one-off run; it can only be replaced.
  bool keeps_container(const Run& run, const InstanceRow& row) const {
    return !row.seen.container.empty() && find_spec(facts_.state, run.instance)->runs_once;
  }

  void report(const Run& run, const InstanceRow& row, Seen seen) {
    if (seen.container.empty() && keeps_container(run, row)) seen.container = row.seen.container;
    if (row.seen.is_stopped_by_user && !has_running_container(seen)) return;
    if (facts_.state.cluster.supports(feature::kFullReports))
      add_crashes(row.seen, tries_.of(run), seen);
    seen.at_ms = row.seen.at_ms;
    if (seen == row.seen) return;
    seen.at_ms = facts_.at_ms;
    plan_.reports.push_back({.run = run, .seen = std::move(seen)});
  }

  void end(const Found& found) {
    if (found.may_run()) return stop(found);
    if (is_busy(found.run)) return;
    plan_.steps.emplace_back(RemoveContainer{.run = found.run,
                                             .id = found.id,
                                             .start = found.start,
                                             .networks = networks_left_by(found)});
  }

  /// A closed fence does not wait for load balancing.
  bool is_still_balanced(const Run& run) const {
    const LeavingRow* row = find_leaving(run);
    return facts_.fence == FenceState::open && row != nullptr && row->stop_delay_ms != 0 &&
           facts_.has_left_balancing && !facts_.has_left_balancing(run);
  }

  /// Fencing takes precedence: a closed fence, a lost guard and a lost drive end the wait.
  bool waits_for_dependents(const Run& run) {
    if (facts_.fence != FenceState::open || facts_.stop_order == nullptr) return false;
    const auto until = facts_.stop_order->held_until(facts_.state, run, facts_.now);
    if (!until) return false;
    const std::vector<Claim>& claims = find_leaving(run)->claims;
    const auto is_unsafe = [this](const Claim& claim) {
      return !facts_.has_guard ||
             (facts_.lasting_drives != nullptr && !facts_.lasting_drives->contains(claim.drive));
    };
    if (std::ranges::any_of(claims, is_unsafe)) return false;
    if (find_contested_drive(facts_.state, claims) != nullptr) return false;
    look_again(*until);
    return true;
  }

  void stop(const Found& found) {
    if (is_busy(found.run) || is_still_balanced(found.run)) return;
    if (waits_for_dependents(found.run)) return;
    plan_.steps.emplace_back(StopContainer{.run = found.run,
                                           .id = found.id,
                                           .start = found.start,
                                           .grace = stop_time_of(facts_.state, found),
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
  if (spec != nullptr && spec->stop_grace_ms) return milliseconds(*spec->stop_grace_ms);
  const auto row = state.instances.find(run.instance);
  const std::uint64_t stack_ms = row == state.instances.end() ? 0 : row->second.stop_grace_ms;
  return milliseconds(default_grace_ms(state.settings, stack_ms));
}

core::Time stop_time_of(const State& state, const Found& found) {
  const core::Time grace = grace_of(state, found.run);
  if (!found.has_compose_grace || has_explicit_grace(state.settings)) return grace;
  return std::min<core::Time>(grace, milliseconds(kComposeStopGraceMs));
}

bool are_reports_current(const State& state, core::NodeId self, const std::vector<Found>& found) {
  std::set<std::string> running;
  for (const Found& one : found) {
    if (one.may_run()) running.insert(one.id);
  }
  return std::ranges::all_of(state.instances, [&](const auto& instance) {
    const InstanceRow& row = instance.second;
    return row.node != self || !has_running_container(row.seen) ||
           running.contains(row.seen.container);
  });
}

ReconcilePlan plan_reconcile(const ReconcileFacts& facts, const Tries& tries) {
  if (facts.fence == FenceState::holding) return {};
  return Planner(facts, tries).run();
}

}  // namespace container
