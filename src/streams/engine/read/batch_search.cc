#include "streams/engine/read/batch_search.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/ports/concurrency.h"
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

// A read of at least kBulk bytes within kNearEnd bytes of an object's end prefetches the next one.
constexpr std::size_t kBulk = std::size_t{1} << 20;
constexpr std::uint64_t kNearEnd = std::uint64_t{4} << 20;

/// The object after `extent`, if a sequential reader at `offset` is about to need it.
std::optional<stream::Extent> soon_needed(const stream::StreamRow& row,
                                          const stream::Extent& extent, core::Offset offset) {
  if (&extent == &row.extents.back() || (&extent + 1)->is_lost()) return std::nullopt;
  const auto records = static_cast<double>(extent.end - extent.base);
  const double left = static_cast<double>(extent.end - offset) / records;
  const bool is_near = left * static_cast<double>(extent.bytes) <= static_cast<double>(kNearEnd);
  return is_near ? std::optional(*(&extent + 1)) : std::nullopt;
}

/// Caches the beginning of `extent`. A failure is reported by the read that needs it.
ports::Task<void> fetch_ahead(BlockReader& blocks, core::StreamId id, stream::Extent extent) {
  const core::Offset first = extent.base;
  (void)co_await blocks.read(id, extent, first, first + 1, kBulk);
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
      if (!contents) co_return tl::unexpected<core::Error>(std::move(contents).error());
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
    const stream::Extent wanted = *extent;
    const core::Offset end = std::min(wanted.end, holder.until);
    const core::StreamId in = holder.id;
    const auto next = room >= kBulk ? soon_needed(*holder.row, *extent, from) : std::nullopt;
    if (next && next->base < holder.until) {
      ports::spawn(context.ports.executor, fetch_ahead(context.blocks, in, *next));
    }
    auto part = co_await context.blocks.read(in, wanted, from, end, room);
    if (!part) {
      if (!slices.empty()) break;  // The next read begins here and reports the error.
      co_return tl::unexpected<core::Error>(std::move(part).error());
    }
    for (stream::BatchSlice& slice : *part) {
      // A read that begins in a gap goes on to the next record, however small its limit is.
      bytes += is_compacted ? stream::record_bytes(slice) : slice.batches.size();
      from = slice.end;
      slices.push_back(std::move(slice));
    }
  }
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
