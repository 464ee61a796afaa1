#include "streams/engine/cleaner/cleaner_io.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/core/check.h"
#include "streams/model/loss/lost_records.h"
#include "streams/model/plan/time_plan.h"
#include "streams/model/record/gap_batch.h"
#include "streams/model/record/slice_batches.h"

namespace drivers {
namespace {

// One request reads up to this much, and at most this fraction of the cleaner's memory.
constexpr std::uint64_t kMaxChunkBytes = std::uint64_t{4} << 20;
constexpr std::uint64_t kChunksInMemory = 32;

// Time that was spent on computing counts toward the rate limit, up to this much.
constexpr core::Time kMaxCredit = std::chrono::milliseconds(100);

}  // namespace

core::Result<core::Bytes> BlockChunk::batches() const {
  const std::string_view all = bytes.view();
  for (const stream::BlockInfo& block : blocks) {
    const std::uint64_t position = std::min(block.position - blocks.front().position, all.size());
    TRY_VOID(stream::check_block(object, block, all.substr(position, block.length)));
  }
  if (from == blocks.front().base && end == blocks.back().end) return bytes;
  return stream::batches_in_range({.batches = bytes, .first = from, .end = end});
}

CleanerIo::CleanerIo(EngineContext& context, core::StreamId id)
    : context_(context), id_(id), next_at_(context.ports.timers.now()) {}

ports::Task<core::Result<BlockChunk>> CleanerIo::read(core::Offset from, core::Offset until) {
  for (;;) {
    const auto before = stream::stored_run_at(*context_.view(), id_, from);
    auto chunk = co_await read_once(from, until);
    if (chunk) {
      context_.cleaner_stats.read_bytes += chunk->bytes.size();
      CO_TRY_VOID(co_await pace(chunk->bytes.size()));
      co_return chunk;
    }
    if (!before || chunk.error().code != core::Errc::not_found) co_return chunk;
    // A merge may have moved the records meanwhile.
    if (stream::stored_run_at(*context_.view(), id_, from) == before) {
      co_return missing_object(context_, before->extent.object);
    }
  }
}

ports::Task<core::Result<BlockChunk>> CleanerIo::read_once(core::Offset from, core::Offset until) {
  const auto run = stream::stored_run_at(*context_.view(), id_, from);
  const auto object = run ? context_.data_object(run->extent.object) : std::nullopt;
  if (!object || run->extent.is_lost()) {
    co_return core::fail(core::Errc::conflict, "the records are in no data object");
  }
  CO_TRY(const auto index, co_await context_.blocks.index(object->id));
  const stream::BlockInfo* block = index->find_block(run->holder, from);
  if (block == nullptr) {
    co_return core::fail(core::Errc::corrupt,
                         fmt::format("{}: no block holds record {} of stream ID {}",
                                     name_of(*object), from, raw(run->holder)));
  }
  const auto blocks = index->blocks(*index->find(run->holder));
  const std::uint64_t max_bytes =
      std::min(kMaxChunkBytes, context_.options.cleaner.memory_bytes / kChunksInMemory);
  until = std::min(until, run->end);
  BlockChunk chunk{.object = *object, .blocks = {}, .bytes = {}, .from = from};
  std::uint64_t length = 0;
  for (const auto& one : blocks.subspan(static_cast<std::size_t>(block - blocks.data()))) {
    if (length > 0 && (one.base >= until || length + one.length > max_bytes)) break;
    if (one.position != block->position + length) break;  // A gap in a segment object.
    chunk.blocks.push_back(one);
    length += one.length;
  }
  CHECK(!chunk.blocks.empty());
  chunk.end = std::min(until, chunk.blocks.back().end);
  const std::string name = name_of(*object);
  auto bytes = co_await context_.ports.store.get_range(name, block->position, length);
  if (!bytes && bytes.error().code != core::Errc::unavailable)
    co_await locate_damage(from, chunk.end);
  CO_TRY(chunk.bytes, std::move(bytes));
  co_return chunk;
}

ports::Task<core::Result<void>> CleanerIo::compute(ports::Worker::Work work) const {
  ports::Worker* const worker = context_.options.cleaner.worker;
  if (worker == nullptr) co_return work();
  co_return co_await worker->run(std::move(work));
}

ports::Task<core::Result<core::Offset>> CleanerIo::process(core::Offset from, core::Offset until,
                                                           BatchUse use) {
  CHECK(from < until);
  if (const auto lost_end = stream::lost_until(*context_.view(), id_, from)) {
    until = std::min({until, *lost_end, from + stream::kMaxGapOffsets});
    std::string gap;
    stream::append_gap_batch(gap, from, until, core::Epoch{});
    CO_TRY_VOID(use(core::Bytes(std::move(gap)), until));
    co_return until;
  }
  CO_TRY(BlockChunk chunk, co_await read(from, until));
  const core::Offset end = chunk.end;
  ports::Worker::Work work = [chunk = std::move(chunk), use = std::move(use)] {
    const core::Result<core::Bytes> batches = chunk.batches();
    return batches ? use(*batches, chunk.end) : tl::unexpected<core::Error>(batches.error());
  };
  const core::Result<void> used = co_await compute(std::move(work));
  if (!used && used.error().code == core::Errc::corrupt) co_await locate_damage(from, end);
  CO_TRY_VOID(used);
  co_return end;
}

/// Repeats a failed read block by block through the block reader, which records the damage.
ports::Task<void> CleanerIo::locate_damage(core::Offset from, core::Offset until) {
  const auto run = stream::stored_run_at(*context_.view(), id_, from);
  if (!run) co_return;
  const auto index = co_await context_.blocks.index(run->extent.object);
  while (index && from < until) {
    const stream::BlockInfo* info = (*index)->find_block(run->holder, from);
    if (info == nullptr) co_return;
    const StreamBlock block{run->holder, *info};
    const auto content = co_await context_.blocks.read_block(run->extent.object, block);
    if (!content) co_return;
    from = info->end;
  }
}

CleanerIo::Unreadable CleanerIo::last_unreadable() const {
  const DamagedObjects& damaged = context_.blocks.damaged();
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id_);
  if (row == nullptr || damaged.all().empty()) return {};
  // The newest extent stays after a trim, and a pass reads it.
  const core::Offset from =
      row->extents.empty() ? row->kept : std::min(row->kept, row->extents.front().base);
  Unreadable last;
  for (auto run = stream::stored_run_at(*view, id_, from); run;
       run = stream::stored_run_at(*view, id_, run->end)) {
    if (!damaged.affects(run->holder, run->extent)) continue;
    last = {run->end, *context_.data_object(run->extent.object)};
  }
  return last;
}

ports::Task<void> CleanerIo::notice_repairs() {
  for (Unreadable last = last_unreadable(); last.end > 0;) {
    co_await context_.blocks.recheck(last.object.id);
    const core::Offset checked = last.end;
    last = last_unreadable();
    if (last.end >= checked) break;
  }
}

ports::Task<core::Result<void>> CleanerIo::pace(std::uint64_t bytes) {
  const core::Time now = context_.ports.timers.now();
  next_at_ = std::max(next_at_, now - kMaxCredit) + context_.options.cleaner.time_for(bytes);
  if (next_at_ > now) co_await context_.ports.timers.sleep_until(next_at_);
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id_);
  if (context_.is_stopping || row == nullptr || row->deleted || !context_.owns(*row)) {
    co_return core::fail(core::Errc::conflict, "the node no longer serves the stream");
  }
  co_return core::Result<void>{};
}

}  // namespace drivers
