#include <algorithm>
#include <optional>
#include <utility>

#include "streams/model/state/apply_areas.h"
#include "streams/model/state/participation.h"

namespace stream {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

/// A transaction that is not over.
bool is_busy(const TransactionRow& row) {
  return row.state == TransactionState::ongoing || row.is_ending();
}

/// The producer as the proposer saw it; or why not.
Verdict check_producer(const TransactionRow* row, std::uint32_t epoch) {
  if (row == nullptr) return Verdict::not_found;
  return row->epoch == epoch ? Verdict::applied : Verdict::changed_since;
}

}  // namespace

Outcome apply_one(View& state, const BeginProducer& command) {
  if (command.name.empty() || command.name.size() > kMaxNameBytes) {
    return {.verdict = Verdict::invalid};
  }
  const std::uint64_t* known = state.producers.find(command.name);
  if ((known == nullptr ? 0 : *known) != command.producer) {
    return {.verdict = Verdict::changed_since};
  }
  TransactionRow row;
  std::uint64_t id = command.producer;
  if (known != nullptr) {
    row = *state.transactions.find(id);
    if (row.epoch != command.epoch || is_busy(row)) return {.verdict = Verdict::changed_since};
  }
  // An id has only so many epochs; then the producer goes on under another one.
  const bool is_new = known == nullptr || row.epoch >= kLastProducerEpoch;
  if (is_new) {
    if (known != nullptr) state.transactions.erase(id);
    id = state.next_producer++;
    row = TransactionRow{.name = command.name};
    state.producers.put(command.name, id);
  } else {
    row.epoch += 1;
    row.state = TransactionState::none;
  }
  row.before = command.goes_on && !is_new ? std::optional(command.epoch) : std::nullopt;
  row.timeout_ms = command.timeout_ms;
  row.used_ms = command.at_ms;
  state.transactions.put(id, std::move(row));
  return {.verdict = Verdict::applied, .value = id};
}

Outcome apply_one(View& state, const JoinTransaction& command) {
  const TransactionRow* row = state.transactions.find(command.producer);
  const Verdict verdict = check_producer(row, command.epoch);
  if (verdict != Verdict::applied) return {.verdict = verdict};
  if (row->is_ending()) return {.verdict = Verdict::changed_since};
  std::vector<core::StreamId> added;
  for (const core::StreamId id : command.streams) {
    const StreamRow* stream = state.find(id);
    if (stream == nullptr || stream->deleted) return {.verdict = Verdict::not_found};
    if (!state.participations.contains(Participation{id, command.producer})) added.push_back(id);
  }
  std::sort(added.begin(), added.end());
  added.erase(std::unique(added.begin(), added.end()), added.end());
  if (row->streams.size() + added.size() > kMaxParticipations) return {.verdict = Verdict::invalid};
  const bool begins = row->state != TransactionState::ongoing;
  if (!begins && added.empty()) return {.verdict = Verdict::redundant};

  TransactionRow& changed = state.transactions.mutate(command.producer);
  changed.used_ms = command.at_ms;
  if (begins) {
    changed.state = TransactionState::ongoing;
    changed.number += 1;
    changed.began_ms = command.at_ms;
  }
  for (const core::StreamId id : added) join_transaction(state, command.producer, id);
  return {};
}

Outcome apply_one(View& state, const EndTransaction& command) {
  const TransactionRow* row = state.transactions.find(command.producer);
  const Verdict verdict = check_producer(row, command.epoch);
  if (verdict != Verdict::applied) return {.verdict = verdict};
  if (row->number != command.number) return {.verdict = Verdict::changed_since};
  if (row->state != TransactionState::ongoing) {
    const bool committed =
        row->state == TransactionState::committing || row->state == TransactionState::committed;
    const bool is_repeat = row->state != TransactionState::none && committed == command.commits;
    return {.verdict = is_repeat ? Verdict::redundant : Verdict::changed_since};
  }

  TransactionRow& changed = state.transactions.mutate(command.producer);
  changed.used_ms = command.at_ms;
  if (command.fences) {
    changed.epoch += 1;
    changed.before.reset();
  }
  decide_transaction(state, command.producer, command.commits);
  return {};
}

Outcome apply_one(View& state, const MarkStreams& command) {
  bool changes = false;
  for (const MarkedStream& one : command.marked) {
    const TransactionRow* row = state.transactions.find(one.producer);
    if (row == nullptr || row->number != one.number || !row->is_ending()) continue;
    changes = leave_transaction(state, one.producer, one.stream) || changes;
  }
  return {.verdict = changes ? Verdict::applied : Verdict::redundant};
}

Outcome apply_one(View& state, const ForgetProducers& command) {
  bool changes = false;
  for (const std::uint64_t id : command.producers) {
    const TransactionRow* row = state.transactions.find(id);
    if (row == nullptr || is_busy(*row) || row->used_ms > command.used_ms) continue;
    state.producers.erase(row->name);
    state.transactions.erase(id);
    changes = true;
  }
  return {.verdict = changes ? Verdict::applied : Verdict::redundant};
}

}  // namespace stream
