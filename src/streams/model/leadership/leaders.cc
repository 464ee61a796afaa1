#include "streams/model/leadership/leaders.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace stream {
namespace {

bool is_live_broker(const cluster::NodeRow* row) {
  return row != nullptr && !row->fenced && !row->kafka.empty();
}

StandIn stand_in_of(const View& view, core::Life owner) {
  const auto found = std::ranges::find(view.stand_ins, owner, &StandIn::of);
  return found == view.stand_ins.end() ? StandIn{owner, owner.node} : *found;
}

core::Epoch add_epochs(core::Epoch epoch, std::uint64_t count) {
  return std::max(epoch, std::min(core::Epoch{raw(epoch) + count}, kLastStreamEpoch));
}

}  // namespace

std::optional<core::NodeId> first_broker(const View& view) {
  for (const auto& [id, row] : view.nodes.rows) {
    if (is_live_broker(&row)) return id;
  }
  return std::nullopt;
}

StreamLeader leader_of(const View& view, const StreamRow& row) {
  const StandIn stand_in = stand_in_of(view, row.owner);
  // A stream at epoch 0 is about to be opened at epoch 1.
  return {stand_in.node, add_epochs(std::max(row.epoch, core::Epoch{1}), stand_in.epochs)};
}

core::Epoch epoch_after_move(const View& view, const StreamRow& row, core::NodeId to) {
  if (!opens_ahead(view)) return add_epochs(row.epoch, 1);
  const StreamLeader leader = leader_of(view, row);
  const bool is_announced = leader.node == to && leader.epoch > row.epoch;
  return add_epochs(leader.epoch, is_announced ? 0 : 1);
}

void update_stand_ins(View& state) {
  if (!opens_ahead(state)) return;
  const std::optional<core::NodeId> candidate = first_broker(state);
  std::vector<StandIn> updated;
  for (const auto& [life, owned] : state.owned) {
    if (state.nodes.is_live(life)) continue;
    StandIn stand_in = stand_in_of(state, life);
    if (candidate && !is_live_broker(state.nodes.find(stand_in.node))) {
      stand_in = {life, *candidate, stand_in.epochs + 1};
    }
    if (stand_in.epochs > 0) updated.push_back(stand_in);
  }
  state.stand_ins = std::move(updated);
}

}  // namespace stream
