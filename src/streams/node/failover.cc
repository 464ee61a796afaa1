#include "streams/node/failover.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <set>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/model/features.h"
#include "streams/model/plan/failover_plan.h"

namespace drivers {
namespace {

namespace asio = ports::asio;

// A healthy node can miss one of this node's heartbeat intervals, but not two.
constexpr core::Beats kSuspectSilence = 2;

std::string name_of(core::Life life) {
  return "node " + std::to_string(raw(life.node)) + " at epoch " + std::to_string(raw(life.epoch));
}

bool has_another_live(const cluster::Nodes& nodes, core::NodeId self) {
  return std::any_of(nodes.rows.begin(), nodes.rows.end(),
                     [self](const auto& row) { return row.first != self && !row.second.fenced; });
}

}  // namespace

Failover::Failover(const LocalNode& local, EnginePorts ports, WalStoreAt wals_at,
                   LeaseKeeper& lease, FailoverOptions options)
    : local_(local),
      ports_(std::move(ports)),
      self_(local.life()),
      wals_at_(std::move(wals_at)),
      lease_(lease),
      options_(std::move(options)),
      clock_(self_.node),
      clocks_(self_.node),
      ended_(ports_.executor) {
  observe(*view());
}

void Failover::observe(const stream::View& view) {
  clock_.observe(view.nodes);
  (void)clocks_.look(view.nodes, ports_.timers.wall_now());
  const auto is_fenced = [](const auto& row) { return row.second.fenced; };
  const auto fenced = static_cast<std::size_t>(
      std::count_if(view.nodes.rows.begin(), view.nodes.rows.end(), is_fenced));
  // A node that stops in order has closed its streams: nobody has to wait for the next tick.
  if (fenced > fenced_) ended_.notify_all();
  fenced_ = fenced;
}

ports::Task<void> Failover::run() {
  for (;;) {
    const core::Time next = ports_.timers.now() + options_.tick;
    co_await ports::first_of(ended_.wait(), ports_.timers.sleep_until(next));
    if (lease_.is_held()) {
      co_await look();
    } else {  // Whoever has it tries; the next time counts from its beginning.
      for (auto& [node, effort] : efforts_) effort.moved = ports_.timers.now();
    }
  }
}

ports::Task<void> Failover::look() {
  const stream::ViewPtr now = view();
  stream::FailoverPlan plan = stream::plan_failover(*now, self_, clock_, options_.silence_limit);
  co_await fence(std::move(plan.fences));
  for (const core::Life of : plan.recoveries) recover(of);
  const bool is_stuck_here = is_stuck(plan.recoveries) && has_another_live(now->nodes, self_.node);
  std::vector<Placement> placements;
  for (const core::Life of : plan.placements) {
    const auto effort = efforts_.find(of.node);
    placements.push_back(
        {.of = of, .leaves_ttls = effort != efforts_.end() && !effort->second.has_failed});
  }
  if (!placements.empty()) co_await place(std::move(placements));
  if (!is_stuck_here) co_return;
  local_.log(
      "takeover is stuck on this node; releasing the lease so that another node can retry [a "
      "takeover comes no further here: the lease goes to another node]");
  co_await lease_.hand_on();
}

/// Whether some takeover waits for what this node alone may be unable to do: it does not reach the
/// place of the logs, say, or hangs there.
bool Failover::is_stuck(const std::vector<core::Life>& wanted) {
  const core::Time now = ports_.timers.now();
  std::erase_if(efforts_, [&](const auto& one) {
    const bool is_wanted = std::any_of(wanted.begin(), wanted.end(),
                                       [&](core::Life of) { return of.node == one.first; });
    return !is_wanted && !one.second.is_running;
  });
  bool is_any_stuck = false;
  for (auto& [node, effort] : efforts_) {
    if (effort.under_way != nullptr) {
      const std::uint64_t steps = effort.under_way->steps();
      if (steps > effort.furthest) effort.moved = now;
      effort.furthest = std::max(effort.furthest, steps);
    }
    const bool is_late = now - effort.moved >= options_.patience;
    is_any_stuck = is_any_stuck || (is_late && !effort.needs_operator);
  }
  return is_any_stuck;
}

ports::Task<void> Failover::fence(std::vector<cluster::FenceNode> fences) {
  for (const cluster::FenceNode& fence : fences) {
    const stream::Command command = fence;
    const auto outcome = co_await ports_.proposer.propose(command);
    if (!outcome || outcome->verdict != cmdlog::Verdict::applied) continue;
    report_of(fence.life).why = "no heartbeat for " +
                                std::to_string(clock_.silence(fence.life.node)) +
                                " heartbeat intervals";
    local_.log(name_of(fence.life) + " is fenced: " + report_of(fence.life).why);
    // What it left needs no other tick to be looked at.
    recover(fence.life);
  }
}

/// Each node's by itself: one that is held up holds up no other (P04).
void Failover::recover(core::Life of) {
  Effort& effort =
      efforts_.try_emplace(of.node, Effort{.moved = ports_.timers.now()}).first->second;
  if (std::exchange(effort.is_running, true)) return;
  ports::spawn(ports_.executor, take_over(of));
}

ports::Task<void> Failover::take_over(core::Life of) {
  FailoverReport report = report_of(of);
  const auto done = co_await take_over_from(of, report);
  FailoverReport& kept = report_of(of);
  const bool is_news = done ? false : kept.failure != done.error().context;
  kept.failure = done ? std::string() : done.error().context;
  if (done) {
    kept.takeover = report.takeover;
    totals_.count += 1;
    totals_.streams += report.takeover->streams;
    totals_.bytes += report.takeover->bytes;
    totals_.replaying += report.takeover->replayed - report.takeover->began;
    totals_.storing += report.takeover->stored - report.takeover->replayed;
    totals_.releasing += report.takeover->released - report.takeover->stored;
  }
  Effort& effort = efforts_.at(of.node);
  effort.is_running = false;
  effort.has_failed = !done;
  effort.needs_operator = !done && done.error().code == core::Errc::corrupt;
  if (done) efforts_.erase(of.node);
  if (is_news) local_.log(name_of(of) + " is not recovered yet: " + kept.failure);
  if (!done) co_return;
  local_.log(name_of(of) + " is recovered: " + std::to_string(report.takeover->streams) +
             " streams were active, " + std::to_string(report.takeover->records) +
             " write-ahead log records replayed");
}

ports::Task<core::Result<void>> Failover::take_over_from(core::Life of, FailoverReport& report) {
  CO_TRY_VOID(co_await check_before_takeover(of));
  ports::WalStore* wals = &ports_.wals;
  const stream::ViewPtr now = view();
  for (const cluster::LifeRow& row : now->nodes.lives) {
    if (row.life.node != of.node) continue;
    // All lives of one node at one place: another one cannot have been started on.
    core::WalPlace place = row.wal;
    CO_TRY(wals, co_await wals_at_(std::move(place)));
    break;
  }
  EnginePorts with{ports_.executor, ports_.proposer, ports_.archive,   ports_.store,
                   *wals,           ports_.timers,   ports_.wal_place, ports_.is_store_checked};
  Takeover takeover(local_, std::move(with), of);
  efforts_.at(of.node).under_way = &takeover;
  const auto taken = co_await takeover.run();
  efforts_.at(of.node).under_way = nullptr;
  CO_TRY_VOID(taken);
  report.takeover = takeover.report();
  std::vector<Placement> rest{{.of = of, .least_slack_ms = least_slack_after(takeover)}};
  co_await place(std::move(rest));
  co_await takeover.remove_logs();
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> Failover::check_before_takeover(core::Life of) {
  std::set<core::NodeId> suspects;
  for (const auto& [id, row] : view()->nodes.rows) {
    if (row.fenced || clock_.silence(id) >= kSuspectSilence) suspects.insert(id);
  }
  const auto checked = co_await check_rollback(of.node, std::move(suspects));
  if (!checked && checked.error().code == core::Errc::corrupt) on_fatal(checked.error());
  co_return checked;
}

/// 0: any use of the node's streams may be unknown. Those that the command log knows were dated by
/// that node's clock, and no deletion rests on one (rule P16).
std::uint32_t Failover::least_slack_after(const Takeover& takeover) const {
  const bool is_sure = takeover.has_kept_to_slack() && clocks_.has_agreed(takeover.report().of);
  const bool is_understood = view()->nodes.cluster.supports(stream::feature::kPlacementSlack);
  return is_sure && is_understood ? local_.options().least_slack_ms : 0;
}

/// Closed streams of nodes that are fenced (S17).
ports::Task<void> Failover::place(std::vector<Placement> placements) {
  std::map<core::NodeId, stream::PlaceStreams> commands;
  std::set<core::NodeId> keep_ttls;
  for (const Placement& one : placements) {
    commands[one.of.node] = stream::PlaceStreams{.life = self_,
                                                 .of = one.of,
                                                 .streams = {},
                                                 .at_ms = local_.now().date_ms(),
                                                 .least_slack_ms = one.least_slack_ms};
    if (one.leaves_ttls) keep_ttls.insert(one.of.node);
  }
  std::vector<stream::Command> ready;
  const auto flush = [&](stream::PlaceStreams& command) {
    ready.emplace_back(command);
    command.streams.clear();
  };
  const stream::ViewPtr now = view();
  std::size_t rows = 0;
  for (const auto& [id, row] : now->streams) {
    if (++rows % kRowsPerSlice == 0) co_await asio::post(ports_.executor, asio::use_awaitable);
    const auto command = row.open ? commands.end() : commands.find(row.owner.node);
    if (command == commands.end()) continue;
    if (row.config.ttl_s && keep_ttls.contains(row.owner.node)) continue;
    command->second.streams.push_back(id);
    if (command->second.streams.size() >= kStreamsPerCommand) flush(command->second);
  }
  for (auto& [node, command] : commands) {
    if (!command.streams.empty()) flush(command);
  }
  for (const stream::Command& command : ready) {
    const stream::PlaceStreams& placing = std::get<stream::PlaceStreams>(command);
    const core::Life of = placing.of;
    const auto outcome = co_await ports_.proposer.propose(command);
    if (!outcome) co_return;  // The next tick looks again.
    if (outcome->verdict == cmdlog::Verdict::applied) report_of(of).placed += outcome->value;
  }
}

FailoverReport& Failover::report_of(core::Life of) {
  const auto found = std::find_if(reports_.begin(), reports_.end(),
                                  [of](const FailoverReport& one) { return one.of == of; });
  if (found != reports_.end()) return *found;
  const stream::ViewPtr now = view();
  const cluster::NodeRow* row = now->nodes.find(of.node);
  const bool left = row != nullptr && row->left;
  reports_.push_back(
      FailoverReport{.of = of,
                     .why = left ? "the node shut down cleanly" : "the node fenced itself",
                     .at_ms = ports_.timers.wall_now()});
  if (reports_.size() > options_.reports) reports_.pop_front();
  return reports_.back();
}

}  // namespace drivers
