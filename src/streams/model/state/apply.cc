#include "streams/model/state/apply.h"

#include <variant>

#include "base/cluster/apply.h"
#include "streams/model/leadership/leaders.h"
#include "streams/model/state/apply_areas.h"

namespace stream {
namespace {

cmdlog::Outcome dispatch(View& state, const cluster::RegisterNode& command) {
  return apply_one(state, command);
}
cmdlog::Outcome dispatch(View& state, const cluster::Heartbeat& command) {
  return cluster::apply(state.nodes, command);
}
cmdlog::Outcome dispatch(View& state, const cluster::FenceNode& command) {
  return cluster::apply(state.nodes, command);
}
cmdlog::Outcome dispatch(View& state, const cluster::FenceSelf& command) {
  return cluster::apply(state.nodes, command);
}
cmdlog::Outcome dispatch(View& state, const cluster::SetSlots& command) {
  return cluster::apply(state.nodes, command);
}
cmdlog::Outcome dispatch(View& state, const cluster::FoundCluster& command) {
  return cluster::apply(state.nodes, command);
}
cmdlog::Outcome dispatch(View& state, const cluster::SetFormatLevel& command) {
  return apply_one(state, command);
}
cmdlog::Outcome dispatch(View& state, const cluster::OpenWal& command) {
  return cluster::apply(state.nodes, command);
}
cmdlog::Outcome dispatch(View& state, const cluster::RecoverLife& command) {
  const cmdlog::Outcome outcome = cluster::apply(state.nodes, command);
  // Earlier erasure rounds have spared a fenced node's WAL, and deleting it can still fail.
  const bool is_takeover =
      outcome.verdict == cmdlog::Verdict::applied && command.of != core::Life{};
  if (is_takeover && state.erasure.round > 0) note_removal(state);
  return outcome;
}
cmdlog::Outcome dispatch(View& state, const cluster::AbandonWal& command) {
  return apply_one(state, command);
}
cmdlog::Outcome dispatch(View& state, const AdoptLife& command) {
  if (!state.nodes.is_live(command.to)) return {.verdict = cmdlog::Verdict::not_live};
  return apply_one(state, command);
}

/// Everything else is said by a life, and the word of a life that is over counts for nothing.
template <class One>
cmdlog::Outcome dispatch(View& state, const One& command) {
  if (!state.nodes.is_live(command.life)) return {.verdict = cmdlog::Verdict::not_live};
  return apply_one(state, command);
}

bool affects_stand_ins(const Command& command) {
  return std::holds_alternative<cluster::RegisterNode>(command) ||
         std::holds_alternative<cluster::FenceNode>(command) ||
         std::holds_alternative<cluster::FenceSelf>(command) ||
         std::holds_alternative<cluster::SetFormatLevel>(command);
}

}  // namespace

cmdlog::Outcome apply(View& state, const Command& command) {
  const bool founds = std::holds_alternative<cluster::FoundCluster>(command);
  if (!founds && !state.nodes.cluster.identity.is_known()) {
    return {.verdict = cmdlog::Verdict::invalid};
  }
  const cmdlog::Outcome outcome =
      std::visit([&state](const auto& one) { return dispatch(state, one); }, command);
  if (outcome.verdict == cmdlog::Verdict::applied && affects_stand_ins(command)) {
    update_stand_ins(state);
  }
  return outcome;
}

}  // namespace stream
