#include "streams/engine/cleaner/erasure_search.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/plan/time_plan.h"

namespace drivers {
namespace {

// The caretaker's other work waits for these reads and rewrites.
constexpr std::size_t kExaminedPerCall = 32;
constexpr std::size_t kErasedPerCall = 16;

constexpr int kIntervalsAfterFailure = 4;

}  // namespace

ports::Task<std::vector<core::ObjectId>> ErasureSearch::next() {
  std::vector<core::ObjectId> due;
  if (context_.view()->cleaner.changed_streams == 0) co_return due;
  co_await update();
  ports::Timers& timers = context_.ports.timers;
  std::size_t examined = 0;
  std::uint64_t pending = 0;
  for (auto& [id, known] : known_) {
    if (slice_.is_full()) co_await slice_.pause();
    const bool may_act = timers.now() >= known.not_before;
    if (known.finding == Finding::unknown && may_act && examined++ < kExaminedPerCall) {
      known.finding = co_await examine(id);
      known.not_before = timers.now();
      if (known.finding == Finding::unknown) postpone(id);
      // The cleaner may be about to replace the extents of other partitions in the object.
      if (known.finding == Finding::has_removed_records) {
        known.not_before += context_.options.cleaner.interval;
      }
    } else if (known.finding == Finding::has_removed_records && may_act &&
               due.size() < kErasedPerCall) {
      due.push_back(id);
    }
    pending += known.finding == Finding::has_removed_records ? 1 : 0;
  }
  context_.cleaner_stats.objects_to_erase = pending;
  co_return due;
}

void ErasureSearch::postpone(core::ObjectId id) {
  const auto known = known_.find(id);
  if (known == known_.end()) return;
  known->second.not_before =
      context_.ports.timers.now() + kIntervalsAfterFailure * context_.options.cleaner.interval;
}

/// Drops the findings that the view outdates.
ports::Task<void> ErasureSearch::update() {
  const stream::ViewPtr view = context_.view();
  const bool has_new_stream = changed_streams_ != view->cleaner.changed_streams;
  changed_streams_ = view->cleaner.changed_streams;
  auto at = known_.begin();
  for (const auto& [id, row] : view->objects) {
    if (slice_.is_full()) co_await slice_.pause();
    if (!row.is_needed()) continue;
    while (at != known_.end() && at->first < id) at = known_.erase(at);
    at = known_.try_emplace(at, id);
    Known& known = (at++)->second;
    const bool lost_extent = std::exchange(known.extents, row.extents) != row.extents;
    if (known.finding == Finding::has_removed_records) {
      const core::Time quiet = context_.ports.timers.now() + context_.options.cleaner.interval;
      if (lost_extent) known.not_before = std::max(known.not_before, quiet);
    } else if (lost_extent || (has_new_stream && known.finding == Finding::has_garbage)) {
      known.finding = Finding::unknown;
    }
  }
  known_.erase(at, known_.end());
}

ports::Task<ErasureSearch::Finding> ErasureSearch::examine(core::ObjectId id) {
  const auto index = co_await context_.blocks.index(id);
  if (!index) co_return Finding::unknown;
  const stream::ViewPtr view = context_.view();
  Finding finding = Finding::all_referenced;
  for (const stream::ObjectStream& part : (*index)->streams()) {
    if (slice_.is_full()) co_await slice_.pause();
    const stream::StreamRow* row = view->find(part.id);
    if (row == nullptr) continue;
    const auto run = stream::stored_run_at(*view, part.id, part.base);
    if (run && run->extent.object == id) continue;
    if (stream::cleaner_row(*row).revision > 0) co_return Finding::has_removed_records;
    finding = Finding::has_garbage;
  }
  co_return finding;
}

}  // namespace drivers
