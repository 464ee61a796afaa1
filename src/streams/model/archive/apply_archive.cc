#include <algorithm>

#include "base/cluster/apply.h"
#include "streams/model/features.h"
#include "streams/model/state/apply_areas.h"

namespace stream {

using cmdlog::Outcome;
using cmdlog::Verdict;

Outcome apply_one(View& state, const cluster::RegisterNode& command) {
  Outcome outcome = cluster::apply(state.nodes, command);
  if (outcome.verdict != Verdict::applied) return outcome;
  // A lost entry of an earlier generation may have registered a node that the state does not know.
  outcome.value = std::max(outcome.value, state.archive.generation * kEpochsPerGeneration + 1);
  state.nodes.rows.at(command.node).epoch = core::Epoch{outcome.value};

  const auto balance = state.balance.nodes.find(command.node);
  if (balance == state.balance.nodes.end()) return outcome;
  // A drain outlasts a restart. A removed node that returns is a new one.
  const bool is_draining = balance->second.mode == NodeMode::draining;
  balance->second = {.mode = is_draining ? NodeMode::draining : NodeMode::active};
  return outcome;
}

void start_features(View& state, std::uint32_t before) {
  const auto reaches = [&](std::uint32_t level) {
    return before < level && state.nodes.cluster.format_level >= level;
  };
  if (reaches(feature::kLogArchive.level))
    state.archive.begins = state.archive.upto = next(state.applied);
  if (reaches(feature::kKeyCompaction.level)) state.cleaner.first_new = state.next_stream;
  // Earlier releases did not record their removals.
  if (reaches(feature::kErasure.level) && state.next_stream > core::StreamId{1})
    note_removal(state);
}

Outcome apply_one(View& state, const cluster::SetFormatLevel& command) {
  const std::uint32_t before = state.nodes.cluster.format_level;
  const Outcome outcome = cluster::apply(state.nodes, command);
  start_features(state, before);
  return outcome;
}

Outcome apply_one(View& state, const NoteArchived& command) {
  if (!state.nodes.cluster.supports(feature::kLogArchive) ||
      std::max(command.upto, command.snapshot) > state.applied) {
    return {.verdict = Verdict::invalid};
  }
  ArchiveState& archive = state.archive;
  const ArchiveState before = archive;
  if (command.upto > archive.upto) {
    archive.upto = command.upto;
    archive.segments += 1;
  }
  if (command.snapshot > archive.snapshot) {
    archive.snapshot = command.snapshot;
    archive.segments = 0;
  }
  return {.verdict = archive == before ? Verdict::redundant : Verdict::applied};
}

}  // namespace stream
