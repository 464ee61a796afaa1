#include "streams/model/plan/adoption_plan.h"

#include <utility>

#include "streams/model/features.h"

namespace stream {
namespace {

void add_pieces(const View& view, const AdoptLife& whole, std::vector<Command>& plan) {
  AdoptLife piece = whole;
  for (const auto& [id, row] : view.streams) {
    if (row.owner == whole.from) piece.streams.push_back(id);
    if (piece.streams.size() == kAdoptedAtOnce) plan.emplace_back(std::exchange(piece, whole));
  }
  if (!piece.streams.empty()) plan.emplace_back(std::move(piece));
}

}  // namespace

std::vector<Command> plan_adoption(const View& view, core::Life self, bool is_log_shared) {
  const bool has_pieces = is_log_shared && view.nodes.cluster.supports(feature::kBatchedAdoption);
  std::vector<Command> plan;
  for (const auto& [life, owned] : view.owned) {
    if (life.node != self.node || life == self) continue;
    const AdoptLife whole{.from = life, .to = self};
    if (has_pieces) add_pieces(view, whole, plan);
    // Behind pieces it is for what this view does not know, and costs nothing if there is none.
    plan.emplace_back(whole);
  }
  return plan;
}

}  // namespace stream
