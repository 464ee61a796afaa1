#include <algorithm>
#include <functional>
#include <optional>
#include <vector>

#include "base/cluster/apply.h"
#include "streams/model/leadership/leaders.h"
#include "streams/model/leadership/opening.h"
#include "streams/model/rewind/rewinds.h"
#include "streams/model/state/apply_areas.h"
#include "streams/model/state/lifetime.h"
#include "streams/model/state/ownership.h"
#include "streams/model/state/retention.h"

namespace stream {

using cmdlog::Outcome;
using cmdlog::Verdict;

namespace {

/// Whether `life` may say what becomes of the streams of `of`: it is `of`, with nothing of its
/// earlier lives left in their logs, or `of` is the last life of a node that is over.
bool may_release(const View& state, core::Life life, core::Life of) {
  if (life != of) return state.nodes.is_fenced(of) && state.nodes.is_recovered(of.node);
  const auto& lives = state.nodes.lives;
  return std::none_of(lives.begin(), lives.end(), [life](const cluster::LifeRow& row) {
    return row.life.node == life.node && row.life < life;
  });
}

bool is_owned(const StreamRow& row, core::Life life, core::Life of) {
  return life == of ? row.owner == life : row.owner.node == of.node;
}

/// The present life of `node`, if it is live.
std::optional<core::Life> live_life(const View& state, core::NodeId node) {
  const cluster::NodeRow* row = state.nodes.find(node);
  if (row == nullptr || row->fenced) return std::nullopt;
  return core::Life{node, row->epoch};
}

/// Gives the closed stream to `to`, and opens it there if `to` has a write-ahead log (P05).
void give_open(View& state, core::StreamId id, core::Life to) {
  const bool was_used = state.find(id)->epoch != core::Epoch{};
  const bool has_next = state.find(id)->epoch < kLastStreamEpoch;
  give_to(state, id, to);
  const StreamRow& row = *state.find(id);
  const bool is_wanted = opens_ahead(state) ? !row.ended : was_used;
  if (!is_wanted || !has_next || row.deleted || state.nodes.find(to) == nullptr) return;
  open_stream(state, {id, row.epoch, row.end});
}

/// Closes it. Where it was to be transferred, its target gets it; if that is not live, a live owner
/// keeps it.
void close_stream(View& state, core::StreamId id) {
  set_open(state, id, false);
  const StreamRow& row = *state.find(id);
  if (!row.transfer) return;
  if (const auto target = live_life(state, *row.transfer)) return give_open(state, id, *target);
  if (state.nodes.is_live(row.owner)) set_transfer(state, id, std::nullopt);
}

/// A use that its last owner did not tell of must not shorten its TTL.
void assume_use(View& state, core::StreamId id, const PlaceStreams& placing) {
  const StreamRow& row = *state.find(id);
  if (!row.config.ttl_s) return;
  const core::WallMs used_ms = placing.least_slack_ms == 0
                                   ? placing.at_ms
                                   : last_unheard_use(row, placing.least_slack_ms, placing.at_ms);
  if (row.touched_ms < used_ms) state.streams.mutate(id).touched_ms = used_ms;
}

}  // namespace

Outcome apply_one(View& state, const OpenStream& command) {
  if (state.nodes.find(command.life) == nullptr) return {.verdict = Verdict::invalid};
  const StreamRow* row = state.find(command.stream);
  if (row == nullptr || row->deleted) return {.verdict = Verdict::not_found};
  if (row->owner != command.life) return {.verdict = Verdict::changed_since};
  if (row->open && row->opened_by == command.life) {
    return {.verdict = Verdict::redundant, .value = core::raw(row->epoch)};
  }
  if (row->transfer) return {.verdict = Verdict::changed_since};
  if (command.start < row->end || row->epoch >= kLastStreamEpoch) {
    return {.verdict = Verdict::invalid};
  }

  // A stream that has ended is not opened ahead of time, and keeps the epoch that clients know.
  const core::Epoch epoch =
      opens_ahead(state) && row->ended ? first_unused_epoch(*row) : next(row->epoch);
  open_stream(state, {command.stream, epoch, command.start});
  return {.verdict = Verdict::applied, .value = core::raw(epoch)};
}

Outcome apply_one(View& state, const AdoptLife& command) {
  // `to` is live, so an earlier epoch of the same node is over for good.
  const bool earlier =
      command.from.node == command.to.node && command.from.epoch < command.to.epoch;
  const bool ascends = std::adjacent_find(command.streams.begin(), command.streams.end(),
                                          std::greater_equal<>()) == command.streams.end();
  if (!earlier || !ascends) return {.verdict = Verdict::invalid};

  std::vector<core::StreamId> adopted;
  std::vector<core::StreamId> leaving;
  const auto look_at = [&](core::StreamId id, const StreamRow& row) {
    if (row.owner == command.from) (row.transfer ? leaving : adopted).push_back(id);
  };
  for (const core::StreamId id : command.streams) {
    if (const StreamRow* row = state.find(id)) look_at(id, *row);
  }
  if (command.streams.empty() && state.owned.contains(command.from)) {
    for (const auto& [id, row] : state.streams) look_at(id, row);
  }
  give_all(state, adopted, command.from, command.to);
  for (const core::StreamId id : leaving) {
    const std::optional<core::NodeId> transfer = state.find(id)->transfer;
    const std::optional<core::Life> target = live_life(state, *transfer);
    if (target && !state.find(id)->open && opens_ahead(state)) {
      give_open(state, id, *target);
      continue;
    }
    give_to(state, id, command.to);
    if (state.find(id)->open) {
      set_transfer(state, id, transfer);
    } else if (target) {
      give_to(state, id, *target);
    }
  }
  const bool is_any = !adopted.empty() || !leaving.empty();
  return {.verdict = is_any ? Verdict::applied : Verdict::redundant};
}

Outcome apply_one(View& state, const ReleaseStream& command) {
  const StreamRow* row = state.find(command.stream);
  if (row == nullptr) return {.verdict = Verdict::not_found};
  if (row->owner != command.life || row->epoch != command.epoch) {
    return {.verdict = Verdict::changed_since};
  }
  if (!row->open) return {.verdict = Verdict::redundant};

  set_open(state, command.stream, false);
  return {};
}

Outcome apply_one(View& state, const ReleaseStreams& command) {
  if (!may_release(state, command.life, command.of)) return {.verdict = Verdict::changed_since};
  std::vector<core::StreamId> closing;
  for (const StreamRelease& release : command.streams) {
    const StreamRow* row = state.find(release.stream);
    if (row == nullptr || row->epoch != release.epoch ||
        !is_owned(*row, command.life, command.of)) {
      continue;
    }
    if (!row->open && !row->transfer) continue;
    if (row->end != release.end || row->ended.has_value() != release.ended) {
      return {.verdict = Verdict::changed_since};
    }
    closing.push_back(release.stream);
  }
  for (const core::StreamId id : closing) {
    // Named twice, it is somebody else's by now.
    if (is_owned(*state.find(id), command.life, command.of)) close_stream(state, id);
  }
  return {.verdict = closing.empty() ? Verdict::redundant : Verdict::applied,
          .value = closing.size()};
}

Outcome apply_one(View& state, const PlaceStreams& command) {
  if (!state.nodes.is_fenced(command.of)) return {.verdict = Verdict::changed_since};
  if (!least_loaded(state)) return {.verdict = Verdict::not_found};
  const bool left = state.nodes.find(command.of.node)->left;
  std::uint64_t placed = 0;
  for (const core::StreamId id : command.streams) {
    const StreamRow* row = state.find(id);
    if (row == nullptr || row->open || row->owner.node != command.of.node) continue;
    std::optional<core::Life> target;
    if (row->transfer) target = live_life(state, *row->transfer);
    give_open(state, id, target ? *target : *least_loaded(state));
    if (!left) assume_use(state, id, command);
    placed += 1;
  }
  return {.verdict = placed == 0 ? Verdict::redundant : Verdict::applied, .value = placed};
}

Outcome apply_one(View& state, const TransferStream& command) {
  const StreamRow* row = state.find(command.stream);
  if (row == nullptr || row->deleted) return {.verdict = Verdict::not_found};
  if (!state.nodes.is_live(row->owner)) return {.verdict = Verdict::changed_since};
  const std::optional<core::Life> target = live_life(state, command.to);
  if (!target) return {.verdict = Verdict::not_live};
  const bool stays = *target == row->owner;
  const std::optional<core::NodeId> wanted = stays ? std::nullopt : std::optional(command.to);
  if (wanted == std::optional<core::NodeId>(row->transfer)) return {.verdict = Verdict::redundant};

  set_transfer(state, command.stream, wanted);
  return {};
}

/// Which streams had records in that log nobody can say. A later life of the node may have adopted
/// them without having stored them away, so every open stream of the node is marked.
Outcome apply_one(View& state, const cluster::AbandonWal& command) {
  const Outcome outcome = cluster::apply(state.nodes, command, state.applied);
  if (!outcome.holds()) return outcome;
  std::vector<core::StreamId> marked;
  for (const auto& [id, row] : state.streams) {
    if (row.open && row.owner.node == command.ended.node) marked.push_back(id);
  }
  for (const core::StreamId id : marked) {
    mark_loss(state, id, Loss{command.ended, state.find(id)->end, command.at_ms});
  }
  return {.verdict = Verdict::applied, .value = marked.size()};
}

}  // namespace stream
