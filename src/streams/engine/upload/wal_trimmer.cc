#include "streams/engine/upload/wal_trimmer.h"

#include <algorithm>

#include "base/core/check.h"
#include "base/ports/concurrency.h"

namespace drivers {

ports::Task<void> WalTrimmer::trim() {
  if (context_.lacks_uses && !context_.mark) co_return;
  std::vector<core::Life> done;
  for (const core::Life life : earlier_) {
    if (!context_.active.first_needed(life)) done.push_back(life);
  }
  // Concurrently, because repeated crashes leave many WALs and each takes several round trips.
  for (const core::Life life : done) {
    std::erase(earlier_, life);
    removals_ += 1;
    ports::spawn(context_.ports.executor, remove_log(life));
  }
  while (removals_ > 0) co_await removed_.wait();
  std::uint64_t first = context_.active.first_needed(context_.life).value_or(next_sequence_);
  if (context_.lacks_uses) first = std::min(first, context_.mark.value_or(0));
  is_trim_pending_ = false;
  // A backup may still need the records of deleted streams.
  if (backup_.cut() && !backup_.cut()->all_kept().empty()) co_return;
  if (wal_ == nullptr || first <= trimmed_) co_return;
  const PhaseHold trimming(context_.options.phases, Phase::trim);
  auto trimmed = co_await context_.ports.archive.before_deleting();
  if (wal_ == nullptr || first <= trimmed_) co_return;
  if (trimmed) {
    deletions_ += 1;
    trimmed = co_await wal_->trim(first);
    deletions_ -= 1;
    has_deletion_failed_ = !trimmed;
  }
  is_trim_pending_ = !trimmed;
  if (trimmed) {
    trimmed_ = first;
    trimmed_at_ = context_.ports.timers.now();
    uploaded_at_trim_ = context_.stats.upload_bytes;
  } else {
    note_trim_failure(trimmed.error());
  }
}

core::Time WalTrimmer::due_at() const {
  // A takeover also reads the records that wait for a trim.
  const bool is_much =
      next_sequence_ - trimmed_ >= context_.options.upload_records / 2 ||
      context_.stats.upload_bytes - uploaded_at_trim_ >= context_.options.upload_bytes;
  if (is_much || is_trimmed() || is_trim_pending_ || !earlier_.empty()) return core::Time(0);
  return trimmed_at_ + context_.options.cleanup_interval;
}

/// Counts every failure, and logs at most one per minute.
void WalTrimmer::note_trim_failure(const core::Error& error) {
  context_.stats.wal_trim_failures += 1;
  const core::Time now = context_.ports.timers.now();
  if (trim_failure_logged_at_ && now - *trim_failure_logged_at_ < std::chrono::minutes(1)) return;
  trim_failure_logged_at_ = now;
  context_.log_line("trimming the write-ahead log failed and will be retried: " + error.context);
}

ports::Task<void> WalTrimmer::remove_log(core::Life life) {
  CHECK(!context_.active.first_needed(life));
  const PhaseHold trimming(context_.options.phases, Phase::trim);
  // The command comes first, because a start fails if an unrecovered WAL is missing.
  cluster::RecoverLife recovered{.by = context_.life, .ended = life};
  if (context_.is_takeover()) recovered.of = context_.of;
  const stream::Command command = recovered;
  const auto told = co_await context_.ports.proposer.propose(command);
  const bool is_known = told && told->holds();
  core::Result<void> removed;
  if (is_known) removed = co_await context_.remove_wal(life);
  if (!removed) note_trim_failure(removed.error());
  if (!is_known || !removed) earlier_.push_back(life);
  removals_ -= 1;
  removed_.notify_all();
}

}  // namespace drivers
