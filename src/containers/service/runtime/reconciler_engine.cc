#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/core/encoding/duration.h"
#include "base/ports/concurrency.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/reconcile/without_engine.h"
#include "containers/service/runtime/reconciler.h"

// What the engine shows, and what is done if it shows nothing any more.

namespace drivers {

using container::FenceState;
using ports::Task;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// The engine tells of what happens; this is for what it did not tell.
constexpr core::Time kSweep = seconds(5);
constexpr core::Time kLeastBetweenLists = milliseconds(20);
// Containers that started within this time of each other are confirmed as stable by one list.
constexpr core::Time kLeastBetweenChecks = milliseconds(250);
constexpr core::Time kEngineAgain = milliseconds(500);
// An engine that does not answer for so long counts as none (rule Q10).
constexpr core::Time kEngineHangs = seconds(5);

}  // namespace

Task<void> Reconciler::run_engine() {
  for (;;) {
    const bool answers = co_await list_containers();
    const core::Time now = ports_.timers.now();
    if (!is_list_wanted_ && answers) {
      core::Time next =
          std::min(now + kSweep, steps_.endings().look_again().value_or(now + kSweep));
      if (const auto check = tries_.next_check()) {
        next = std::min(next, std::max(*check, now + kLeastBetweenChecks));
      }
      co_await ports::first_of(ports_.engine.wait(container::kClusterLabel, cluster_),
                               list_wanted_.wait(), ports_.timers.sleep_until(next));
    }
    co_await ports_.timers.sleep_until(now + (answers ? kLeastBetweenLists : kEngineAgain));
  }
}

/// False: the engine does not answer.
Task<bool> Reconciler::list_containers() {
  const std::uint64_t number = ++lists_begun_;
  is_list_wanted_ = false;
  list_begun_ = ports_.timers.now();
  steps_.begin_list();
  auto seen = co_await ports_.engine.list(container::kClusterLabel, cluster_);
  if (seen) {
    const auto known = co_await steps_.endings().look(*seen);
    if (!known) seen = std::unexpected(known.error());
  }
  engine_answers_ = seen.has_value();
  if (seen) {
    silent_since_.reset();
  } else if (!silent_since_) {
    silent_since_ = list_begun_;
  }
  std::vector<ports::FenceGuard::Watched> watched;
  if (ports_.guard != nullptr) {
    auto all = co_await ports_.guard->list();
    if (all) {
      watched = std::move(*all);
      steps_.note_guard(watched);
    }
  }
  if (!seen) {
    co_await do_without_engine(std::move(watched));
    list_begun_.reset();
    co_return false;
  }
  take(*seen, number);
  steps_.look_for_strays(watched, found_);
  if (ports_.guard != nullptr) co_await steps_.adopt(found_);
  co_await steps_.sweep_files(found_);
  if (fence_.state() == FenceState::open) co_await networks_.run();
  list_begun_.reset();
  co_return true;
}

void Reconciler::take(const std::vector<ports::ContainerSeen>& seen, std::uint64_t number) {
  found_.clear();
  for (const ports::ContainerSeen& one : seen) found_.push_back(steps_.found(one));
  steps_.volumes().observe(seen);
  lists_done_ = number;
  std::erase_if(work_, [this](const auto& entry) {
    return entry.second.under_way == 0 && entry.second.stale_until < lists_done_;
  });
  exit_logs_.prune(*view_(), self_);
  tries_.observe(*view_(), self_, found_, ports_.timers.now());
  wake();
}

bool Reconciler::has_current_reports() const {
  return has_engine() && lists_done_ > 0 && are_reports_current(*view_(), self_, found_);
}

bool Reconciler::has_engine() const {
  const bool hangs = list_begun_ && ports_.timers.now() - *list_begun_ > kEngineHangs;
  return engine_answers_ && !hangs;
}

// ---- an engine that does not come back -------------------------------------------------------

/// For as long as others wait for a node. Without a guard nobody can say what still runs.
bool Reconciler::has_lost_engine() const {
  const core::Time patience = milliseconds(view_()->settings.node_timeout_ms);
  return silent_since_ && ports_.timers.now() - *silent_since_ > patience && has_guard();
}

Task<void> Reconciler::do_without_engine(std::vector<ports::FenceGuard::Watched> watched) {
  if (!has_lost_engine() || fence_.state() != FenceState::open) co_return;
  std::set<container::InstanceKey> busy;
  for (const auto& [run, work] : work_) {
    if (work.under_way > 0) busy.insert(run.instance);
  }
  const container::StatePtr view = view_();
  const auto starts = steps_.starts(watched, found_);
  container::WithoutEnginePlan plan =
      container::plan_without_engine({.state = *view,
                                      .self = self_,
                                      .starts = starts,
                                      .busy = busy,
                                      .at_ms = ports_.timers.wall_now()});
  // Told with the next look, which sees that nothing is left.
  for (const std::string& start : plan.close) (void)co_await ports_.guard->kill(start);
  if (!plan.reports.empty()) {
    log_warning(fmt::format(
        "Docker has not responded for {}; instances whose containers have stopped will "
        "move to other nodes",
        core::rounded_duration_text(core::ms_of(ports_.timers.now() - *silent_since_))));
  }
  tell(std::move(plan.reports), std::move(plan.stopped));
}

}  // namespace drivers
