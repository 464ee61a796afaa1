#include "containers/service/modules/logs/log_sessions.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <vector>

#include "base/ports/concurrency.h"

namespace drivers {

using ports::Task;

namespace {

// Each session has a queue and a connection to Docker for each of its containers.
constexpr std::size_t kMaxLogSessions = 64;
constexpr std::size_t kLogBatchBytes = std::size_t{256} << 10;
// Also the delay with which a session notices a new container.
constexpr core::Time kLogPullWait = std::chrono::milliseconds(250);
// Longer than the HTTP server lets a client stall.
constexpr core::Time kLogSessionIdle = std::chrono::seconds(60);

}  // namespace

/// One reader's taps on this node.
class LogSession {
 public:
  LogSession(LogSources sources, const PullLogs& request)
      : sources_(sources),
        query_(request.query),
        cursors_(request.cursors),
        changed_(std::make_shared<ports::Signal>(sources.context.logic)) {
    tap_containers();
    query_.tail.reset();  // Containers that start later are read from their first line.
  }

  Task<LogBatch> pull(bool is_ending) {
    ports::Timers& timers = sources_.context.timers;
    used_at_ = timers.now();
    const core::Time deadline = used_at_ + kLogPullWait;
    for (;;) {
      if (query_.follows && !is_closed_) tap_containers();
      LogBatch batch = take_batch(is_ending);
      const bool is_news = batch.is_caught_up && !was_caught_up_;
      was_caught_up_ = batch.is_caught_up;
      if (!batch.records.empty() || batch.is_finished || is_news || timers.now() >= deadline) {
        co_return batch;
      }
      co_await ports::first_of(changed_->wait(), timers.sleep_until(deadline));
    }
  }

  void close() {
    is_closed_ = true;
    for (const auto& [id, tap] : taps_) tap->stop();
  }

  core::Time used_at() const { return used_at_; }

 private:
  /// The selected containers that have a log, with their instances.
  std::map<std::string, container::InstanceKey> selected_containers() const {
    std::map<std::string, container::InstanceKey> selected;
    for (const SavedLog& log : sources_.exit_logs.saved()) {
      if (query_.selector.matches(log.run.instance)) selected[log.container_id] = log.run.instance;
    }
    for (const container::Found& found : sources_.context.containers()) {
      const bool has_started = found.state != container::Found::State::created;
      if (has_started && query_.selector.matches(found.run.instance)) {
        selected[found.id] = found.run.instance;
      }
    }
    return selected;
  }

  /// A tap ends when its container exits. If that starts again, a new tap resumes at the cursor.
  void drop_taps_of_reruns() {
    for (const container::Found& found : sources_.context.containers()) {
      const auto tap = taps_.find(found.id);
      if (tap == taps_.end() || !tap->second->has_missed(found)) continue;
      cursors_[found.id] = tap->second->cursor();
      taps_.erase(tap);
    }
  }

  void tap_containers() {
    drop_taps_of_reruns();
    const auto selected = selected_containers();
    std::erase_if(taps_, [&](const auto& entry) {
      const bool is_gone = entry.second->is_drained() && !selected.contains(entry.first);
      if (is_gone) cursors_.erase(entry.first);
      return is_gone;
    });
    for (const auto& [id, instance] : selected) {
      if (taps_.contains(id)) continue;
      ContainerTap::Start start{.container_id = id,
                                .instance = text_of(instance),
                                .query = query_,
                                .cursor = cursors_[id]};
      taps_[id] = std::make_shared<ContainerTap>(sources_, std::move(start), changed_);
      ports::spawn(sources_.context.logic, ContainerTap::run(taps_[id]));
    }
  }

  LogBatch take_batch(bool is_ending) {
    std::vector<ContainerTap*> taps;
    std::vector<const container::MergeInput*> inputs;
    for (const auto& [id, tap] : taps_) {
      taps.push_back(tap.get());
      inputs.push_back(&tap->input());
    }
    LogBatch batch;
    for (std::size_t bytes = 0; bytes < kLogBatchBytes;) {
      const auto next = next_to_merge(inputs);
      if (!next) break;
      batch.records.push_back(taps[*next]->pop());
      bytes += memory_of(batch.records.back());
    }
    for (const auto& [id, tap] : taps_) cursors_[id] = tap->cursor();
    batch.cursors = cursors_;
    batch.is_caught_up = std::ranges::all_of(
        inputs, [](const auto* input) { return input->is_caught_up && input->queue.empty(); });
    batch.is_finished =
        (is_ending || !query_.follows) && std::ranges::all_of(taps, &ContainerTap::is_drained);
    return batch;
  }

  LogSources sources_;
  LogQuery query_;
  LogCursors cursors_;
  std::shared_ptr<ports::Signal> changed_;
  std::map<std::string, std::shared_ptr<ContainerTap>> taps_;  // By container ID.
  core::Time used_at_{};
  bool was_caught_up_ = false;
  bool is_closed_ = false;
};

Task<core::Result<LogBatch>> LogSessions::pull(core::NodeId from, PullLogs request) {
  const std::pair key(from, request.session);
  if (!sessions_.contains(key)) {
    if (sessions_.size() >= kMaxLogSessions) {
      co_return core::fail(core::Errc::limit,
                           fmt::format("the node already serves {} log readers", kMaxLogSessions));
    }
    sessions_[key] = std::make_shared<LogSession>(sources_, request);
    opened_.notify_all();
  }
  const std::shared_ptr<LogSession> session = sessions_.at(key);
  LogBatch batch = co_await session->pull(request.is_ending);
  if (batch.is_finished) close(from, request.session);
  co_return batch;
}

void LogSessions::close(core::NodeId from, std::uint64_t session) {
  const auto entry = sessions_.extract(std::pair(from, session));
  if (entry) entry.mapped()->close();
}

Task<void> LogSessions::run() {
  ports::Timers& timers = sources_.context.timers;
  for (;;) {
    while (sessions_.empty()) co_await opened_.wait();
    co_await timers.sleep_until(timers.now() + (kLogSessionIdle / 4));
    std::erase_if(sessions_, [now = timers.now()](const auto& entry) {
      const bool is_idle = now - entry.second->used_at() > kLogSessionIdle;
      if (is_idle) entry.second->close();
      return is_idle;
    });
  }
}

}  // namespace drivers
