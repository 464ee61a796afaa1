#include "streams/engine/engine_status.h"

#include "base/drivers/slice.h"
#include "streams/engine/append/append_queue.h"
#include "streams/engine/storage/damage_watch.h"
#include "streams/engine/upload/wal_trimmer.h"

namespace drivers {

const EngineStats& EngineStatus::stats() const {
  return context_.stats;
}

const BlockReaderStats& EngineStatus::block_stats() const {
  return context_.blocks.stats();
}

const CleanerStats& EngineStatus::cleaner_stats() const {
  return context_.cleaner_stats;
}

const std::map<core::StreamId, std::string>& EngineStatus::cleaner_errors() const {
  return context_.cleaner_errors;
}

EngineGauges EngineStatus::gauges() const {
  return {.active_streams = context_.active.size(),
          .backlog_streams = context_.active.dirty().size(),
          .backlog_bytes = context_.active.dirty_bytes(),
          .backlog_cost_bytes = context_.active.backlog(),
          .log_cache_bytes = context_.active.cached_bytes(),
          .block_cache_bytes = context_.blocks.cached_bytes(),
          .alive_at = context_.alive_at,
          .clock_jump_ms = context_.clock.doubted()};
}

const cluster::Attempts& EngineStatus::uploads() const {
  return context_.uploads;
}

std::vector<core::NodeId> EngineStatus::other_clocks() const {
  return context_.clock.dissenters();
}

WalStatus EngineStatus::wal() const {
  const WalWriter* writer = queue_.writer();
  const std::uint64_t length = trimmer_.next_sequence();
  if (writer == nullptr) return {.length = length, .error = queue_.refusal()};
  return {true,   writer->is_failing(),   writer->stuck_for(),
          length, &writer->flush_times(), writer->failure()};
}

StreamTail EngineStatus::tail(core::StreamId id, const stream::StreamRow& row) const {
  const ActiveStream* active = context_.active.find(id);
  if (active == nullptr) return {row.end, row.ended.has_value()};
  return {active->durable, active->ended.has_value(), active->dirty_bytes, active->submitted > 0};
}

ports::Task<std::uint64_t> EngineStatus::backlog_records() const {
  Slice slice(context_.ports.executor);
  const std::set<core::StreamId>& dirty = context_.active.dirty();
  std::uint64_t records = 0;
  core::StreamId last{};
  for (auto at = dirty.begin(); at != dirty.end(); at = dirty.upper_bound(last)) {
    last = *at;
    const ActiveStream* stream = context_.active.find(last);
    records += stream->durable - stream->uploaded;
    if (slice.is_full()) co_await slice.pause();
  }
  co_return records;
}

std::vector<EngineStatus::ObjectDamage> EngineStatus::damaged_objects() const {
  std::vector<ObjectDamage> found;
  for (const core::ObjectId id : drivers::damaged_objects(context_)) {
    found.push_back(
        {name_of(*context_.data_object(id)), context_.blocks.damaged().find(id)->reason});
  }
  return found;
}

std::map<core::StreamId, std::string> EngineStatus::damaged_streams() const {
  std::map<core::StreamId, std::string> found;
  for (const core::StreamId id : context_.damaged_streams) {
    const ActiveStream* stream = context_.active.find(id);
    if (stream != nullptr && stream->damage) found.emplace(id, *stream->damage);
  }
  return found;
}

bool EngineStatus::is_damaged(core::StreamId id, const stream::Extent& extent) const {
  return context_.blocks.damaged().affects(id, extent);
}

}  // namespace drivers
