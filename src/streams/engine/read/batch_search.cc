#include "streams/engine/read/batch_search.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "streams/engine/storage/batch_load.h"
#include "streams/model/record/gap_batch.h"
#include "streams/model/record/record_batch.h"

namespace drivers {
namespace {

// Each attempt uses a newer view, and fails only if another merge has replaced an object.
constexpr int kReadTries = 8;

/// The stream or fork parent that stores a record, and the end of the range that it supplies.
struct Holder {
  core::StreamId id{};
  const stream::StreamRow* row = nullptr;
  core::Offset until = 0;
};

core::Result<Holder> holder_of(const stream::View& view, core::StreamId id, core::Offset offset,
                               core::Offset until) {
  const stream::StreamRow* row = view.find(id);
  while (row != nullptr && row->fork && offset < row->fork->offset) {
    until = std::min(until, row->fork->offset);
    id = row->fork->parent;
    row = view.find(id);
  }
  if (row == nullptr) return core::fail(core::Errc::not_found, "the stream was deleted");
  return Holder{id, row, until};
}

const stream::Extent* extent_at(const stream::StreamRow& row, core::Offset offset) {
  const auto found =
      std::partition_point(row.extents.begin(), row.extents.end(),
                           [offset](const stream::Extent& one) { return one.end <= offset; });
  return found != row.extents.end() && found->base <= offset ? &*found : nullptr;
}

// A read returns this much, if it is wanted, even while the block cache is short of memory.
constexpr std::size_t kAssuredReadBytes = std::size_t{64} << 10;

/// Starts to load the blocks of a read concurrently, and returns the offset at which they end.
core::Offset prefetch_read(EngineContext& context, core::StreamId id, core::Offset from,
                           core::Offset until, std::size_t max_bytes) {
  const stream::ReadPlan plan = stream::plan_read(*context.view(), id, from, until, max_bytes);
  context.blocks.prefetch(plan, LoadReason::planned);
  return plan.ranges.empty() ? from : plan.ranges.back().until;
}

/// Call after a read that has used data objects.
void read_ahead(EngineContext& context, stream::ReadAhead::Read read, core::Offset until) {
  const stream::ViewPtr view = context.view();
  const stream::StreamRow* row = view->find(read.stream);
  read.has_more = row != nullptr && read.next < std::min(until, row->end);
  const std::uint64_t bytes = context.blocks.readahead().note(read, context.ports.timers.now());
  context.blocks.prefetch(stream::plan_read(*view, read.stream, read.next, until, bytes),
                          LoadReason::readahead);
}

/// Returns the WAL batches from `offset` up to `until` or about `max_bytes`. The result is empty
/// only if the WAL does not hold `offset`.
std::vector<CachedBatch> batches_from(const ActiveStream* stream, core::Offset offset,
                                      core::Offset until, std::size_t max_bytes) {
  std::vector<CachedBatch> found;
  if (stream == nullptr || !stream->batches) return found;
  const auto& batches = *stream->batches;
  auto next =
      std::partition_point(batches.begin(), batches.end(),
                           [offset](const CachedBatch& batch) { return batch.end <= offset; });
  if (next == batches.end() || next->base > offset) return found;
  std::size_t bytes = 0;
  for (; next != batches.end() && next->base < until; ++next) {
    if (next->base == next->end) continue;  // A close without content.
    if (!found.empty() && bytes >= max_bytes) break;
    bytes += next->place.location.length;
    found.push_back(*next);
  }
  return found;
}

// The search for a resent batch goes back by each of these numbers of records in turn.
constexpr std::array<core::Offset, 3> kRepeatsBack{1'000, 30'000, 1'000'000};
constexpr std::size_t kRepeatBytes = std::size_t{4} << 20;

/// Returns the base offset of the batch that equals `wanted`.
std::optional<core::Offset> base_in(const std::vector<stream::BatchSlice>& slices,
                                    std::string_view wanted) {
  for (const stream::BatchSlice& slice : slices) {
    std::string_view rest = slice.batches.view();
    while (!rest.empty()) {
      const auto header = stream::peek_batch(rest);
      if (!header) return std::nullopt;
      if (stream::is_same_request(rest, wanted)) return header->base;
      rest.remove_prefix(header->size);
    }
  }
  return std::nullopt;
}

ports::Task<core::Result<std::vector<stream::BatchSlice>>> read_batches_once(
    EngineContext& context, core::StreamId id, core::Offset from, core::Offset until,
    std::size_t max_bytes) {
  std::vector<stream::BatchSlice> slices;
  std::size_t bytes = 0;
  std::optional<core::Offset> planned_end;
  // Each iteration takes a new view, because the previous one may have been suspended.
  while (from < until && (bytes == 0 || bytes < max_bytes)) {
    const stream::ViewPtr view = context.view();
    CO_TRY(const Holder holder, holder_of(*view, id, from, until));
    // The log cache still has the records that key compaction removed.
    const bool is_compacted = holder.row->cleaner && from < holder.row->cleaner->changed_end;
    const ActiveStream* active = is_compacted ? nullptr : context.active.find(holder.id);
    const std::size_t room = max_bytes > bytes ? max_bytes - bytes : 0;
    const std::vector<CachedBatch> cached = batches_from(active, from, holder.until, room);
    if (!cached.empty()) {
      const core::Offset last = holder.until;
      auto contents = co_await load_batches(context, cached);
      if (!contents && cached.size() > 1) {  // The first batch may be intact.
        std::vector<CachedBatch> first(1, cached.front());
        contents = co_await load_batches(context, std::move(first));
      }
      if (!contents && !slices.empty()) break;  // The next read begins here and reports the error.
      if (!contents) co_return std::unexpected<core::Error>(std::move(contents).error());
      for (std::size_t i = 0; i < contents->size(); ++i) {
        const core::Offset end = std::min(cached[i].end, last);
        bytes += (*contents)[i].size();
        slices.push_back(stream::BatchSlice{std::move((*contents)[i]), from, end});
        from = end;
      }
      continue;
    }
    const stream::Extent* extent = extent_at(*holder.row, from);
    if (extent == nullptr || extent->is_lost()) {
      if (!slices.empty()) break;
      co_return core::fail(core::Errc::corrupt, "stream " + holder.row->name +
                                                    ": neither the write-ahead log nor a data "
                                                    "object holds record " +
                                                    std::to_string(from));
    }
    if (from >= planned_end.value_or(0))
      planned_end = prefetch_read(context, id, from, until, room);
    const stream::StoredRange range{holder.id, *extent, from, std::min(extent->end, holder.until)};
    const std::size_t assured = kAssuredReadBytes - std::min(bytes, kAssuredReadBytes);
    auto part = co_await context.blocks.read(range, assured, room);
    if (!part && slices.empty()) co_return std::unexpected<core::Error>(std::move(part).error());
    if (!part || part->empty()) break;  // The next read begins here and reports any error.
    for (stream::BatchSlice& slice : *part) {
      // A read that begins in a gap goes on to the next record, however small its limit is.
      bytes += is_compacted ? stream::record_bytes(slice) : slice.batches.size();
      from = slice.end;
      slices.push_back(std::move(slice));
    }
  }
  if (planned_end) read_ahead(context, {id, slices.front().first, from, bytes}, until);
  co_return slices;
}

}  // namespace

ports::Task<core::Result<std::vector<stream::BatchSlice>>> read_batches(EngineContext& context,
                                                                        core::StreamId id,
                                                                        core::Offset from,
                                                                        core::Offset until,
                                                                        std::size_t max_bytes) {
  for (int attempt = 1;; ++attempt) {
    auto slices = co_await read_batches_once(context, id, from, until, max_bytes);
    const bool moved_away = !slices && slices.error().code == core::Errc::not_found;
    if (!moved_away || context.view()->find(id) == nullptr) co_return slices;
    if (attempt < kReadTries) continue;
    co_return core::fail(core::Errc::corrupt, "cannot read records " + std::to_string(from) +
                                                  " and later of stream ID " +
                                                  std::to_string(raw(id)) + ": " +
                                                  slices.error().context);
  }
}

std::uint64_t estimate_read(const EngineContext& context, core::StreamId id, core::Offset from,
                            std::uint64_t max_bytes) {
  constexpr core::Offset kEnd = std::numeric_limits<core::Offset>::max();
  std::uint64_t bytes = stream::plan_read(*context.view(), id, from, kEnd, max_bytes).bytes;
  const ActiveStream* stream = context.active.find(id);
  if (stream != nullptr && std::max(from, stream->uploaded) < stream->durable) {
    const std::uint64_t record_bytes =
        stream->dirty_bytes / (stream->durable - stream->uploaded) + 1;
    bytes += (stream->durable - std::max(from, stream->uploaded)) * record_bytes;
  }
  return std::min(bytes, max_bytes);
}

ports::Task<std::optional<core::Offset>> find_resent_batch(EngineContext& context,
                                                           core::StreamId id, std::string wanted) {
  const ActiveStream* stream = context.active.find(id);
  if (stream == nullptr) co_return std::nullopt;
  if (stream->batches) {
    for (auto batch = stream->batches->rbegin(); batch != stream->batches->rend(); ++batch) {
      if (batch->bytes.size() < stream::kBatchHeaderSize) continue;
      if (stream::is_same_request(batch->bytes.view(), wanted)) co_return batch->base;
    }
  }
  core::Offset until = stream->durable;
  for (const core::Offset back : kRepeatsBack) {
    const stream::ViewPtr view = context.view();
    const stream::StreamRow* row = view->find(id);
    if (row == nullptr) co_return std::nullopt;
    const core::Offset first = until > row->start + back ? until - back : row->start;
    core::Offset from = first;
    while (from < until) {
      const auto slices = co_await read_batches(context, id, from, until, kRepeatBytes);
      if (!slices || slices->empty()) co_return std::nullopt;
      if (const auto base = base_in(*slices, wanted)) co_return base;
      from = slices->back().end;
    }
    if (first == row->start) co_return std::nullopt;
  }
  co_return std::nullopt;
}

}  // namespace drivers
