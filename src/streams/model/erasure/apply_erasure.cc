#include <algorithm>

#include "streams/model/erasure/erasure_plan.h"
#include "streams/model/features.h"
#include "streams/model/state/apply_areas.h"

namespace stream {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

bool has_erasure(const View& state) {
  return state.nodes.cluster.supports(feature::kErasure);
}

Verdict check_round(const View& state, std::uint64_t round) {
  if (!has_erasure(state)) return Verdict::invalid;
  const bool is_current = state.erasure.is_running() && state.erasure.round == round;
  return is_current ? Verdict::applied : Verdict::changed_since;
}

}  // namespace

void note_removal(View& state) {
  if (has_erasure(state)) state.erasure.has_removals = true;
}

Outcome apply_one(View& state, const ScheduleErasure& command) {
  if (!has_erasure(state) || command.at_ms <= 0) return {.verdict = Verdict::invalid};
  ErasureState& erasure = state.erasure;
  if (!erasure.has_removals || erasure.pending_since_ms != 0) {
    return {.verdict = Verdict::redundant};
  }
  erasure.pending_since_ms = command.at_ms;
  return {};
}

Outcome apply_one(View& state, const BeginErasure& command) {
  if (!has_erasure(state) || command.at_ms <= 0) return {.verdict = Verdict::invalid};
  const ErasureState before = state.erasure;
  state.erasure = {.round = before.round + 1,
                   .finished_round = before.finished_round,
                   .began_ms = command.at_ms,
                   .oldest_ms = oldest_removal(before).value_or(command.at_ms)};
  return {.verdict = Verdict::applied, .value = state.erasure.round};
}

Outcome apply_one(View& state, const ReportErasedWal& command) {
  const Verdict verdict = check_round(state, command.round);
  if (verdict != Verdict::applied) return {.verdict = verdict};
  std::vector<core::NodeId>& nodes = state.erasure.erased_wals;
  const auto at = std::ranges::lower_bound(nodes, command.life.node);
  if (at != nodes.end() && *at == command.life.node) return {.verdict = Verdict::redundant};
  nodes.insert(at, command.life.node);
  return {};
}

Outcome apply_one(View& state, const FinishErasure& command) {
  const Verdict verdict = check_round(state, command.round);
  if (verdict != Verdict::applied) return {.verdict = verdict};
  ErasureState& erasure = state.erasure;
  erasure.finished_round = erasure.round;
  erasure.began_ms = erasure.oldest_ms = 0;
  erasure.erased_wals.clear();
  return {};
}

}  // namespace stream
