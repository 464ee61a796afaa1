// The part of EngineSteps that interprets what the engine and the guard report.

#include <algorithm>
#include <utility>

#include "containers/model/quorum/timing.h"
#include "containers/model/reconcile/instance_volumes.h"
#include "containers/service/runtime/engine_steps.h"

namespace drivers {

using container::Found;
using ports::Task;

void EngineSteps::note_guard(const std::vector<ports::FenceGuard::Watched>& watched) {
  has_asked_guard_ = true;
  for (const ports::FenceGuard::Watched& one : watched) {
    Guarded& known = guarded_.try_emplace(one.run).first->second;
    if (one.is_populated && !known.was_populated) has_stray_run_ = false;
    known.is_populated = one.is_populated;
    known.is_recovering = one.is_recovering;
    known.was_populated = known.was_populated || one.is_populated;
    known.is_doomed = known.is_doomed || one.is_killed;
    if (one.is_killed && !one.is_populated && !known.is_stray) killed_.insert(one.run);
  }
}

std::set<container::Run> EngineSteps::stuck_runs() const {
  std::set<container::Run> runs;
  for (const std::string& start : stuck_) {
    if (const auto run = container::run_of_start(start)) runs.insert(*run);
  }
  return runs;
}

bool EngineSteps::has_living_start() const {
  return std::any_of(guarded_.begin(), guarded_.end(),
                     [this](const auto& entry) { return !killed_.contains(entry.first); });
}

std::vector<std::string> EngineSteps::spared_starts(const std::set<container::Run>& of) const {
  std::vector<std::string> starts;
  if (of.empty()) return starts;
  for (const auto& [start, guarded] : guarded_) {
    const auto run = container::run_of_start(start);
    if (run && of.contains(*run) && !guarded.is_doomed) starts.push_back(start);
  }
  return starts;
}

void EngineSteps::look_for_strays(const std::vector<ports::FenceGuard::Watched>& watched,
                                  const std::vector<Found>& found) {
  const core::Time now = ports_.timers.now();
  std::set<std::string> empty;
  for (const ports::FenceGuard::Watched& one : watched) {
    if (!one.is_populated) empty.insert(one.run);
  }
  for (const Found& one : found) {
    const auto known = guarded_.find(one.start);
    if (!one.may_run() || !empty.contains(one.start) || known == guarded_.end()) continue;
    Guarded& guarded = known->second;
    if (guarded.was_populated) continue;
    if (!guarded.astray_since) guarded.astray_since = now;
    if (now - *guarded.astray_since >= container::kAstray) guarded.is_stray = true;
    has_stray_run_ = has_stray_run_ || guarded.is_stray;
  }
}

Task<void> EngineSteps::adopt(std::vector<Found> found) {
  std::vector<std::string> left;
  for (auto& [start, guarded] : guarded_) {
    if (guarded.grace || made_.contains(start)) continue;
    const auto is_its = [&start = start](const Found& one) { return one.start == start; };
    const auto its = std::find_if(found.begin(), found.end(), is_its);
    if (its == found.end()) {
      left.push_back(start);
    } else {
      guarded.run = its->run;
    }
  }
  for (const std::string& start : left) {
    const auto released = co_await ports_.guard->release(start);
    if (released) guarded_.erase(start);
  }
}

std::vector<container::GuardedStart> EngineSteps::starts(
    const std::vector<ports::FenceGuard::Watched>& watched, const std::vector<Found>& found) const {
  std::vector<container::GuardedStart> starts;
  std::set<std::string> elsewhere;  // They run, and the guard has never seen them do so.
  for (const Found& one : found) {
    const auto guarded = guarded_.find(one.start);
    const bool is_seen = guarded != guarded_.end() && guarded->second.was_populated;
    if (!one.may_run() || is_seen) continue;
    elsewhere.insert(one.start);
    starts.push_back({.start = one.start, .run = one.run, .may_run = true, .is_closed = true});
  }
  for (const ports::FenceGuard::Watched& one : watched) {
    const auto run = container::run_of_start(one.run);
    if (!run || elsewhere.contains(one.run)) continue;
    starts.push_back(
        {.start = one.run, .run = *run, .may_run = one.is_populated, .is_closed = one.is_killed});
  }
  return starts;
}

Task<void> EngineSteps::sweep_files(std::vector<Found> found) {
  if (has_swept_files_) co_return;
  const auto owners = co_await ports_.memory.owners();
  if (!owners) co_return;
  has_swept_files_ = true;
  for (const std::string& owner : *owners) {
    const auto is_its = [&owner](const Found& one) {
      return one.start == owner || one.start + kStopMark == owner;
    };
    const bool is_used = made_.contains(owner) || std::any_of(found.begin(), found.end(), is_its);
    if (is_used && owner.ends_with(kStopMark)) stopped_.insert(owner.substr(0, owner.rfind('.')));
    if (!is_used) (void)co_await ports_.memory.remove(owner);
  }
}

Found::Health EngineSteps::failing_health(const Found& found) const {
  const auto guarded = guarded_.find(found.start);
  if (guarded == guarded_.end() || !guarded->second.is_recovering) return Found::Health::unhealthy;
  const container::StatePtr view = view_();
  const auto row = view->instances.find(found.run.instance);
  // A run that is being replaced has no report, and may still be serving.
  if (row == view->instances.end() || row->second.seen.container != found.id) {
    return view->leaving.contains(found.run) ? Found::Health::healthy : Found::Health::starting;
  }
  switch (row->second.seen.state) {
    case container::RunState::running: return Found::Health::healthy;
    case container::RunState::unhealthy: return Found::Health::unhealthy;
    default: return Found::Health::starting;
  }
}

void EngineSteps::describe_end(Found& found) const {
  const ports::EndedBy by = endings_.cause(found.id);
  found.is_unguarded = has_asked_guard_ && !guarded_.contains(found.start);
  const bool is_ours = stopped_.contains(found.start) || found.is_dead || found.is_unguarded;
  found.is_stopped_by_user = !is_ours && by == ports::EndedBy::stop_request;
  found.was_stopped = is_ours || by == ports::EndedBy::engine || found.is_stopped_by_user;
  found.was_out_of_memory = by == ports::EndedBy::out_of_memory;
  found.is_uncertain = !is_ours && !endings_.is_certain(found.id);
}

Found EngineSteps::found(const ports::ContainerSeen& seen) const {
  using State = ports::ContainerSeen::State;
  using Health = ports::ContainerSeen::Health;
  container::RunLabels labels = container::from_labels(seen.labels);
  Found found;
  found.id = seen.id;
  found.run = std::move(labels.run);
  found.start = std::move(labels.start);
  found.networks = std::move(labels.networks);
  found.exit_code = seen.exit_code;
  found.ran_for = seen.ran_for;
  found.restarts = labels.restarts;
  found.network_owner = std::move(labels.network_owner);
  found.has_instance_volume = std::ranges::any_of(seen.volumes, [](const auto& volume) {
    return container::is_instance_volume(volume.second);
  });
  found.has_compose_grace = labels.has_compose_grace;
  if (listed_reruns_.contains(found.start)) found.reruns = listed_reruns_.at(found.start);
  found.is_paused = seen.state == State::paused;
  found.is_dead = killed_.contains(found.start);
  if (const auto known = guarded_.find(found.start); known != guarded_.end()) {
    found.has_no_process = known->second.was_populated && !known->second.is_populated;
  }
  switch (seen.state) {
    case State::created:
      found.state = Found::State::created;
      found.was_stopped = !made_.contains(found.start);
      break;
    case State::running:
    case State::paused:
    case State::restarting: found.state = Found::State::running; break;
    case State::removing:
    case State::exited:
    case State::dead:
      found.state = Found::State::ended;
      describe_end(found);
      break;
  }
  // The engine may still carry out that request, so the container is removed like an unstarted one.
  if (found.state == Found::State::ended && failed_reruns_.contains(found.start)) {
    found.state = Found::State::created;
    found.was_stopped = true;
  }
  switch (seen.health) {
    case Health::none: found.health = Found::Health::none; break;
    case Health::starting: found.health = Found::Health::starting; break;
    case Health::healthy: found.health = Found::Health::healthy; break;
    case Health::unhealthy: found.health = failing_health(found); break;
  }
  return found;
}

}  // namespace drivers
