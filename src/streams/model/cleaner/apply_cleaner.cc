#include <algorithm>

#include "base/core/check.h"
#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/features.h"
#include "streams/model/state/apply_areas.h"

namespace stream {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

bool has_cleaner(const View& state) {
  return state.nodes.cluster.supports(feature::kKeyCompaction);
}

CleanerRow& mutate_cleaner(View& state, core::StreamId id) {
  StreamRow& row = state.streams.mutate(id);
  if (!row.cleaner) row.cleaner = CleanerRow{};
  return *row.cleaner;
}

bool may_clean(const View& state, const CleanExtents& command) {
  const core::StreamId id = command.rewrite.stream;
  if (compaction_of(state, id) != Compaction::on) return false;
  return cleaner_row(*state.find(id)).revision == command.revision &&
         fork_floor(state, id) <= command.floor;
}

}  // namespace

Outcome apply_one(View& state, const EnableCompaction& command) {
  if (!has_cleaner(state)) return {.verdict = Verdict::invalid};
  if (command.topic == core::StreamId{}) {
    if (state.cleaner.is_enabled_for_all) return {.verdict = Verdict::redundant};
    state.cleaner.is_enabled_for_all = true;
    return {};
  }
  const StreamRow* row = state.find(command.topic);
  if (row == nullptr || row->deleted) return {.verdict = Verdict::not_found};
  if (cleaner_row(*row).is_enabled) return {.verdict = Verdict::redundant};
  mutate_cleaner(state, command.topic).is_enabled = true;
  return {};
}

Outcome apply_one(View& state, const RequestCompaction& command) {
  if (!has_cleaner(state)) return {.verdict = Verdict::invalid};
  const core::Index request = next(state.applied);
  Outcome outcome{.verdict = Verdict::redundant};
  for (const core::StreamId id : command.streams) {
    if (compaction_of(state, id) != Compaction::on) continue;
    mutate_cleaner(state, id).request = request;
    outcome = {.verdict = Verdict::applied, .value = core::raw(request)};
  }
  return outcome;
}

Outcome apply_one(View& state, const CleanExtents& command) {
  if (!has_cleaner(state) || command.end > command.rewrite.to.end) {
    return {.verdict = Verdict::invalid};
  }
  // A repeated command finds its object committed, and is redundant as a repeated merge is.
  const ObjectRow* object = state.objects.find(command.object);
  const bool is_new = object != nullptr && object->state == ObjectState::reserved;
  if (is_new && !may_clean(state, command)) return {.verdict = Verdict::changed_since};

  const CompactObjects merge{command.life, command.object, command.bytes, {command.rewrite}};
  const Outcome outcome = apply_one(state, merge);
  if (outcome.verdict != Verdict::applied) return outcome;
  CHECK(is_new);  // No extent is replaced without may_clean().
  CleanerRow& cleaner = mutate_cleaner(state, command.rewrite.stream);
  if (cleaner.revision == 0) state.cleaner.changed_streams += 1;
  cleaner.revision += 1;
  note_removal(state);
  cleaner.changed_end = std::max(cleaner.changed_end, command.end);
  return outcome;
}

Outcome apply_one(View& state, const FinishCleaning& command) {
  if (!has_cleaner(state)) return {.verdict = Verdict::invalid};
  const StreamRow* row = state.find(command.stream);
  if (row == nullptr || row->deleted) return {.verdict = Verdict::not_found};
  const CleanerProgress& progress = command.progress;
  if (progress.end > row->end || progress.passes.size() > kMaxCleanerPasses) {
    return {.verdict = Verdict::invalid};
  }
  CleanerRow wanted = cleaner_row(*row);
  if (wanted.revision != command.revision) return {.verdict = Verdict::changed_since};
  if (wanted.progress != command.seen && wanted.progress != progress) {
    return {.verdict = Verdict::changed_since};
  }
  wanted.progress = progress;
  if (wanted.request == command.request) wanted.request = core::Index{};
  if (wanted == cleaner_row(*row)) return {.verdict = Verdict::redundant};
  mutate_cleaner(state, command.stream) = wanted;
  return {};
}

}  // namespace stream
