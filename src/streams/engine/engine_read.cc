#include <algorithm>
#include <optional>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/engine/engine.h"
#include "streams/engine/lifecycle/use_keeper.h"
#include "streams/engine/storage/batch_load.h"
#include "streams/model/loss/lost_records.h"
#include "streams/model/record/gap_batch.h"
#include "streams/model/record/record_batch.h"

namespace drivers {
namespace {

// Each try looks at a newer view; compaction would have to win that often in a row.
constexpr int kReadTries = 8;

/// Where a record lies: the stream that holds it, after walking up the forks, and how far that
/// stream's own part reaches.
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

// A reader in bulk takes at least so much at once; with so much left of one object it will soon
// want the next one, whose index would else be read while it waits.
constexpr std::size_t kBulk = std::size_t{1} << 20;
constexpr std::uint64_t kNearEnd = std::uint64_t{4} << 20;

/// The object after `extent`, if whoever reads on from `offset` is about to need it.
std::optional<stream::Extent> soon_needed(const stream::StreamRow& row,
                                          const stream::Extent& extent, core::Offset offset) {
  if (&extent == &row.extents.back() || (&extent + 1)->is_lost()) return std::nullopt;
  const auto records = static_cast<double>(extent.end - extent.base);
  const double left = static_cast<double>(extent.end - offset) / records;
  const bool is_near = left * static_cast<double>(extent.bytes) <= static_cast<double>(kNearEnd);
  return is_near ? std::optional(*(&extent + 1)) : std::nullopt;
}

/// Has the beginning of `extent` in memory; whoever wants it is told if that fails.
ports::Task<void> fetch_ahead(BlockReader& blocks, core::StreamId id, stream::Extent extent) {
  const core::Offset first = extent.base;
  (void)co_await blocks.read(id, extent, first, first + 1, kBulk);
}

/// The batches of the log that hold what is from `offset` on, up to `until` or about `max_bytes`,
/// at least one; none if the log does not hold `offset`.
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

bool was_compacted_since(const stream::View& view, const stream::StreamFacts& facts) {
  const stream::StreamRow* row = view.find(facts.id);
  return row != nullptr && row->cleaner && row->cleaner->revision != facts.revision;
}

/// Where the reading that is asked for begins, or why it cannot.
void place_reading(const stream::ReadRequest& request, stream::ReadReply& reply) {
  switch (request.from) {
    case stream::ReadStart::beginning: reply.start = reply.facts.start; break;
    case stream::ReadStart::now: reply.start = reply.facts.tail; break;
    case stream::ReadStart::offset: reply.start = request.offset; break;
  }
  reply.next = reply.start;
  if (reply.start < reply.facts.start) reply.status = stream::ReadStatus::trimmed;
  if (reply.start > reply.facts.tail) reply.status = stream::ReadStatus::beyond_tail;
}

/// Refuses a read that begins in abandoned records, or notes where the next ones begin.
void place_loss(const stream::View& view, stream::ReadReply& reply) {
  for (const stream::OffsetRange& lost : stream::lost_ranges(view, reply.facts.id)) {
    if (lost.end <= reply.start) continue;
    if (lost.base > reply.start) {
      reply.lost_from = lost.base;
    } else {
      reply.status = stream::ReadStatus::lost;
      reply.next = lost.end;
    }
    return;
  }
}

}  // namespace

ports::Task<Engine::Confirmation> Engine::confirm_ownership() {
  if (queue_.is_fresh()) co_return Confirmation();
  co_return co_await prove_wal();
}

ports::Task<core::Result<stream::ReadReply>> Engine::read(stream::ReadRequest request) {
  return read_with(std::nullopt, std::move(request));
}

ports::Task<core::Result<stream::ReadReply>> Engine::read_with(
    std::optional<Confirmation> confirmed, stream::ReadRequest request) {
  if (confirmed) CO_TRY_VOID(*confirmed);
  context_.stats.reads += 1;
  for (;;) {
    // The uses of streams with a TTL may have been saved already: no more of them.
    if (context_.is_stopping)
      co_return core::fail(core::Errc::unavailable, "this node is shutting down");
    if (!confirmed && !queue_.is_fresh()) CO_TRY_VOID(co_await prove_wal());
    stream::ReadReply reply;
    std::optional<FoundStream> found = finder_.at_hand(request.name);
    if (!found) {
      CO_TRY(found, co_await finder_.look_up(request.name));
    }
    if (!found || found->row->deleted) {
      reply.status = found ? stream::ReadStatus::deleted : stream::ReadStatus::not_found;
      if (found) reply.facts = facts_of(*found);
      co_return reply;
    }
    if (uses_->note_use(found->id, *found->row)) {
      CO_TRY_VOID(co_await uses_->keep());
      continue;
    }
    reply.facts = facts_of(*found);
    place_reading(request, reply);
    if (reply.start < found->row->end) place_loss(*found->view, reply);
    if (reply.status != stream::ReadStatus::ok) co_return reply;
    if (reply.start == reply.facts.tail) {
      if (!reply.facts.damaged) co_return reply;
      co_return core::fail(core::Errc::corrupt, *context_.active.find(found->id)->damage);
    }
    const core::StreamId id = found->id;
    const core::Offset until = reply.lost_from.value_or(reply.facts.tail);
    auto slices = co_await collect(id, reply.start, until, request.max_bytes);
    if (!slices) {
      // Deleted, trimmed or handed over while this waited: then that is the answer.
      const stream::ViewPtr now = context_.view();
      const stream::StreamRow* row = now->find(id);
      const bool is_mine = row != nullptr && context_.owns(*row);
      if (!is_mine || row->deleted || row->start > reply.start) continue;
      if (stream::lost_until(*now, id, reply.start)) continue;
      co_return tl::unexpected<core::Error>(std::move(slices).error());
    }
    // The ETag and the outcomes of transactions need records of exactly the revision in `facts`.
    if (was_compacted_since(*context_.view(), reply.facts)) continue;
    reply.slices = std::move(*slices);
    context_.stats.read_slices += reply.slices.size();
    if (!reply.slices.empty()) reply.next = reply.slices.back().end;
    co_return reply;
  }
}

ports::Task<core::Result<std::vector<stream::BatchSlice>>> Engine::collect(core::StreamId id,
                                                                           core::Offset from,
                                                                           core::Offset until,
                                                                           std::size_t max_bytes) {
  for (int attempt = 1;; ++attempt) {
    auto slices = co_await collect_once(id, from, until, max_bytes);
    const bool moved_away = !slices && slices.error().code == core::Errc::not_found;
    if (!moved_away || context_.view()->find(id) == nullptr) co_return slices;
    if (attempt < kReadTries) continue;
    co_return core::fail(core::Errc::corrupt, "cannot read records " + std::to_string(from) +
                                                  " and later of stream ID " +
                                                  std::to_string(raw(id)) + ": " +
                                                  slices.error().context);
  }
}

ports::Task<core::Result<std::vector<stream::BatchSlice>>> Engine::collect_once(
    core::StreamId id, core::Offset from, core::Offset until, std::size_t max_bytes) {
  std::vector<stream::BatchSlice> slices;
  std::size_t bytes = 0;
  // Whatever it waited for, the world moved: each round looks again from the top.
  while (from < until && (bytes == 0 || bytes < max_bytes)) {
    const stream::ViewPtr view = context_.view();
    CO_TRY(const Holder holder, holder_of(*view, id, from, until));
    // The log cache still has the records that key compaction removed.
    const bool is_compacted = holder.row->cleaner && from < holder.row->cleaner->changed_end;
    const ActiveStream* active = is_compacted ? nullptr : context_.active.find(holder.id);
    const std::size_t room = max_bytes > bytes ? max_bytes - bytes : 0;
    const std::vector<CachedBatch> cached = batches_from(active, from, holder.until, room);
    if (!cached.empty()) {
      const core::Offset last = holder.until;
      auto contents = co_await load_batches(context_, cached);
      if (!contents && cached.size() > 1) {  // What comes before the damage can still be had.
        std::vector<CachedBatch> first(1, cached.front());
        contents = co_await load_batches(context_, std::move(first));
      }
      if (!contents && !slices.empty()) break;  // The next read begins here and says what is wrong.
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
      ports::spawn(context_.ports.executor, fetch_ahead(context_.blocks, in, *next));
    }
    auto part = co_await context_.blocks.read(in, wanted, from, end, room);
    if (!part) {
      if (!slices.empty()) break;  // The next read begins here and says what is wrong.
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

}  // namespace drivers
