#include "streams/engine/storage/compactor.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "base/core/check.h"
#include "streams/engine/lifecycle/producer_load.h"
#include "streams/engine/storage/damage_watch.h"
#include "streams/engine/storage/object_writer.h"
#include "streams/model/cleaner/cleaner_rules.h"

namespace drivers {
namespace {

// A pass does not grow with the number of streams.
constexpr std::size_t kRowsPerPass = 4096;

// Of a slice: what a look at a row costs is a step.
constexpr std::size_t kExtentsPerStep = 16;
constexpr std::size_t kStepsPerRead = 4;
constexpr std::size_t kBytesPerStep = 1'024;

}  // namespace

ports::Task<core::Result<void>> Compactor::pass() {
  const std::size_t damaged = damaged_objects(context_).size();
  const core::Result<void> erased = co_await erase_removed_records();
  const core::Result<void> merged = co_await merge_once();
  // DamageWatch reports the object, and the next pass avoids it.
  if (damaged_objects(context_).size() > damaged) co_return core::Result<void>{};
  co_return erased ? merged : erased;
}

/// Moves about one full object at most, as a merge does.
ports::Task<core::Result<void>> Compactor::erase_removed_records() {
  const std::vector<core::ObjectId> objects = co_await erasures_.next();
  std::uint64_t moved = 0;
  for (const core::ObjectId object : objects) {
    const core::Time now = context_.ports.timers.now();
    if (erase_from_ > now + context_.options.sweep_interval) break;
    const stream::ObjectRow* row = context_.view()->objects.find(object);
    if (row == nullptr) continue;
    if (context_.blocks.damaged().find(object) != nullptr) {
      erasures_.postpone(object);
      continue;
    }
    moved += row->live;
    // Each byte is read and written.
    erase_from_ = std::max(erase_from_, now) + context_.options.cleaner.time_for(2 * row->live);
    const core::Result<void> evacuated = co_await evacuate(object);
    if (!evacuated) erasures_.postpone(object);
    CO_TRY_VOID(evacuated);
    if (moved >= context_.options.object_bytes) break;
  }
  co_return core::Result<void>{};
}

/// Moves all live extents out of the object. Those of compacted partitions get an object of their
/// own, so that their next cleaning does not move the other streams again.
ports::Task<core::Result<void>> Compactor::evacuate(core::ObjectId object) {
  std::vector<core::ObjectId> objects(1, object);
  CO_TRY(std::vector<stream::StreamRewrite> all, co_await rewrites(std::move(objects)));
  const stream::ViewPtr view = context_.view();
  std::vector<stream::StreamRewrite> compacted;
  std::vector<stream::StreamRewrite> others;
  for (stream::StreamRewrite& one : all) {
    const bool is_compacted = stream::compaction_of(*view, one.stream) == stream::Compaction::on;
    (is_compacted ? compacted : others).push_back(std::move(one));
    if (slice_.is_full(kStepsPerRead)) co_await slice_.pause();
  }
  if (!compacted.empty()) CO_TRY_VOID(co_await merge(std::move(compacted)));
  if (!others.empty()) CO_TRY_VOID(co_await merge(std::move(others)));
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> Compactor::merge_once() {
  stream::CompactionSearch search(limits(), stuck_);
  const stream::ViewPtr view = context_.view();
  for (const auto& [id, row] : view->objects) {
    if (context_.blocks.damaged().find(id) == nullptr) search.look(id, row);
    if (slice_.is_full()) co_await slice_.pause();
  }
  if (auto small = search.small_ones(); !small.empty()) {
    co_return co_await rewrite(std::move(small), 2);
  }
  if (auto fragmented = co_await find_fragmented(); !fragmented.empty()) {
    co_return co_await merge(std::move(fragmented));
  }
  if (auto hollow = search.hollow_ones(); !hollow.empty()) {
    co_return co_await rewrite(std::move(hollow), 1);
  }
  co_return core::Result<void>{};
}

stream::CompactionLimits Compactor::limits() const {
  return {.small_bytes = context_.options.small_object_bytes,
          .count = context_.options.compact_count,
          .output_bytes = context_.options.object_bytes};
}

/// Moves what lives in `objects`, if that leaves so many of them empty. What led nowhere, or cannot
/// be read, must not hold up the others: the next pass tries those behind it.
ports::Task<core::Result<void>> Compactor::rewrite(std::vector<core::ObjectId> objects,
                                                   std::size_t emptied) {
  const core::ObjectId oldest = objects.front();
  auto found = co_await rewrites(std::move(objects));
  const bool is_worth_it = found && stream::count_emptied(*context_.view(), *found) >= emptied;
  core::Result<void> moved;
  if (!found) moved = tl::unexpected<core::Error>(found.error());
  if (is_worth_it) moved = co_await merge(std::move(*found));
  const bool is_stuck = moved ? !is_worth_it : moved.error().code == core::Errc::corrupt;
  if (is_stuck) stuck_.insert(oldest);
  co_return moved;
}

/// As many streams with many extents as fit into one object, of the next rows in turn.
ports::Task<std::vector<stream::StreamRewrite>> Compactor::find_fragmented() {
  const stream::ViewPtr view = context_.view();
  std::vector<stream::StreamRewrite> found;
  std::uint64_t bytes = 0;
  std::size_t extents = 0;
  std::size_t looked = 0;
  const std::set<core::ObjectId> damaged = damaged_objects(context_);
  auto at = view->streams.from(next_looked_at_);
  for (; at != std::default_sentinel && looked < kRowsPerPass; ++at, ++looked) {
    const auto [id, row] = *at;
    if (slice_.is_full(1 + row.extents.size() / kExtentsPerStep)) co_await slice_.pause();
    stream::StreamRewrite run =
        stream::plan_defragmentation(id, row, context_.options.object_bytes, damaged);
    if (run.from.empty()) continue;
    for (const stream::Extent& extent : run.from) bytes += extent.bytes;
    extents += run.from.size();
    const bool fits = bytes <= context_.options.object_bytes && extents <= limits().extents;
    if (!fits && !found.empty()) break;
    found.push_back(std::move(run));
  }
  next_looked_at_ = at == std::default_sentinel ? core::StreamId{} : (*at).key;
  co_return found;
}

/// The objects' own indexes say which streams may have extents there; the view says which still do.
ports::Task<core::Result<std::vector<stream::StreamRewrite>>> Compactor::rewrites(
    std::vector<core::ObjectId> objects) {
  std::set<core::StreamId> streams;
  std::vector<core::ObjectId> readable;
  for (const core::ObjectId object : objects) {
    const auto index = co_await context_.blocks.index(object);
    if (context_.blocks.damaged().find(object) != nullptr) continue;
    if (!index) co_return tl::unexpected<core::Error>(index.error());
    readable.push_back(object);
    for (const stream::ObjectStream& part : (*index)->streams()) {
      streams.insert(part.id);
      if (slice_.is_full()) co_await slice_.pause();
    }
  }
  const stream::ViewPtr view = context_.view();
  std::vector<stream::StreamRewrite> found;
  for (const core::StreamId id : streams) {
    if (slice_.is_full()) co_await slice_.pause();
    const stream::StreamRow* row = view->find(id);
    if (row == nullptr) continue;
    stream::StreamRewrite rewrite = stream::plan_rewrite(id, *row, readable);
    if (!rewrite.from.empty()) found.push_back(std::move(rewrite));
  }
  co_return found;
}

ports::Task<core::Result<void>> Compactor::copy(const stream::StreamRewrite& rewrite,
                                                stream::ObjectBuilder& builder) {
  const core::StreamId id = rewrite.stream;
  builder.begin();
  CO_TRY_VOID(co_await copy_records(rewrite, builder));
  const stream::Extent last = rewrite.from.back();
  CO_TRY(const auto index, co_await context_.blocks.index(last.object));
  const stream::ObjectStream* part = index->find(id);
  if (part == nullptr) {
    co_return core::fail(core::Errc::corrupt, name_of(*context_.data_object(last.object)) +
                                                  ": its index does not list stream ID " +
                                                  std::to_string(raw(id)));
  }
  CO_TRY(const stream::ProducerTable producers,
         co_await stored_producers(context_, id, rewrite.from));
  builder.end(id, part->epoch, producers);
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> Compactor::copy_records(const stream::StreamRewrite& rewrite,
                                                        stream::ObjectBuilder& builder) {
  const core::StreamId id = rewrite.stream;
  const std::uint64_t before = builder.size();
  for (const stream::Extent& extent : rewrite.from) {
    const stream::BatchTimes times = co_await times_.of(extent.object);
    for (core::Offset from = extent.base; from < extent.end;) {
      CO_TRY(const stream::BatchSlice block,
             co_await context_.blocks.read_uncached(id, extent.object, from));
      from = block.end;
      CO_TRY_VOID(builder.append(id, {block.batches}, times));
      const std::size_t steps = kStepsPerRead + block.batches.size() / kBytesPerStep;
      if (slice_.is_full(steps)) co_await slice_.pause();
    }
  }
  if (builder.size() > before) co_return core::Result<void>{};
  co_return core::fail(
      core::Errc::corrupt,
      "the data objects of stream ID " + std::to_string(raw(id)) + " contain none of its records");
}

ports::Task<core::Result<void>> Compactor::merge(std::vector<stream::StreamRewrite> rewrites) {
  const PhaseHold merging(context_.options.phases, Phase::compaction);
  ObjectWriter writer(context_);
  CO_TRY(const core::ObjectId object, co_await writer.reserve());
  stream::ObjectBuilder builder(writer.object(object));
  core::Result<void> copied;
  for (const stream::StreamRewrite& rewrite : rewrites) {
    copied = co_await copy(rewrite, builder);
    if (!copied) break;
  }
  if (!copied) {
    co_await writer.abandon(object);
    co_return copied;
  }
  const stream::BuiltObject built = builder.finish();
  const auto stored = co_await writer.store(object, built);
  if (!stored) {
    co_await writer.abandon(object);
    co_return stored;
  }
  stream::CompactObjects compact{context_.life, object, built.size, std::move(rewrites)};
  CHECK(built.extents.size() == compact.streams.size());
  for (std::size_t i = 0; i < compact.streams.size(); ++i) {
    CHECK(built.extents[i].first == compact.streams[i].stream);
    compact.streams[i].to = built.extents[i].second;
  }
  const stream::Command command = std::move(compact);
  CO_TRY(const cmdlog::Outcome outcome,
         co_await context_.ports.proposer.propose_until_known(command));
  if (outcome.holds()) {
    writer.done(object);
    stuck_.clear();
    context_.stats.compactions += 1;
  } else {
    co_await writer.abandon(object);
  }
  co_return core::Result<void>{};
}

}  // namespace drivers
