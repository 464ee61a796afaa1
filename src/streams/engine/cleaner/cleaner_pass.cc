#include "streams/engine/cleaner/cleaner_pass.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/core/check.h"
#include "streams/engine/cleaner/run_committer.h"
#include "streams/model/cleaner/key_scan.h"
#include "streams/model/cleaner/record_filter.h"
#include "streams/model/loss/lost_records.h"
#include "streams/model/plan/time_plan.h"
#include "streams/model/rejection_text.h"

namespace drivers {
namespace {

// An unchanged extent below this size is copied along with its neighbours, to save objects.
constexpr std::uint64_t kSmallExtentBytes = std::uint64_t{256} << 10;
// All extents of a run are in one command.
constexpr std::size_t kMaxRunExtents = 4'096;

/// Divides CleanerOptions::memory_bytes.
struct MemoryShares {
  std::size_t output = 0;
  std::size_t inherited_keys = 0;
  std::size_t aborted_count = 0;
  std::size_t keys = 0;
};

/// An extent is rewritten as a whole, so the largest one may take memory from the keys.
MemoryShares memory_shares(const EngineOptions& options, std::size_t largest_extent) {
  constexpr std::size_t kBytesPerAborted = 64;
  const std::size_t total = options.cleaner.memory_bytes;
  const std::size_t unit = total / 32;
  const std::size_t output =
      std::clamp(largest_extent, std::min(options.object_bytes, total / 4), total / 2);
  // The blocks being read, their filtered copies and the allocator's free lists take 6 units.
  return {.output = output,
          .inherited_keys = 2 * unit,
          .aborted_count = unit / kBytesPerAborted,
          .keys = total - output - 9 * unit};
}

std::optional<core::WallMs> newest_cleanable_ms(const stream::CleanerPlan& plan) {
  if (plan.rules.min_lag_ms == 0) return std::nullopt;
  return plan.lag_cutoff_ms;
}

ports::Task<core::Result<void>> commit_run(RunCommitter& committer, stream::FilteredRun& run,
                                           std::size_t& extents) {
  extents = 0;
  stream::FilteredRun finished = std::exchange(run, {});
  return committer.commit(std::move(finished));
}

}  // namespace

struct CleanerPass::Shared {
  Shared(const MemoryShares& shares, const stream::CleanerPlan& plan)
      : memory(shares),
        keys(shares.keys),
        scan(keys, plan.dirty_from, newest_cleanable_ms(plan), plan.aged_end) {}

