#include "streams/engine/cleaner/cleaner_io.h"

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
  core::Bytes bytes = blocks.front();
  if (blocks.size() > 1) {
    std::string all;
    all.reserve(core::total_size(blocks));
    for (const core::Bytes& block : blocks) all += block.view();
    bytes = core::Bytes(std::move(all));
  }
  return stream::batches_in_range({.batches = bytes, .first = from, .end = end});
}

CleanerIo::CleanerIo(EngineContext& context, core::StreamId id)
    : context_(context), id_(id), next_at_(context.ports.timers.now()) {}

ports::Task<core::Result<BlockChunk>> CleanerIo::read(core::Offset from, core::Offset until) {
  for (;;) {
    const auto before = stream::stored_run_at(*context_.view(), id_, from);
    auto chunk = co_await read_once(from, until);
    if (chunk) {
      context_.cleaner_stats.read_bytes += core::total_size(chunk->blocks);
      CO_TRY_VOID(co_await pace(core::total_size(chunk->blocks)));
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
  if (block == nullptr) co_return context_.blocks.no_block(object->id, run->holder, from);
  const auto blocks = index->blocks(*index->find(run->holder));
  const std::uint64_t max_bytes =
      std::min(kMaxChunkBytes, context_.options.cleaner.memory_bytes / kChunksInMemory);
  until = std::min(until, run->end);
  std::vector<ObjectBlock> wanted;
  std::uint64_t length = 0;
  for (const auto& one : blocks.subspan(static_cast<std::size_t>(block - blocks.data()))) {
    if (length > 0 && (one.base >= until || length + one.length > max_bytes)) break;
    wanted.push_back({object->id, {run->holder, one}});
    length += one.length;
  }
  BlockChunk chunk{
      .blocks = {}, .from = from, .end = std::min(until, wanted.back().block.info.end)};
  CO_TRY(chunk.blocks, co_await context_.blocks.read_uncached(std::move(wanted)));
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
    return batches ? use(*batches, chunk.end) : std::unexpected<core::Error>(batches.error());
  };
  CO_TRY_VOID(co_await compute(std::move(work)));
  co_return end;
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
