#include "streams/engine/read/time_search.h"

#include <algorithm>
#include <limits>
#include <span>
#include <vector>

#include "streams/engine/context.h"
#include "streams/model/record/plain_batch.h"
#include "streams/model/record/repair_batch.h"

namespace drivers {
namespace {

constexpr std::size_t kSearchBytes = 1u << 20;

// About 16 MiB of memory, for up to 256 GiB of records.
constexpr std::size_t kMaxCachedBlocks = 1u << 18;

/// The state of one search.
struct Scan {
  core::WallMs time = 0;  // Records before this time do not match.
  bool wants_newest = false;
  /// Batches of this epoch from `own_from` on were written by this process, with correct headers.
  core::Epoch epoch{};
  core::Offset own_from = 0;
  std::optional<TimedOffset> found{};

  bool is_done() const { return found && !wants_newest; }

  void offer(core::Offset offset, core::WallMs timestamp) {
    if (timestamp < time || is_done() || (found && timestamp == found->timestamp)) return;
    found = TimedOffset{offset, timestamp};
    time = timestamp == std::numeric_limits<core::WallMs>::max() ? timestamp : timestamp + 1;
  }

  void look_at(const stream::BatchSlice& slice) {
    for (std::string_view rest = slice.batches.view(); !rest.empty() && !is_done();) {
      const auto header = stream::peek_batch(rest);
      if (!header || header->base >= slice.end) return;
      const std::string_view batch = rest.substr(0, header->size);
      rest.remove_prefix(header->size);
      const bool is_checked = header->epoch == epoch && header->base >= own_from;
      if (header->end <= slice.first || (is_checked && header->max_timestamp < time)) continue;
      const auto plain = stream::PlainBatch::open(batch);
      if (!plain) {
        // Its first record stands for a batch that cannot be decompressed.
        offer(std::max(header->base, slice.first), header->max_timestamp);
        continue;
      }
      stream::RecordReader reader = plain->records();
      for (stream::Record record; reader.next(record) && record.offset < slice.end;) {
        if (record.offset >= slice.first) offer(record.offset, record.timestamp);
      }
    }
  }
};

core::WallMs max_timestamp_in(const std::vector<stream::BatchSlice>& slices) {
  core::WallMs newest = std::numeric_limits<core::WallMs>::min();
  for (const stream::BatchSlice& slice : slices) {
    std::string_view rest = slice.batches.view();
    while (!rest.empty()) {
      const auto header = stream::peek_batch(rest);
      if (!header) break;
      newest = std::max(newest, stream::max_record_timestamp(rest).value_or(header->max_timestamp));
      rest.remove_prefix(header->size);
    }
  }
  return newest;
}

}  // namespace

TimeSearch::TimeSearch(Engine& engine)
    : engine_(engine), object_times_(engine.context()), slice_(engine.context().ports.executor) {}

ports::Task<TimeSearch::Result> TimeSearch::first_since(std::string name, stream::StreamFacts facts,
                                                        core::WallMs time) {
  return scan(std::move(name), std::move(facts), time, false);
}

ports::Task<TimeSearch::Result> TimeSearch::newest(std::string name, stream::StreamFacts facts) {
  const core::WallMs likely =
      stream::newest_stored(*engine_.context().view(), facts.id, facts.start);
  const Result found = co_await scan(name, facts, likely, true);
  if (!found || found->has_value() || likely == 0) co_return found;
  // A header overstated its timestamp, or the record was trimmed meanwhile.
  co_return co_await scan(name, facts, 0, true);
}

ports::Task<TimeSearch::Result> TimeSearch::scan(std::string name, stream::StreamFacts facts,
                                                 core::WallMs time, bool wants_newest) {
  const stream::ViewPtr view = engine_.context().view();
  const stream::StreamRow* row = view->find(facts.id);
  if (row == nullptr) co_return core::fail(core::Errc::not_found, "the stream was deleted");
  Scan state{.time = time,
             .wants_newest = wants_newest,
             .epoch = row->epoch,
             .own_from = row->fork ? row->fork->offset : 0};
  stream::ReadRequest request;
  request.name = std::move(name);
  request.from = stream::ReadStart::offset;
  request.offset = facts.start;
  request.max_bytes = kSearchBytes;
  request.at_ms = engine_.context().ports.timers.wall_now();
  while (!state.is_done()) {
    CO_TRY(request.offset, co_await skip_older(facts.id, request.offset, state.time));
    if (request.offset >= facts.tail) break;
    const Engine::Confirmation by_caller;  // The search stays within the caller's StreamFacts.
    CO_TRY(const stream::ReadReply read, co_await engine_.read_with(by_caller, request));
    if (read.status == stream::ReadStatus::trimmed) {
      request.offset = read.facts.start;
      continue;
    }
    if (read.status == stream::ReadStatus::lost) {
      // An abandoned record matched. A consumer that starts there gets the error of the loss.
      if (!wants_newest) state.offer(read.start, time);
      request.offset = read.next;
      continue;
    }
    if (read.status != stream::ReadStatus::ok || read.next <= request.offset) break;
    for (const stream::BatchSlice& slice : read.slices) state.look_at(slice);
    request.offset = read.next;
    co_await slice_.pause();
  }
  co_return state.found;
}

/// Returns the first offset, from `from` on, whose block may have a record of `time` or later, or
/// that is in no data object.
ports::Task<core::Result<core::Offset>> TimeSearch::skip_older(core::StreamId id, core::Offset from,
                                                               core::WallMs time) {
  for (;;) {
    if (slice_.is_full()) co_await slice_.pause();
    const auto run = stream::stored_run_at(*engine_.context().view(), id, from);
    if (!run) co_return from;
    auto next = co_await skip_in_run(*run, from, time);
    if (!next) {
      const core::Errc code = next.error().code;
      if (code != core::Errc::not_found && code != core::Errc::corrupt) co_return next;
      if (stream::stored_run_at(*engine_.context().view(), id, from) != run)
        continue;  // Compacted.
      // A corrupt object must not fail searches for later records. The read reports it otherwise.
      next = run->extent.newest_ms < time ? run->end : from;
    }
    if (*next < run->end) co_return next;
    from = run->end;
  }
}

/// Returns `run.end` if no record of the run matches.
ports::Task<core::Result<core::Offset>> TimeSearch::skip_in_run(stream::StoredRun run,
                                                                core::Offset from,
                                                                core::WallMs time) {
  if (run.extent.is_lost()) co_return run.extent.newest_ms < time ? run.end : from;
  if (stream::is_long_before(run, time)) co_return run.end;
  const stream::BatchTimes times = co_await object_times_.of(run.extent.object);
  const bool is_checked = times == stream::BatchTimes::checked;
  if (is_checked && run.extent.newest_ms < time) co_return run.end;
  CO_TRY(const auto index, co_await engine_.context().blocks.index(run.extent.object));
  const stream::ObjectStream* part = index->find(run.holder);
  if (part == nullptr) co_return from;  // The read reports it.
  const std::span<const stream::BlockInfo> blocks = index->blocks(*part);
  for (const stream::BlockInfo& block : blocks) {
    if (block.end <= from || block.base >= run.end) continue;
    core::WallMs largest = block.max_timestamp;
    if (!is_checked && largest < time) {
      CO_TRY(largest, co_await newest_in(run, block));
    }
    if (largest >= time) co_return std::max(from, block.base);
  }
  co_return run.end;
}

/// Returns the largest timestamp of the block's records.
ports::Task<core::Result<core::WallMs>> TimeSearch::newest_in(stream::StoredRun run,
                                                              stream::BlockInfo block) {
  const std::pair<core::ObjectId, std::uint64_t> key(run.extent.object, block.position);
  if (const auto known = block_times_.find(key); known != block_times_.end()) {
    co_return known->second;
  }
  const stream::StoredRange range{run.holder, run.extent, block.base, block.end};
  CO_TRY(const auto slices,
         co_await engine_.context().blocks.read(range, block.length, block.length));
  const core::WallMs largest = max_timestamp_in(slices);
  if (block_times_.size() >= kMaxCachedBlocks) block_times_.erase(block_times_.begin());
  block_times_.emplace(key, largest);
  co_await slice_.pause();
  co_return largest;
}

}  // namespace drivers
