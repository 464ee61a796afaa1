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
#include "streams/model/erasure/removed_records.h"

namespace drivers {
namespace {

// A pass does not grow with the number of streams.
constexpr std::size_t kRowsPerPass = 4096;
// Works off a backlog of tiny objects without delaying the other periodic work for long.
constexpr int kMergesPerPass = 8;

// Of a slice: what a look at a row costs is a step.
constexpr std::size_t kExtentsPerStep = 16;
constexpr std::size_t kStepsPerRead = 4;
constexpr std::size_t kBytesPerStep = 1'024;

}  // namespace

ports::Task<core::Result<void>> Compactor::pass() {
  const std::size_t damaged = damaged_objects(context_).size();
  const core::Result<void> erased = co_await erase_removed_records();
  const core::Result<void> merged = co_await merge_some();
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
/// own, so that their next cleaning does not move the other streams again. So do those of
/// large streams.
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
  auto groups = stream::group_by_stream_size(*view, std::move(others));
  for (std::vector<stream::StreamRewrite>& group : groups) {
    CO_TRY_VOID(co_await merge(std::move(group)));
  }
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> Compactor::merge_some() {
  const std::uint64_t enough = merged_bytes_ + context_.options.object_bytes / 2;
  for (int i = 0; i < kMergesPerPass && merged_bytes_ < enough && context_.is_holder(); ++i) {
    CO_TRY(const bool has_tried, co_await merge_once());
    if (!has_tried) break;
  }
  co_return core::Result<void>{};
}

ports::Task<core::Result<bool>> Compactor::merge_once() {
  stream::CompactionSearch search(limits(), stuck_);
  const stream::ViewPtr view = context_.view();
  std::erase_if(without_garbage_, [&view](const auto& one) {
    const stream::ObjectRow* row = view->objects.find(one.first);
    return row == nullptr || row->live != one.second;
  });
  for (const auto& [id, row] : view->objects) {
    const bool is_intact = context_.blocks.damaged().find(id) == nullptr;
    if (is_intact) search.look(id, row, !without_garbage_.contains(id));
    if (slice_.is_full()) co_await slice_.pause();
  }
  if (auto small = search.small_ones(); !small.empty()) {
    CO_TRY_VOID(co_await rewrite(std::move(small), true));
  } else if (auto fragmented = co_await find_fragmented(); !fragmented.empty()) {
    CO_TRY_VOID(co_await merge(std::move(fragmented)));
  } else if (auto hollow = search.hollow_ones(); !hollow.empty()) {
    CO_TRY_VOID(co_await rewrite_hollow(std::move(hollow)));
  } else if (std::exchange(may_retry_stuck_, false)) {
    stuck_.clear();
  } else {
    co_return false;
  }
  co_return true;
}

/// A copy of an object without garbage would look just as hollow, and be copied again forever.
ports::Task<core::Result<void>> Compactor::rewrite_hollow(std::vector<core::ObjectId> objects) {
  const auto indexes = co_await context_.blocks.indexes(objects);
  const stream::ViewPtr view = context_.view();
  std::vector<core::ObjectId> hollow;
  for (std::size_t i = 0; i < objects.size(); ++i) {
    const stream::ObjectRow* row = view->objects.find(objects[i]);
    if (row == nullptr) continue;
    if (!indexes[i] || stream::has_garbage(**indexes[i], *row)) {
      hollow.push_back(objects[i]);
    } else {
      without_garbage_[objects[i]] = row->live;
    }
  }
  if (hollow.empty()) co_return core::Result<void>{};
  co_return co_await rewrite(std::move(hollow), false);
}

stream::CompactionLimits Compactor::limits() const {
  return {.small_bytes = context_.options.small_object_bytes,
          .count = context_.options.compact_count,
          .output_bytes = context_.options.object_bytes};
}

/// Moves what lives in `objects`, if that is worth it. What led nowhere, or cannot be read, must
/// not hold up the others: the next pass tries those behind it.
ports::Task<core::Result<void>> Compactor::rewrite(std::vector<core::ObjectId> objects,
                                                   bool is_merge) {
  const core::ObjectId oldest = objects.front();
  auto found = co_await rewrites(std::move(objects));
  const bool is_worth_it =
      found && (is_merge ? stream::is_worth_merging(*context_.view(), *found, limits())
                         : stream::count_emptied(*context_.view(), *found) > 0);
  core::Result<void> moved;
  if (!found) moved = std::unexpected<core::Error>(found.error());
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
  const auto indexes = co_await context_.blocks.indexes(objects);
  for (std::size_t i = 0; i < objects.size(); ++i) {
    const core::ObjectId object = objects[i];
    const auto& index = indexes[i];
    if (context_.blocks.damaged().find(object) != nullptr) continue;
    if (!index) co_return std::unexpected<core::Error>(index.error());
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

/// Reads all blocks together, so that those of different streams share requests.
ports::Task<core::Result<Compactor::Sources>> Compactor::read_sources(
    const std::vector<stream::StreamRewrite>& rewrites) {
  Sources sources;
  std::vector<core::ObjectId> objects;
  for (const stream::StreamRewrite& rewrite : rewrites) {
    for (const stream::Extent& extent : rewrite.from) {
      if (sources.indexes.try_emplace(extent.object).second) objects.push_back(extent.object);
    }
  }
  const auto indexes = co_await context_.blocks.indexes(objects);
  for (std::size_t i = 0; i < objects.size(); ++i) {
    CO_TRY(sources.indexes[objects[i]], indexes[i]);
  }
  for (const stream::StreamRewrite& rewrite : rewrites) {
    for (const stream::Extent& extent : rewrite.from) {
      const stream::ObjectIndex& index = *sources.indexes[extent.object];
      for (core::Offset from = extent.base; from < extent.end;) {
        const stream::BlockInfo* info = index.find_block(rewrite.stream, from);
        if (info == nullptr)
          co_return context_.blocks.no_block(extent.object, rewrite.stream, from);
        sources.blocks.push_back({extent.object, {rewrite.stream, *info}});
        from = info->end;
      }
      if (slice_.is_full()) co_await slice_.pause();
    }
  }
  CO_TRY(sources.contents, co_await context_.blocks.read_uncached(sources.blocks));
  co_return sources;
}

ports::Task<core::Result<void>> Compactor::copy(const stream::StreamRewrite& rewrite,
                                                Sources& sources, stream::ObjectBuilder& builder) {
  const core::StreamId id = rewrite.stream;
  const stream::RemovedRanges removed = stream::ranges_to_erase(*context_.view(), id);
  builder.begin();
  for (std::size_t& at = sources.next;
       at < sources.blocks.size() && sources.blocks[at].block.stream == id; ++at) {
    const stream::BatchTimes times = co_await times_.of(sources.blocks[at].object);
    const core::Bytes block = std::move(sources.contents[at]);
    CO_TRY(const core::Bytes remaining, stream::erase_records(block, removed));
    CO_TRY_VOID(builder.append(id, {remaining}, times));
    if (slice_.is_full(kStepsPerRead + block.size() / kBytesPerStep)) co_await slice_.pause();
  }
  const stream::ObjectStream* part = sources.indexes[rewrite.from.back().object]->find(id);
  CO_TRY(const stream::ProducerTable producers,
         co_await stored_producers(context_, id, rewrite.from));
  builder.end(id, part->epoch, producers);
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> Compactor::merge(std::vector<stream::StreamRewrite> rewrites) {
  const PhaseHold merging(context_.options.phases, Phase::compaction);
  CO_TRY(Sources sources, co_await read_sources(rewrites));
  ObjectWriter writer(context_);
  CO_TRY(const core::ObjectId object, co_await writer.reserve());
  stream::ObjectBuilder builder(writer.object(object));
  core::Result<void> copied;
  for (const stream::StreamRewrite& rewrite : rewrites) {
    copied = co_await copy(rewrite, sources, builder);
    if (!copied) break;
  }
  if (!copied) {
    co_await writer.abandon(object);
    co_return copied;
  }
  const stream::BuiltObject built = builder.finish();
  merged_bytes_ += built.size;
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
    may_retry_stuck_ = !stuck_.empty();
    context_.stats.compactions += 1;
  } else {
    co_await writer.abandon(object);
  }
  co_return core::Result<void>{};
}

}  // namespace drivers
