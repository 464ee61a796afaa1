#include "streams/model/state/ownership.h"

#include "base/core/check.h"
#include "streams/model/leadership/leaders.h"

namespace stream {
namespace {

std::uint64_t streams_of(const View& view, core::Life life) {
  const auto found = view.owned.find(life);
  return found == view.owned.end() ? 0 : found->second.streams;
}

/// Compares streams / slots without a division.
bool is_less_loaded(std::uint64_t streams, std::uint32_t slots, std::uint64_t other,
                    std::uint32_t other_slots) {
  return streams * other_slots < other * slots;
}

bool is_draining(const View& view, core::NodeId node) {
  return view.balance.mode_of(node) == NodeMode::draining;
}

std::optional<core::Life> least_loaded_among(const View& view, bool draining) {
  std::optional<core::Life> best;
  std::uint64_t best_streams = 0;
  std::uint32_t best_slots = 1;
  for (const auto& [id, node] : view.nodes.rows) {
    if (node.fenced || is_draining(view, id) != draining) continue;
    const core::Life life{id, node.epoch};
    const std::uint64_t streams = streams_of(view, life);
    if (best && !is_less_loaded(streams, node.slots, best_streams, best_slots)) continue;
    best = life;
    best_streams = streams;
    best_slots = node.slots;
  }
  return best;
}

}  // namespace

void count_owned(View& state, core::StreamId id, const StreamRow& row) {
  Owned& owned = state.owned[row.owner];
  owned.streams += 1;
  if (row.open) owned.open += 1;
  if (row.transfer) state.transfers.put(id, Nothing{});
  if (row.topic) state.topics.put(id, Nothing{});
  if (row.retention) state.retained.put(id, Nothing{});
}

void uncount_owned(View& state, core::StreamId id, const StreamRow& row) {
  const auto owned = state.owned.find(row.owner);
  CHECK(owned != state.owned.end() && owned->second.streams > 0);
  owned->second.streams -= 1;
  if (row.open) owned->second.open -= 1;
  if (owned->second.streams == 0) state.owned.erase(owned);
  if (row.transfer) state.transfers.erase(id);
  if (row.topic) state.topics.erase(id);
  if (row.retention) state.retained.erase(id);
}

void set_open(View& state, core::StreamId id, bool open) {
  StreamRow& row = state.streams.mutate(id);
  uncount_owned(state, id, row);
  row.open = open;
  count_owned(state, id, row);
}

void set_transfer(View& state, core::StreamId id, std::optional<core::NodeId> to) {
  StreamRow& row = state.streams.mutate(id);
  uncount_owned(state, id, row);
  row.transfer = to;
  count_owned(state, id, row);
}

void set_topic(View& state, core::StreamId id, const TopicSettings& settings) {
  StreamRow& row = state.streams.mutate(id);
  uncount_owned(state, id, row);
  row.topic.reset();
  if (!settings.empty()) row.topic = settings;
  count_owned(state, id, row);
}

void set_retention(View& state, core::StreamId id, const StreamRetention& retention) {
  StreamRow& row = state.streams.mutate(id);
  uncount_owned(state, id, row);
  row.retention.reset();
  if (retention != StreamRetention{}) row.retention = retention;
  count_owned(state, id, row);
}

void give_to(View& state, core::StreamId id, core::Life to) {
  StreamRow& row = state.streams.mutate(id);
  uncount_owned(state, id, row);
  row.epoch = epoch_after_move(state, row, to.node);
  row.owner = to;
  row.transfer.reset();
  count_owned(state, id, row);
}

void give_all(View& state, const std::vector<core::StreamId>& ids, core::Life from, core::Life to) {
  Owned moved;
  for (const core::StreamId id : ids) {
    StreamRow& row = state.streams.mutate(id);
    CHECK(row.owner == from && !row.transfer);
    row.epoch = epoch_after_move(state, row, to.node);
    row.owner = to;
    moved.streams += 1;
    if (row.open) moved.open += 1;
  }
  if (moved.streams == 0) return;
  Owned& left = state.owned[from];
  left.streams -= moved.streams;
  left.open -= moved.open;
  if (left.streams == 0) state.owned.erase(from);
  Owned& owned = state.owned[to];
  owned.streams += moved.streams;
  owned.open += moved.open;
}

std::optional<core::Life> least_loaded(const View& view) {
  const std::optional<core::Life> active = least_loaded_among(view, false);
  return active ? active : least_loaded_among(view, true);
}

bool accepts_new_streams(const View& view, core::Life self) {
  if (!view.nodes.is_live(self)) return false;
  return !is_draining(view, self.node) || !least_loaded_among(view, false);
}

bool may_keep(const View& view, core::Life self) {
  if (!accepts_new_streams(view, self)) return false;
  const std::optional<core::Life> best = least_loaded(view);
  if (!best || *best == self) return true;
  const cluster::NodeRow& mine = *view.nodes.find(self.node);
  const cluster::NodeRow& other = *view.nodes.find(best->node);
  return !is_less_loaded(streams_of(view, *best) + 1, other.slots, streams_of(view, self),
                         mine.slots);
}

}  // namespace stream
