#include "containers/service/modules/logs/container_tap.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <utility>

#include "base/ports/concurrency.h"

namespace drivers {

using container::LogRecord;
using ports::Task;

namespace {

constexpr std::size_t kTapQueueBytes = std::size_t{128} << 10;
// Docker finds the last lines of a log quickly, but scans the whole file for a time. A tap
// therefore looks for its cursor among this many last lines first.
constexpr std::uint32_t kResumeLines = 200;
// A line of one channel can be written after a slightly newer line of the other channel.
constexpr std::int64_t kResumeOverlapNs = 1'000'000'000;
constexpr core::Time kTapRetryPause = std::chrono::milliseconds(500);

container::LogCursor cursor_after(const container::LogQueue& lines) {
  container::LogCursor cursor;
  for (const LogRecord& record : lines.records()) advance_cursor(cursor, record);
  return cursor;
}

}  // namespace

ContainerTap::ContainerTap(LogSources sources, Start start, std::shared_ptr<ports::Signal> changed)
    : sources_(sources),
      start_(std::move(start)),
      changed_(std::move(changed)),
      has_space_(sources.context.logic),
      stopped_(sources.context.logic),
      pushed_(start_.cursor),
      popped_(start_.cursor) {}

Task<void> ContainerTap::run(std::shared_ptr<ContainerTap> tap) {
  co_await ports::first_of(tap->copy_all(), tap->wait_for_stop());
  tap->has_ended_ = true;
  tap->set_caught_up(true);
}

void ContainerTap::stop() {
  is_stopped_ = true;
  stopped_.notify_all();
}

Task<void> ContainerTap::wait_for_stop() {
  while (!is_stopped_) co_await stopped_.wait();
}

LogRecord ContainerTap::pop() {
  LogRecord record = input_.queue.pop();
  advance_cursor(popped_, record);
  has_space_.notify_all();
  return record;
}

/// Alternates between reading to the end and following. Only a read to the end that began after the
/// container's exit is complete, because Docker 20.10 can end a followed log too early.
Task<void> ContainerTap::copy_all() {
  ports::Timers& timers = sources_.context.timers;
  bool has_reported = false;
  for (bool is_retry = false;; is_retry = true) {
    const container::Found* const found = find_container();
    const bool was_running = found != nullptr && found->state != container::Found::State::ended;
    if (found != nullptr) reruns_ = found->reruns;
    const auto read = co_await catch_up();
    if (!read && read.error().code == core::Errc::not_found) break;
    if (!read && !has_reported) {
      report("cannot read the container's log: " + read.error().context,
             container::ns_of_wall(timers.wall_now()));
    }
    has_reported = !read;
    const bool is_final = read ? !was_running : read.error().code == core::Errc::invalid;
    if (is_final || !start_.query.follows) co_return;
    set_caught_up(true);
    if (is_retry || !read) co_await timers.sleep_until(timers.now() + kTapRetryPause);
    if (!read) continue;
    (void)co_await copy_after_cursor(true);  // The next catch_up() reports a lasting error.
    set_caught_up(false);
  }
  co_await copy_saved();
}

ContainerTap::Outcome ContainerTap::catch_up() {
  LogQuery& query = start_.query;
  if (pushed_.is_set() || !query.tail) co_return co_await copy_after_cursor(false);
  if (*query.tail == 0) {
    CO_TRY_VOID(co_await skip_to_end());
  } else {
    const ports::LogRange range{.tail = query.tail, .since_ns = query.since_ns};
    CO_TRY_VOID(co_await copy(range, false));
  }
  query.tail.reset();
  co_return core::Result<void>();
}

ContainerTap::Outcome ContainerTap::skip_to_end() {
  const ports::LogRange range{.tail = kResumeLines};
  CO_TRY(const auto log, co_await sources_.exit_logs.reader().open_log(start_.container_id, range));
  for (;;) {
    CO_TRY(const auto records, co_await log->read());
    if (records.empty()) co_return core::Result<void>();
    for (const LogRecord& record : records) advance_cursor(pushed_, record);
    popped_ = pushed_;
  }
}

ContainerTap::Outcome ContainerTap::copy_after_cursor(bool follows) {
  if (pushed_.is_set()) {
    const ports::LogRange recent{.tail = kResumeLines, .follows = follows};
    CO_TRY(const bool is_copied, co_await copy(recent, true));
    if (is_copied) co_return core::Result<void>();
  }
  const ports::LogRange all{
      .since_ns = std::max(start_.query.since_ns, pushed_.last_ns - kResumeOverlapNs),
      .follows = follows};
  CO_TRY_VOID(co_await copy(all, false));
  co_return core::Result<void>();
}

/// Returns false, and copies nothing, if `must_overlap` and the range starts after the cursor.
Task<core::Result<bool>> ContainerTap::copy(ports::LogRange range, bool must_overlap) {
  CO_TRY(const auto log, co_await sources_.exit_logs.reader().open_log(start_.container_id, range));
  container::RepeatFilter filter(pushed_);
  for (;; must_overlap = false) {
    CO_TRY(auto records, co_await log->read());
    if (records.empty()) co_return true;
    if (must_overlap && records.front().time_ns >= pushed_.last_ns) co_return false;
    for (LogRecord& record : records) {
      if (!filter.is_repeat(record)) co_await push(std::move(record));
    }
  }
}

Task<void> ContainerTap::copy_saved() {
  const auto& logs = sources_.exit_logs.saved();
  const auto saved = std::ranges::find(logs, start_.container_id, &SavedLog::container_id);
  if (saved == logs.end() || saved->lines.empty()) co_return;
  // A copy, because ExitLogs may drop the log while this tap waits for its reader.
  std::deque<LogRecord> records = saved->lines.records();
  const std::int64_t first_ns = records.front().time_ns;
  const auto& tail = start_.query.tail;
  if (!pushed_.is_set() && tail && *tail <= records.size()) {
    records.erase(records.begin(), records.end() - *tail);
    if (records.empty()) pushed_ = popped_ = cursor_after(saved->lines);
  } else if (saved->is_truncated && start_.query.follows &&
             first_ns > std::max(pushed_.last_ns, start_.query.since_ns)) {
    report("earlier lines may be missing, because their container was removed", first_ns);
  }
  container::RepeatFilter filter(pushed_);
  for (LogRecord& record : records) {
    if (!filter.is_repeat(record)) co_await push(std::move(record));
  }
}

Task<void> ContainerTap::push(LogRecord record) {
  const bool is_notice = record.channel == container::LogChannel::notice;
  if (record.time_ns < start_.query.since_ns && !is_notice) co_return;
  while (input_.queue.bytes() >= kTapQueueBytes) co_await has_space_.wait();
  advance_cursor(pushed_, record);
  record.instance = start_.instance;
  input_.queue.push(std::move(record));
  changed_->notify_all();
}

void ContainerTap::report(std::string text, std::int64_t time_ns) {
  input_.queue.push({.time_ns = time_ns,
                     .channel = container::LogChannel::notice,
                     .text = std::move(text),
                     .instance = start_.instance});
  changed_->notify_all();
}

void ContainerTap::set_caught_up(bool is_caught_up) {
  input_.is_caught_up = is_caught_up;
  changed_->notify_all();
}

const container::Found* ContainerTap::find_container() const {
  const auto& all = sources_.context.containers();
  const auto found = std::ranges::find(all, start_.container_id, &container::Found::id);
  return found == all.end() ? nullptr : &*found;
}

}  // namespace drivers
