#include <algorithm>

#include "streams/model/state/apply_areas.h"
#include "streams/model/state/ownership.h"
#include "streams/model/state/participation.h"
#include "streams/model/state/retention.h"

namespace stream {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

/// The verdict on removing `id`, unless it is there to be removed (applied), which its owner alone
/// may do. Ids are never used twice, so one that was handed out and is gone was removed before.
Verdict check_removal(const View& state, core::Life life, core::StreamId id) {
  if (id == core::StreamId{0} || id >= state.next_stream) return Verdict::not_found;
  const StreamRow* row = state.find(id);
  if (row == nullptr || row->deleted) return Verdict::redundant;
  return row->owner == life ? Verdict::applied : Verdict::changed_since;
}

Outcome remove(View& state, core::StreamId id) {
  leave_transactions(state, id);
  note_removal(state);
  if (state.find(id)->forks == 0) {
    remove_stream(state, id);
  } else {
    set_topic(state, id, {});  // The topic is gone; what is left is its records, for the forks.
    set_retention(state, id, {});
    StreamRow& row = state.streams.mutate(id);
    row.deleted = true;
    row.ages.reset();
    drop_unneeded(state, id);
  }
  return {};
}

bool has_expired(const StreamRow& row, core::WallMs at_ms) {
  if (row.config.expires_at_ms && at_ms >= *row.config.expires_at_ms) return true;
  if (!row.config.ttl_s || at_ms < row.touched_ms) return false;
  // Unsigned, because the difference and the TTL are anything a clock and a client may say.
  const auto idle_ms =
      static_cast<std::uint64_t>(at_ms) - static_cast<std::uint64_t>(row.touched_ms);
  return idle_ms / 1000 >= *row.config.ttl_s;
}

}  // namespace

Outcome apply_one(View& state, const TrimStream& command) {
  const StreamRow* row = state.find(command.stream);
  if (row == nullptr || row->deleted) return {.verdict = Verdict::not_found};
  if (row->owner != command.life) return {.verdict = Verdict::changed_since};
  if (command.start > row->end) return {.verdict = Verdict::invalid};
  if (command.start <= row->start) return {.verdict = Verdict::redundant, .value = row->start};

  state.streams.mutate(command.stream).start = command.start;
  drop_unneeded(state, command.stream);
  note_removal(state);
  return {.verdict = Verdict::applied, .value = command.start};
}

Outcome apply_one(View& state, const DeleteStream& command) {
  const Verdict verdict = check_removal(state, command.life, command.stream);
  return verdict == Verdict::applied ? remove(state, command.stream) : Outcome{.verdict = verdict};
}

Outcome apply_one(View& state, const ExpireStream& command) {
  const Verdict verdict = check_removal(state, command.life, command.stream);
  if (verdict != Verdict::applied) return {.verdict = verdict};
  const StreamRow& row = *state.find(command.stream);
  if (row.touched_ms != command.touched_ms) return {.verdict = Verdict::changed_since};
  if (!has_expired(row, command.at_ms)) return {.verdict = Verdict::invalid};
  return remove(state, command.stream);
}

Outcome apply_one(View& state, const TouchStreams& command) {
  if (command.streams.size() != command.at_ms.size()) return {.verdict = Verdict::invalid};

  bool changes = false;
  cluster::NodeRow& node = state.nodes.rows.at(command.life.node);
  if (command.told_ms != 0 && command.told_ms != node.told_ms) {
    node.told_ms = command.told_ms;
    changes = true;
  }
  const auto rows = state.streams.find_all(command.streams);
  std::vector<std::size_t> newer;
  newer.reserve(rows.size());
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const bool is_owned = rows[i] != nullptr && rows[i]->owner == command.life;
    if (is_owned && rows[i]->touched_ms < command.at_ms[i]) newer.push_back(i);
  }
  for (const std::size_t i : newer) {
    core::WallMs& touched_ms = state.streams.mutate(command.streams[i]).touched_ms;
    touched_ms = std::max(touched_ms, command.at_ms[i]);  // A stream may be named twice.
    changes = true;
  }
  return {.verdict = changes ? Verdict::applied : Verdict::redundant};
}

}  // namespace stream
