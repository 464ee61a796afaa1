#include "containers/model/apply/apply.h"

#include <variant>

#include "containers/model/apply/apply_areas.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

template <class One>
concept SaidByALife = requires(const One& command) {
  command.life;
};

template <class One>
concept SaidByTheLeader = requires(const One& command) {
  command.lead;
};

template <class One>
Outcome dispatch(State& state, const One& command) {
  if constexpr (SaidByALife<One>) {
    // The word of a life that is over counts for nothing.
    const auto node = state.nodes.find(command.life.node);
    const bool is_live = node != state.nodes.end() && node->second.epoch == command.life.epoch &&
                         command.life.epoch != core::Epoch{};
    if (!is_live) return {.verdict = Verdict::not_live};
  }
  if constexpr (SaidByTheLeader<One>) {
    const bool leads = command.lead == state.lead.index && command.lead != core::Index{};
    if (!leads) return {.verdict = Verdict::changed_since};
  }
  return apply_one(state, command);
}

}  // namespace

Outcome apply(State& state, const Command& command) {
  const bool founds = std::holds_alternative<FoundCluster>(command);
  if (!founds && !state.cluster.identity.is_known()) return {.verdict = Verdict::invalid};
  return std::visit([&state](const auto& one) { return dispatch(state, one); }, command);
}

}  // namespace container
