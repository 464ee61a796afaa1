#include "streams/model/rewind/client_identities.h"

#include <algorithm>
#include <vector>

#include "streams/model/state/participation.h"

namespace stream {
namespace {

// Wide enough that two branches do not meet, and leaves an i64 room for 8,000 chained restores.
constexpr std::uint64_t kBranchSpread = std::uint64_t{1} << 50;
// After a rewind, stream epochs are at least the seconds since this time, the start of 2026.
constexpr core::WallMs kEpochClockOriginMs = 1'767'225'600'000;
// A clock that is far ahead must not use up the epochs.
constexpr std::int64_t kMaxClockEpoch = 2'000'000'000;

template <class Key, class Row>
std::vector<Key> keys_of(const core::Table<Key, Row>& table) {
  std::vector<Key> keys;
  keys.reserve(table.size());
  for (const auto& [key, row] : table) keys.push_back(key);
  return keys;
}

void skip_producer_ids(View& view, const Continuation& continuation) {
  const std::uint64_t step = continuation.generations * kIdsPerGeneration;
  const std::uint64_t floor = view.archive.generation * kIdsPerGeneration + step;
  // The IDs of a restored cluster are beyond the range of its generation.
  view.next_producer = view.next_producer <= floor ? floor + 1 : view.next_producer + step;
  view.next_producer += continuation.branch % kBranchSpread;
}

/// A client may hold any epoch of a known producer ID. With its epochs used up, the ID accepts no
/// request, and the next producer of that transactional ID gets a new one.
void fence_transactional_producers(View& view) {
  for (const std::uint64_t id : keys_of(view.transactions)) {
    TransactionRow& row = view.transactions.mutate(id);
    row.epoch = kLastProducerEpoch + 1;
    row.before.reset();
    if (row.state == TransactionState::ongoing) decide_transaction(view, id, false);
  }
}

/// Stops short of the last epoch, at which a stream can no longer be opened.
core::Epoch raised_epoch(core::Epoch epoch, std::uint64_t generations) {
  const std::uint64_t cap = raw(kLastStreamEpoch) - kStreamEpochsPerGeneration;
  return core::Epoch{std::min(raw(epoch) + generations * kStreamEpochsPerGeneration, cap)};
}

/// The state cannot show the epochs of other clusters that continued from it, but the clock can.
core::Epoch rewind_epoch(const View& view, const Continuation& continuation) {
  const std::int64_t seconds = (continuation.now_ms - kEpochClockOriginMs) / 1'000;
  const auto by_clock = core::Epoch(std::clamp<std::int64_t>(seconds, 0, kMaxClockEpoch));
  core::Epoch highest{};
  for (const auto& [id, row] : view.streams) highest = std::max(highest, row.epoch);
  return std::max(by_clock, raised_epoch(highest, continuation.generations));
}

}  // namespace

void retire_client_identities(View& view, const Continuation& continuation) {
  skip_producer_ids(view, continuation);
  core::Epoch common{};
  if (continuation.loses_writes) {
    fence_transactional_producers(view);
    common = rewind_epoch(view, continuation);
    view.nodes.abandoned.push_back({core::NodeId{}, common});
  }
  for (const core::StreamId id : keys_of(view.streams)) {
    StreamRow& row = view.streams.mutate(id);
    row.epoch = std::max({row.epoch, raised_epoch(row.epoch, continuation.generations), common});
    // Uses after this state are unknown, so any stream may have been used just now.
    if (row.config.ttl_s) row.touched_ms = std::max(row.touched_ms, continuation.now_ms);
  }
}

}  // namespace stream
