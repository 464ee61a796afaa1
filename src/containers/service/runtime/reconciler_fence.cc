#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/drives/lossy_mounts.h"
#include "containers/model/quorum/timing.h"
#include "containers/model/reconcile/drive_deadlines.h"
#include "containers/service/runtime/reconciler.h"
#include "containers/service/task_group.h"

// The fence, and the guard that holds it when this process does not.

namespace drivers {

using container::FenceState;
using container::State;
using ports::Task;

core::Time Reconciler::fence_timeout(const State& view) {
  return std::chrono::milliseconds(view.settings.fence_timeout_ms);
}

/// Rule Q33: who wrote the mark of a later generation may have given the drive to others.
void Reconciler::look_at_marks() {
  for (const auto& [name, drive] : ports_.files.drives()) {
    if (!drive.is_replicated || drive.generation <= generation_ || !is_over_.empty()) continue;
    is_over_ = fmt::format(
        "drive {} belongs to cluster generation {}, but this node is in generation {}; run "
        "`clouduler join` to rejoin the cluster. If this is a new cluster on an old drive, see "
        "docs/how-to/containers-disaster-recovery.md",
        name, drive.generation, generation_);
  }
}

bool Reconciler::look_at_fence(const State& view) {
  look_at_marks();
  const auto row = view.nodes.find(self_);
  const bool is_member = row != view.nodes.end();
  const bool is_undated =
      fence_.state() != FenceState::open &&
      !steps_.spared_starts(find_undated_writers(view, self_, drives_.history())).empty();
  const bool has_turned = fence_.look({.now = ports_.timers.now(),
                                       .fence_timeout = fence_timeout(view),
                                       .applied = view.applied,
                                       .is_member = is_member,
                                       .is_flagged = is_member && !row->second.is_reachable,
                                       .is_over = is_over_,
                                       .has_undated_writer = is_undated});
  const bool is_open = fence_.state() == FenceState::open;
  if (has_turned && is_open) log_line("fence lifted: this node may run containers");
  if (has_turned && !is_open) log_warning("fenced: " + fence_.because());
  if (ports_.guard != nullptr && is_open) {
    is_arming_ = is_arming_ || has_turned;
    must_open_guard_ = must_open_guard_ || has_turned;
    renew_guard(fence_timeout(view));
    if (!is_renewing_graces_ && !steps_.keeps_graces()) {
      is_renewing_graces_ = true;
      ports::spawn(ports_.executor, renew_graces());
    }
  }
  return has_turned;
}

/// Dated by the evidence, never by when it is sent (rule Q23).
void Reconciler::renew_guard(core::Time fence_timeout) {
  const core::Time deadline = *fence_.deadline(fence_timeout) + container::kWatchInterval;
  if (is_renewing_ || (deadline == guard_deadline_ && !must_open_guard_)) return;
  is_renewing_ = true;
  guard_asked_ = ports_.timers.now();
  ports::spawn(ports_.executor, send_renewal(deadline, must_open_guard_));
}

Task<void> Reconciler::send_renewal(core::Time deadline, bool opens) {
  const auto answer = co_await ports::first_of(
      ports_.guard->renew(deadline, opens),
      ports_.timers.sleep_until(ports_.timers.now() + container::kGuardPatience));
  const auto* renewed = std::get_if<0>(&answer);
  is_renewing_ = false;
  if (renewed != nullptr && *renewed) {
    guard_deadline_ = deadline;
    must_open_guard_ = false;
  } else if (renewed != nullptr && renewed->error().code == core::Errc::fenced) {
    // It was away, or this node could not reach it, for longer than it had. The fence has been open
    // all the time: what it killed is made anew.
    must_open_guard_ = true;
  }
  if (std::exchange(is_arming_, false)) wake();
}

/// A node without a quorum renews nothing, and needs its guard most: only a request finds out that
/// it has died, and starts another (rule Q22). The engine has no part in any of this.
void Reconciler::look_at_guard(const State& view) {
  if (ports_.guard == nullptr || is_tending_guard_) return;
  const core::Time now = ports_.timers.now();
  std::vector<std::string> overdue;
  if (fence_.state() == FenceState::open) {
    overdue = steps_.spared_starts(find_overdue_writers(view, self_, drives_.history(), now));
  } else if (fence_.state() == FenceState::holding && fence_.has_quorum(now) &&
             now > *fence_.deadline(fence_timeout(view)) - container::kGuardPatience) {
    // These writers keep the node from renewing its deadline, which would end all other containers.
    overdue = steps_.spared_starts(find_undated_writers(view, self_, drives_.history()));
  }
  for (std::string& start : endangered_starts(view)) overdue.push_back(std::move(start));
  const bool is_quiet = now - guard_asked_ > container::kWatchInterval && steps_.has_living_start();
  if (overdue.empty() && !is_quiet) return;
  is_tending_guard_ = true;
  guard_asked_ = now;
  ports::spawn(ports_.executor, tend_guard(std::move(overdue)));
}

std::vector<std::string> Reconciler::endangered_starts(const State& view) const {
  std::set<container::Run> runs;
  for (const auto& [drive, status] : drives_.statuses()) {
    const bool must_stop = fence_.state() == FenceState::closed ||
                           (drives_.is_sure() && !drives_.lasting().contains(drive));
    if (ports_.mounts.is_lossy(drive) &&
        may_soon_be_evicted(view, self_, drive, status, must_stop)) {
      runs.merge(writers_on(view, self_, drive));
    }
  }
  return steps_.spared_starts(runs);
}

/// A process that hangs on the drive survives, but never runs its own code again.
Task<void> Reconciler::kill_writers(std::string drive) {
  if (ports_.guard == nullptr) co_return;
  TaskGroup<std::string, core::Result<void>> kills(ports_.executor);
  for (const std::string& start : steps_.spared_starts(writers_on(*view_(), self_, drive))) {
    kills.start(start, ports_.guard->kill(start));
  }
  (void)co_await kills.results();
}

Task<void> Reconciler::tend_guard(std::vector<std::string> overdue) {
  // A kill waits a second for a process that hangs on its drive, so they run concurrently.
  for (const std::string& start : overdue) {
    ports::spawn(ports_.executor, ports_.guard->kill(start));
  }
  const auto watched = co_await ports_.guard->list();
  if (watched) steps_.note_guard(*watched);
  is_tending_guard_ = false;
}

Task<void> Reconciler::renew_graces() {
  co_await steps_.renew_graces();
  is_renewing_graces_ = false;
}

bool Reconciler::has_guard() const {
  return guard_answered_ && ports_.timers.now() - *guard_answered_ <= container::kGuardAway &&
         !steps_.has_stray_run();
}

bool Reconciler::keeps_to_settings() const {
  const auto deadline = fence_.deadline(fence_timeout(*view_()));
  if (fence_.state() != FenceState::open || !deadline) return false;
  const auto guarded = ports_.guard == nullptr ? std::nullopt : ports_.guard->deadline();
  const bool keeps_deadline = !guarded || *guarded <= *deadline + container::kWatchInterval;
  return keeps_deadline && steps_.keeps_graces();
}

}  // namespace drivers
