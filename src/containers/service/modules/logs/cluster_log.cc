#include "containers/service/modules/logs/cluster_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/service/modules/node_poll.h"

namespace drivers {

using ports::Task;

namespace {

constexpr core::Time kLogPullTimeout = std::chrono::seconds(5);
constexpr core::Time kLogPullRetry = std::chrono::seconds(1);
constexpr core::Time kLogBacklogWait = std::chrono::milliseconds(100);
constexpr std::size_t kLogFeedBytes = std::size_t{64} << 10;
constexpr std::size_t kLogPartBytes = std::size_t{256} << 10;

bool runs_selection(const container::State& state, const LogSelector& selector, core::NodeId node) {
  const auto is_placed = [&](const auto& entry) {
    return entry.second.node == node && selector.matches(entry.first);
  };
  const auto is_leaving = [&](const auto& entry) {
    return entry.second.node == node && selector.matches(entry.first.instance);
  };
  return std::ranges::any_of(state.instances, is_placed) ||
         std::ranges::any_of(state.leaving, is_leaving);
}

bool is_selection_done(const container::State& state, const LogSelector& selector) {
  return std::ranges::all_of(state.instances, [&selector](const auto& entry) {
    const container::RunState run_state = entry.second.seen.state;
    return !selector.matches(entry.first) || is_completed(entry.second) ||
           run_state == container::RunState::completed || run_state == container::RunState::failed;
  });
}

}  // namespace

bool selection_exists(const container::State& state, const LogSelector& selector) {
  const auto stack = state.stacks.find(selector.stack);
  if (stack == state.stacks.end()) return false;
  if (selector.slot != 0) {
    return state.instances.contains({selector.stack, selector.service, selector.slot});
  }
  return selector.service.empty() || stack->second.spec.services.contains(selector.service);
}

ClusterLog::ClusterLog(const ModuleContext& context, LogQuery query, bool ends_when_done)
    : context_(context),
      query_(std::move(query)),
      ends_when_done_(ends_when_done),
      taken_(context.logic),
      pulled_(context.logic) {}

void ClusterLog::close() {
  is_closed_ = true;
  taken_.notify_all();
}

Task<ClusterLog::Part> ClusterLog::take() {
  follow_view();
  Part part = merge();
  const core::Time deadline = context_.timers.now() + kLogBacklogWait;
  while (part.lines.empty() && !part.is_last && has_backlog() && context_.timers.now() < deadline) {
    co_await ports::first_of(pulled_.wait(), context_.timers.sleep_until(deadline));
    part = merge();
  }
  was_busy_ = part.bytes >= kLogFeedBytes / 4;
  co_return part;
}

/// A node that follows a flood reports being caught up after each batch, so a large part counts
/// too.
bool ClusterLog::has_backlog() const {
  return was_busy_ || std::ranges::any_of(feeds_, [](const auto& entry) {
           return !entry.second.input.is_caught_up;
         });
}

void ClusterLog::follow_view() {
  const container::StatePtr view = context_.service.view();
  is_ending_ = is_ending_ || !query_.follows || !selection_exists(*view, query_.selector) ||
               (ends_when_done_ && is_selection_done(*view, query_.selector));
  // Any node may have the log of a removed container, or get an instance later.
  for (const auto& [id, row] : view->nodes) {
    const auto [entry, is_new] = feeds_.try_emplace(id, Feed{.node = id, .name = row.name});
    if (!is_new) continue;
    ports::spawn(context_.logic, run_feed(shared_from_this(), &entry->second));
  }
}

ClusterLog::Part ClusterLog::merge() {
  std::vector<Feed*> feeds;
  std::vector<const container::MergeInput*> inputs;
  for (auto& [id, feed] : feeds_) {
    feeds.push_back(&feed);
    inputs.push_back(&feed.input);
  }
  Part part;
  while (part.bytes < kLogPartBytes) {
    const auto next = next_to_merge(inputs);
    if (!next) break;
    part.lines.push_back({feeds[*next]->name, feeds[*next]->input.queue.pop()});
    part.bytes += memory_of(part.lines.back().record);
  }
  if (!part.lines.empty()) taken_.notify_all();
  part.is_last = std::ranges::all_of(
      feeds, [](const Feed* feed) { return feed->is_finished && feed->input.queue.empty(); });
  return part;
}

Task<void> ClusterLog::run_feed(std::shared_ptr<ClusterLog> log, Feed* feed) {
  const ModuleContext& context = log->context_;
  PullLogs request{.session = context.random.next(), .query = log->query_};
  while (!log->is_closed_ && !feed->is_finished) {
    if (feed->input.queue.bytes() >= kLogFeedBytes) {
      co_await log->taken_.wait();
      continue;
    }
    const auto pulled = co_await log->pull(*feed, request);
    if (!pulled) log->on_failure(*feed, pulled.error());
    log->pulled_.notify_all();
    if (pulled) continue;
    request.session = context.random.next();
    co_await context.timers.sleep_until(context.timers.now() + kLogPullRetry);
  }
  if (feed->is_finished) co_return;
  const CloseLogs closing{.session = request.session};
  (void)co_await call_if_reachable(context, feed->node, closing, kLogPullTimeout);
}

Task<core::Result<void>> ClusterLog::pull(Feed& feed, PullLogs& request) {
  request.is_ending = is_ending_;
  CO_TRY(LogBatch batch, co_await call_if_reachable(context_, feed.node, request, kLogPullTimeout));
  if (std::exchange(feed.is_failing, false)) {
    add_notice(feed, fmt::format("reading logs from node {} again", feed.name));
  }
  for (container::LogRecord& record : batch.records) feed.input.queue.push(std::move(record));
  feed.input.is_caught_up = batch.is_caught_up;
  feed.is_finished = batch.is_finished;
  request.cursors = std::move(batch.cursors);
  // From now on, a container without a cursor is new, and all its lines are wanted.
  if (batch.is_caught_up) request.query.tail.reset();
  co_return core::Result<void>();
}

void ClusterLog::on_failure(Feed& feed, const core::Error& error) {
  feed.input.is_caught_up = true;  // The other nodes' lines must not wait for this node.
  feed.is_finished = is_ending_;
  if (feed.is_failing || !runs_selection(*context_.service.view(), query_.selector, feed.node)) {
    return;
  }
  feed.is_failing = true;
  add_notice(feed, fmt::format("cannot read logs from node {}: {}", feed.name, error.context));
}

void ClusterLog::add_notice(Feed& feed, std::string text) const {
  feed.input.queue.push({.time_ns = container::ns_of_wall(context_.timers.wall_now()),
                         .channel = container::LogChannel::notice,
                         .text = std::move(text)});
}

}  // namespace drivers
