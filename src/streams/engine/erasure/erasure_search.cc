#include "streams/engine/erasure/erasure_search.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/erasure/erasure_plan.h"
#include "streams/model/erasure/removed_records.h"
#include "streams/model/plan/time_plan.h"

namespace drivers {
namespace {

// The caretaker's other work waits for these reads and rewrites.
constexpr std::size_t kExaminedPerCall = 32;
constexpr std::size_t kErasedPerCall = 16;
constexpr std::uint64_t kExaminedBytesAtOnce = 4U << 20U;

constexpr int kIntervalsAfterFailure = 4;
constexpr int kRetriesInTime = 8;  // At least so many fit into --erase-within.

}  // namespace

ports::Task<std::vector<core::ObjectId>> ErasureSearch::next() {
  std::vector<core::ObjectId> due;
  if (context_.view()->cleaner.changed_streams == 0 && !context_.view()->erasure.is_running()) {
    known_.clear();
    follow_round(*context_.view());
    context_.cleaner_stats.objects_to_erase = 0;
    co_return due;
  }
  co_await update();
  ports::Timers& timers = context_.ports.timers;
  std::size_t examined = 0;
  std::uint64_t pending = 0;
  for (auto& [id, known] : known_) {
    if (slice_.is_full()) co_await slice_.pause();
    if (changed_streams_ == 0 && id >= round_end_) break;
    const bool may_act = timers.now() >= known.not_before;
    if (known.finding == Finding::unknown && may_act && examined++ < kExaminedPerCall) {
      known.finding = co_await examine(id);
      known.not_before = timers.now();
      if (known.finding == Finding::unknown) postpone(id);
      // The cleaner may be about to replace the extents of other partitions in the object.
      if (known.finding == Finding::has_removed_records && id >= round_end_) {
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
  const core::Time pause = kIntervalsAfterFailure * context_.options.cleaner.interval;
  known->second.not_before =
      context_.ports.timers.now() + std::min(pause, context_.options.erase_within / kRetriesInTime);
}

ports::Task<bool> ErasureSearch::is_round_complete() {
  const stream::ViewPtr view = context_.view();
  if (round_ == 0) co_return false;
  for (const auto& [id, row] : view->objects) {
    if (id >= round_end_) break;
    if (slice_.is_full()) co_await slice_.pause();
    if (row.state != stream::ObjectState::committed) co_return false;
    if (!row.is_needed()) continue;  // It has only abandoned records, and is never deleted.
    const auto known = known_.find(id);
    const Finding finding = known == known_.end() ? Finding::unknown : known->second.finding;
    if (finding == Finding::unknown || finding == Finding::has_removed_records) co_return false;
  }
  co_return true;
}

/// Returns whether the search of a round begins.
bool ErasureSearch::follow_round(const stream::View& view) {
  if (view.erasure.is_running() && view.erasure.round == round_) return false;
  const bool begins = view.erasure.is_running() && stream::nodes_with_unerased_wals(view).empty();
  round_ = begins ? view.erasure.round : 0;
  round_end_ = begins ? view.next_object : core::ObjectId{};
  return begins;
}

/// Drops the findings that the view outdates.
ports::Task<void> ErasureSearch::update() {
  const stream::ViewPtr view = context_.view();
  const bool has_new_stream = changed_streams_ != view->cleaner.changed_streams;
  changed_streams_ = view->cleaner.changed_streams;
  if (follow_round(*view)) known_.clear();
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
      if (lost_extent && id >= round_end_) known.not_before = std::max(known.not_before, quiet);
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
  if (id >= round_end_) co_return finding;
  const Finding for_round = co_await examine_for_round(id, *index);
  co_return for_round == Finding::all_referenced ? finding : for_round;
}

/// An earlier round may have erased the trimmed records of an extent, which only its blocks show.
ports::Task<ErasureSearch::Finding> ErasureSearch::examine_for_round(core::ObjectId id,
                                                                     BlockReader::IndexPtr index) {
  const stream::ViewPtr view = context_.view();
  std::vector<ObjectBlock> blocks;
  for (const stream::ObjectStream& part : index->streams()) {
    if (slice_.is_full()) co_await slice_.pause();
    const stream::RemovedRanges removed = stream::removed_ranges(*view, part.id);
    if (!stream::overlaps(removed, part.base, part.end)) continue;
    const auto is_part = [&](const stream::Extent& extent) {
      return extent.object == id && extent.base == part.base && extent.bytes == part.bytes;
    };
    const stream::StreamRow* row = view->find(part.id);
    if (row == nullptr || std::ranges::none_of(row->extents, is_part)) {
      co_return Finding::has_removed_records;
    }
    for (const stream::BlockInfo& block : index->blocks(part)) {
      if (stream::overlaps(removed, block.base, block.end))
        blocks.push_back({id, {part.id, block}});
    }
  }
  for (auto from = blocks.begin(); from != blocks.end();) {
    auto until = from;
    for (std::uint64_t bytes = 0; until != blocks.end() && bytes < kExaminedBytesAtOnce; ++until) {
      bytes += until->block.info.length;
    }
    std::vector<ObjectBlock> some(from, until);
    const auto contents = co_await context_.blocks.read_uncached(std::move(some));
    if (!contents) co_return Finding::unknown;
    for (const core::Bytes& content : *contents) {
      const core::StreamId of = (from++)->block.stream;
      const auto left = stream::erase_records(content, stream::removed_ranges(*view, of));
      if (!left || left->view() != content.view()) co_return Finding::has_removed_records;
      co_await slice_.pause();
    }
  }
  co_return Finding::all_referenced;
}

}  // namespace drivers