  MemoryShares memory;
  stream::KeyIndex keys;
  stream::KeyScan scan;
  std::unique_ptr<stream::TransactionScan> transactions;
  std::unique_ptr<stream::InheritedKeys> inherited;
  std::unique_ptr<stream::RecordFilter> filter;
};

CleanerPass::CleanerPass(EngineContext& context, CleanerIo& io, stream::CleanerPlan plan,
                         core::Offset until)
    : context_(context),
      io_(io),
      plan_(std::move(plan)),
      until_(std::min(until, plan_.end)),
      shared_(
          std::make_shared<Shared>(memory_shares(context.options, plan_.largest_extent), plan_)) {}

ports::Task<core::Result<CleanerPass::End>> CleanerPass::run() {
  CO_TRY_VOID(co_await scan_keys());
  const stream::KeyScan& scan = shared_->scan;
  const bool is_partial = scan.state() == stream::KeyScan::State::full;
  if (!stream::has_work(plan_, scan.end(), scan.bytes()) && !is_partial) {
    if (plan_.seen.request != core::Index{}) {
      CO_TRY_VOID(co_await finish(stream::finish_request(plan_)));
    }
    co_return End::skipped;
  }
  CO_TRY_VOID(co_await scan_inherited());
  RunCommitter committer(context_, io_, plan_.stream, plan_.seen.revision, plan_.floor);
  CO_TRY(stream::PassResult result, co_await filter_records(committer));
  result.is_partial = is_partial;
  plan_.seen.revision = committer.revision();
  CO_TRY_VOID(co_await finish(stream::finish_cleaning(plan_, result, context_.now())));
  context_.cleaner_stats.passes += 1;
  co_return is_partial ? End::partial : End::complete;
}

ports::Task<core::Result<void>> CleanerPass::scan_keys() {
  using State = stream::KeyScan::State;
  const CleanerIo::BatchUse take = [shared = shared_](const core::Bytes& batches, core::Offset) {
    return shared->scan.take(batches.view(), shared->transactions.get());
  };
  const stream::KeyScan& scan = shared_->scan;
  while (scan.end() < until_ && scan.state() != State::full && scan.state() != State::blocked) {
    if (scan.state() == State::needs_transactions) {
      CO_TRY_VOID(co_await scan_transactions(scan.end()));
    }
    CO_TRY_VOID(co_await io_.process(scan.end(), until_, take));
  }
  co_return core::Result<void>{};
}

/// Reads past `until_`, because a transaction that begins before it may end after it.
ports::Task<core::Result<void>> CleanerPass::scan_transactions(core::Offset from) {
  shared_->transactions = std::make_unique<stream::TransactionScan>(shared_->memory.aborted_count);
  const CleanerIo::BatchUse take = [shared = shared_](const core::Bytes& batches, core::Offset) {
    return shared->transactions->take(batches.view());
  };
  while (from < plan_.end && !shared_->transactions->is_done()) {
    if (stream::lost_until(*context_.view(), plan_.stream, from)) {
      shared_->transactions->end_at_loss(from);
    }
    CO_TRY(from, co_await io_.process(from, plan_.end, take));
  }
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> CleanerPass::scan_inherited() {
  if (plan_.first >= plan_.floor || plan_.expired_end <= plan_.from) co_return core::Result<void>{};
  shared_->inherited = std::make_unique<stream::InheritedKeys>(
      shared_->memory.inherited_keys, static_cast<std::uint64_t>(plan_.now_ms));
  const CleanerIo::BatchUse take = [shared = shared_](const core::Bytes& some, core::Offset end) {
    return shared->inherited->take(some.view(), end);
  };
  for (core::Offset from = plan_.first; from < plan_.floor;) {
    CO_TRY(from, co_await io_.process(from, plan_.floor, take));
  }
  co_return core::Result<void>{};
}

/// Works extent by extent, and leaves the extents alone that lose no record.
ports::Task<core::Result<stream::PassResult>> CleanerPass::filter_records(RunCommitter& committer) {
  stream::PassResult result{.end = shared_->scan.end()};
  CHECK(plan_.from <= plan_.dirty_from && plan_.dirty_from <= result.end);
  const stream::FilterRules rules{.keys = &shared_->keys,
                                  .transactions = shared_->transactions.get(),
                                  .inherited = shared_->inherited.get(),
                                  .floor = plan_.floor,
                                  .end = result.end,
                                  .expired_end = plan_.expired_end,
                                  .last_offset = plan_.end - 1};
  shared_->filter = std::make_unique<stream::RecordFilter>(rules);
  const CleanerIo::BatchUse take = [shared = shared_](const core::Bytes& batches, core::Offset) {
    return shared->filter->take(batches.view());
  };
  stream::FilteredRun run;
  std::size_t extents = 0;
  for (core::Offset from = plan_.from; from < result.end;) {
    const auto stored = stream::stored_run_at(*context_.view(), plan_.stream, from);
    if (!stored) co_return core::fail(core::Errc::conflict, "the stream was trimmed");
    if (stored->extent.is_lost()) {
      CO_TRY_VOID(co_await commit_run(committer, run, extents));
      from = stored->end;
      continue;
    }
    if (run.bytes + stored->extent.bytes > shared_->memory.output || extents == kMaxRunExtents) {
      CO_TRY_VOID(co_await commit_run(committer, run, extents));
    }
    for (const core::Offset until = std::min(stored->end, result.end); from < until;) {
      CO_TRY(from, co_await io_.process(from, until, take));
      // Most extents of a clean partition lose nothing. A commit reads such batches again.
      if (run.empty() && !shared_->filter->has_removed()) {
        result.bytes += shared_->filter->finish_run().bytes;
      }
    }
    stream::FilteredRun next = shared_->filter->finish_run();
    result.bytes += next.bytes;
    if (next.removed_records > 0 || (!run.empty() && next.bytes < kSmallExtentBytes)) {
      run.append(std::move(next));
      extents += 1;
      CHECK(extents <= kMaxRunExtents);
    } else {
      next.batches.clear();
      CO_TRY_VOID(co_await commit_run(committer, run, extents));
    }
  }
  CO_TRY_VOID(co_await commit_run(committer, run, extents));
  result.first_expirable = shared_->filter->first_expirable();
  co_return result;
}

ports::Task<core::Result<void>> CleanerPass::finish(stream::FinishCleaning command) {
  command.life = context_.life;
  const stream::Command wrapped = std::move(command);
  CO_TRY(const cmdlog::Outcome outcome,
         co_await context_.ports.proposer.propose_until_known(wrapped));
  if (outcome.holds()) co_return core::Result<void>{};
  co_return core::fail(core::Errc::conflict, stream::rejection_text(outcome.verdict));
}

}  // namespace drivers
