#include "streams/model/leadership/opening.h"

#include "streams/model/leadership/leaders.h"
#include "streams/model/state/apply_areas.h"
#include "streams/model/state/ownership.h"
#include "streams/model/state/retention.h"

namespace stream {

bool has_epoch_begun(const StreamRow& row) {
  return !row.epochs.empty() && row.epochs.back().epoch == row.epoch;
}

bool awaits_opening(const StreamRow& row) {
  if (row.deleted || row.ended || row.epoch >= kLastStreamEpoch) return false;
  return !row.open || row.opened_by != row.owner;
}

core::Epoch first_unused_epoch(const StreamRow& row) {
  return row.epoch == core::Epoch{} || has_epoch_begun(row) ? next(row.epoch) : row.epoch;
}

void open_stream(View& state, const StreamOpening& opening) {
  set_open(state, opening.stream, true);
  StreamRow& row = state.streams.mutate(opening.stream);
  row.opened_by = row.owner;
  row.epoch = opening.epoch;
  begin_epoch(row, opening.start);
}

cmdlog::Outcome apply_one(View& state, const OpenStreams& command) {
  using cmdlog::Verdict;
  if (!opens_ahead(state) || state.nodes.find(command.life) == nullptr) {
    return {.verdict = Verdict::invalid};
  }
  std::uint64_t opened = 0;
  for (const StreamOpening& one : command.streams) {
    const StreamRow* row = state.find(one.stream);
    if (row == nullptr || row->owner != command.life || !awaits_opening(*row)) continue;
    const bool is_unused = first_unused_epoch(*row) <= one.epoch && one.epoch <= next(row->epoch);
    if (!is_unused || one.start < row->end) continue;
    open_stream(state, one);
    opened += 1;
  }
  return {.verdict = opened == 0 ? Verdict::redundant : Verdict::applied, .value = opened};
}

}  // namespace stream
