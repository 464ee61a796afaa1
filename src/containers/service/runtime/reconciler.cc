#include "containers/service/runtime/reconciler.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/quorum/timing.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/secret/volume_options.h"
#include "containers/service/drives/mount_keeper.h"

namespace drivers {

using container::FenceState;
using container::State;
using container::StatePtr;
using ports::Task;
using std::chrono::seconds;

namespace {

// What did not stop when it was killed is tried again after this.
constexpr core::Time kStopAgain = seconds(2);

const container::Run& run_of(const container::Step& step) {
  return std::visit([](const auto& one) -> const container::Run& { return one.run; }, step);
}

}  // namespace

Reconciler::Reconciler(const ContainerNodePorts& ports, Images& images, NetworkKeeper& network,
                       DriveTracker& drives, MountKeeper& mounts, LocalVolumes& volumes, Self self,
                       View view)
    : ports_(ports),
      self_(self.node),
      generation_(self.generation),
      cluster_(core::text_of(self.cluster)),
      view_(view),
      fence_(std::nullopt),
      removals_(ports, self.node, view),
      steps_(ports, images, network, removals_, volumes, self.cluster, std::move(view),
             [this](const std::string& line) { log_warning(line); }),
      exit_logs_(ports.engine),
      networks_(ports, removals_, cluster_, [this] { return stacks_here(); }),
      drives_(drives),
      mounts_(mounts),
      flusher_(ports, drives, self.node),
      last_turn_(ports.timers.now()),
      woken_(ports.executor),
      list_wanted_(ports.executor) {
  flusher_.on_flushed = [this] { wake(); };
  flusher_.log_warning = [this](const std::string& line) { log_warning(line); };
  ports_.mounts.kill_writers = std::bind_front(&Reconciler::kill_writers, this);
  sources().on_progress = [this] { wake(); };
  sources().is_wanted = [this](const container::Run& run) {
    const StatePtr state = view_();
    const auto row = state->instances.find(run.instance);
    return fence_.state() == FenceState::open && row != state->instances.end() &&
           row->second.node == self_ && row->second.epoch == run.epoch;
  };
  steps_.save_log = [this](container::Run run, std::string id) {
    return exit_logs_.save(std::move(run), std::move(id));
  };
}

/// What an earlier process left goes on until the guard's deadline (rules Q08, Q25).
Task<void> Reconciler::start() {
  if (ports_.guard == nullptr) co_return;
  const auto watched = co_await ports_.guard->list();
  if (!watched) co_return;
  steps_.note_guard(*watched);
  const std::optional<core::Time> until = ports_.guard->deadline();
  if (until && *until > ports_.timers.now()) {
    fence_ = container::Fence(*until - container::kWatchInterval);
  }
}

Task<void> Reconciler::run() {
  for (;;) {
    const core::Time next = turn();
    co_await ports::first_of(woken_.wait(), ports_.timers.sleep_until(next));
  }
}

void Reconciler::wake() {
  is_due_ = true;
  woken_.notify_all();
}

void Reconciler::give_up(std::string why) {
  is_over_ = std::move(why);
  woken_.notify_all();
}

void Reconciler::set_attached(const std::string& container, bool is_attached) {
  if (is_attached) {
    attached_.insert(container);
  } else {
    attached_.erase(container);
  }
  wake();
}

void Reconciler::see(const container::Quorum& quorum) {
  fence_.see(quorum);
  if (fence_.state() != FenceState::open) woken_.notify_all();  // C07: at once.
}

core::Time Reconciler::turn() {
  const StatePtr view = view_();
  const core::Time now = ports_.timers.now();
  if (ports_.guard != nullptr && ports_.guard->deadline()) guard_answered_ = now;
  if (drives_.look(*view, fence_.state() == FenceState::open)) is_due_ = true;
  const bool has_turned = look_at_fence(*view);
  look_at_guard(*view);
  look_at_mounts(*view);
  if (std::exchange(had_guard_, has_guard()) != has_guard()) is_due_ = true;
  const bool looks_again = look_again_ && now >= *look_again_;
  if (is_due_ || has_turned || looks_again) plan(view);
  last_turn_ = now;
  core::Time next = now + container::kWatchInterval;
  if (look_again_) next = std::min(next, *look_again_);
  if (const auto deadline = fence_.deadline(fence_timeout(*view))) {
    next = std::min(next, *deadline + core::Time(1));
  }
  return std::max(next, now + core::Time(1));
}

// ---- plans and steps -------------------------------------------------------------------------

void Reconciler::plan(const StatePtr& view) {
  look_again_.reset();  // Whatever ends a wait from here on wakes this up.
  // What runs is not known before the engine has told it once, and nothing starts unguarded.
  if (lists_done_ == 0 || is_arming_) return;
  is_due_ = false;
  // It can do nothing, and what there is to say is said by do_without_engine().
  if (fence_.state() == FenceState::open && has_lost_engine()) return;
  stop_order_.look(*view, self_, ports_.timers.now());
  const Busy busy_ones = busy(*view);
  const container::ReconcileFacts facts{
      .state = *view,
      .self = self_,
      .fence = fence_.state(),
      .found = found_,
      .busy = busy_ones.instances,
      .drives = drives_.usable(),
      .lasting_drives = drives_.is_sure() ? &drives_.lasting() : nullptr,
      .has_guard = has_guard(),
      .now = ports_.timers.now(),
      .at_ms = ports_.timers.wall_now(),
      .busy_runs = &busy_ones.overlapping,
      .has_left_balancing = has_left_balancing,
      .last_stalls = &drives_.last_stalls(),
      .upload_obstacle = upload_obstacle,
      .stop_order = &stop_order_,
      .attached = &attached_,
      .progress = std::bind_front(&MountSources::progress, &sources())};
  container::ReconcilePlan plan = plan_reconcile(facts, tries_);
  look_again_ = plan.look_again;
  for (container::Step& step : plan.steps) {
    work_[run_of(step)].under_way += 1;
    ports::spawn(ports_.executor, carry_out(std::move(step)));
  }
  tell(std::move(plan.reports), std::move(plan.stopped));
}

void Reconciler::tell(std::vector<container::InstanceReport> reports,
                      std::vector<container::StoppedRun> stopped) {
  stopped = flusher_.confirmable(*view_(), std::move(stopped));
  if ((reports.empty() && stopped.empty()) || is_reporting_) return;
  is_reporting_ = true;
  ports::spawn(ports_.executor, send_reports(std::move(reports), std::move(stopped)));
}

Task<void> Reconciler::send_reports(std::vector<container::InstanceReport> reports,
                                    std::vector<container::StoppedRun> stopped) {
  co_await report(std::move(reports), std::move(stopped));
  is_reporting_ = false;
  wake();  // What is still new is told again.
}

Task<void> Reconciler::carry_out(container::Step step) {
  const container::Run run = run_of(step);
  const bool is_pull = std::holds_alternative<container::PullImage>(step);
  const bool is_stop = std::holds_alternative<container::StopContainer>(step);
  const auto* start = std::get_if<container::StartContainer>(&step);
  const std::string started = start == nullptr ? "" : start->id;
  const bool is_rerun = start != nullptr && !start->rerun.empty();
  if (!started.empty()) tries_.on_start(run, started);
  const StatePtr view = view_();
  auto done = co_await steps_.carry_out(std::move(step));
  if (const auto* service = find_spec(*view, run.instance); !done && service != nullptr) {
    const std::string& stack = run.instance.stack;
    done.error().context = hide_volume_options(ports_.secrets, stack, view->stacks.at(stack).spec,
                                               *service, done.error().context);
  }
  if (done && is_pull) tries_.on_image(run);
  if (done && is_rerun) exit_logs_.count_rerun(run);
  if (!done) {
    log_warning(text_of(run.instance) + ": " + done.error().context);
    tries_.on_failure(run, done.error(), ports_.timers.now());
    if (!started.empty()) tries_.on_start_failure(run, started, done.error());
    if (is_stop) co_await ports_.timers.sleep_until(ports_.timers.now() + kStopAgain);
  }
  Work& work = work_[run];
  work.under_way -= 1;
  if (!is_pull) {
    work.stale_until = lists_begun_;
    is_list_wanted_ = true;
    list_wanted_.notify_all();
  }
  // After any other step it is busy until the next list, and that plans for all who wait for it.
  if (is_pull || !done) wake();
}

Reconciler::Busy Reconciler::busy(const State& view) const {
  Busy busy;
  for (const auto& [run, work] : work_) {
    if (work.under_way == 0 && work.stale_until < lists_done_) continue;
    const auto leaving = view.leaving.find(run);
    if (leaving != view.leaving.end() && leaving->second.overlaps) {
      busy.overlapping.insert(run);
    } else {
      busy.instances.insert(run.instance);
    }
  }
  return busy;
}

/// The stacks and cluster networks that have something on this node, or are about to.
std::set<std::string> Reconciler::stacks_here() const {
  const StatePtr view = view_();
  std::set<std::string> stacks;
  for (const auto& [key, row] : view->instances) {
    if (row.node != self_) continue;
    stacks.insert(key.stack);
    for (const auto& [name, address] : row.addresses) {
      stacks.insert(
          NetworkSweep::key_of_bridge(docker_network_name(name, view->network.networks.at(name))));
    }
  }
  for (const container::Found& found : found_) {
    stacks.insert(found.run.instance.stack);
    for (const std::string& name : found.networks) stacks.insert(NetworkSweep::key_of_bridge(name));
  }
  for (const auto& [run, work] : work_) stacks.insert(run.instance.stack);
  return stacks;
}

void Reconciler::look_at_mounts(const State& view) {
  if (flusher_.look(view)) is_due_ = true;
  if (fence_.state() != FenceState::open) return;
  mounts_.look(view, drives_.statuses(), flusher_.needed_fences(view, steps_.stuck_runs()));
}

}  // namespace drivers
