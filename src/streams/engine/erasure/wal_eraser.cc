#include "streams/engine/erasure/wal_eraser.h"

#include <algorithm>
#include <utility>

#include "streams/engine/lifecycle/topic_retention.h"
#include "streams/model/erasure/erasure_plan.h"

namespace drivers {
namespace {

// An object chain deletes trimmed records only at the trim that follows a later record.
constexpr int kTrimsPerErasure = 2;

}  // namespace

ports::Task<void> WalEraser::run(const LocalNode& local) {
  ports::Timers& timers = context_.ports.timers;
  for (;;) {
    co_await timers.sleep_until(timers.now() + context_.options.sweep_interval);
    const stream::ErasureState state = context_.view()->erasure;
    const bool has_reported = std::ranges::binary_search(state.erased_wals, context_.life.node);
    if (!state.is_running() || has_reported) continue;
    if (progress_.round != state.round) progress_ = {.round = state.round};
    is_erasing_ = true;
    const core::Result<bool> is_done = co_await erase();
    is_erasing_ = false;
    idle_.notify_all();
    if (context_.is_stopping) co_return;
    if (!is_done && !std::exchange(progress_.has_logged_failure, true)) {
      context_.log_line("erasing the write-ahead log failed and will be retried: " +
                        is_done.error().context);
    }
    if (!is_done || !*is_done) continue;
    // An operator who has just lowered a limit expects this round to include its records.
    TopicRetention retention(local);
    const bool is_trimmed = co_await retention.trim_all_due();
    if (context_.is_stopping) co_return;
    if (!is_trimmed) continue;
    const stream::Command command = stream::ReportErasedWal{context_.life, state.round};
    (void)co_await context_.ports.proposer.propose(command);
  }
}

ports::Task<void> WalEraser::stop() {
  while (is_erasing_) co_await idle_.wait();
}

ports::Task<core::Result<bool>> WalEraser::erase() {
  if (context_.is_stopping) co_return false;
  CO_TRY_VOID(queue_.can_write());
  if (!progress_.has_ended_segment) {
    CO_TRY_VOID(co_await queue_.writer()->wal().end_segment());
    progress_.has_ended_segment = true;
  }
  for (; progress_.trims < kTrimsPerErasure; ++progress_.trims) {
    CO_TRY(const bool is_trimmed, co_await trim_all());
    if (!is_trimmed) co_return false;
  }
  CO_TRY_VOID(co_await remove_leftovers());
  // An earlier WAL with corrupt records stays until an operator abandons it. It is spared.
  co_return uploader_.trimmer().has_removed_earlier() || !context_.damaged_streams.empty();
}

/// A takeover tries only once to delete the WALs that it has recovered. Their node would delete
/// them at its next start, but it may never return.
ports::Task<core::Result<void>> WalEraser::remove_leftovers() {
  const stream::ViewPtr view = context_.view();
  ports::WalStore& wals = context_.ports.wals;
  for (const auto& [node, row] : view->nodes.rows) {
    if (!row.fenced) continue;
    CO_TRY(const std::vector<core::Life> lives, co_await wals.lives(node));
    for (const core::Life life : lives) {
      if (!stream::is_leftover_wal(view->nodes, life)) continue;
      CO_TRY_VOID(co_await wals.take_over(life));
      CO_TRY_VOID(co_await context_.remove_wal(life));
    }
  }
  co_return core::Result<void>{};
}

/// Writes a record, and trims it together with all earlier ones.
ports::Task<core::Result<bool>> WalEraser::trim_all() {
  WalTrimmer& trimmer = uploader_.trimmer();
  if (context_.is_stopping) co_return false;
  if (!progress_.trim_until) {
    CO_TRY_VOID(co_await queue_.writer()->write_filler());
    progress_.trim_until = trimmer.next_sequence();
  }
  if (context_.is_stopping) co_return false;
  if (!context_.active.dirty().empty()) CO_TRY_VOID(co_await uploader_.upload_now());
  if (context_.is_stopping) co_return false;
  co_await trimmer.trim();
  const bool is_trimmed = trimmer.has_trimmed(*progress_.trim_until);
  // After a failed deletion, only a later record makes the trimmer call the WAL again.
  if (trimmer.first_sequence() >= *progress_.trim_until) progress_.trim_until.reset();
  co_return is_trimmed;
}

}  // namespace drivers
