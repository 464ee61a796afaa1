#include "containers/model/schedule/unit.h"

#include <algorithm>

#include "containers/model/placement/constraints.h"
#include "containers/model/run/one_off_writers.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

void add(Unit& unit, const Board& board, Member member) {
  const Slot& slot = board.slots()[member.slot];
  if (is_completed(*slot.row)) return;
  if (slot.seat == kNowhere) {
    unit.waiting.push_back(member);
    return;
  }
  if (unit.seat == kNowhere) unit.seat = slot.seat;
  if (slot.seat != unit.seat) {
    unit.apart.push_back(member);
    return;
  }
  unit.placed.push_back(member);
  if (is_misplaced(board, slot)) unit.is_misplaced = true;
}

}  // namespace

bool is_misplaced(const Board& board, const Slot& slot) {
  const NodeRow& node = *board.seats()[slot.seat].row;
  // A paused node gets no new work, but its instances still fail over.
  const bool is_paused =
      node.availability == Availability::paused && node.is_reachable && node.facts.has_engine;
  if (!takes_work(node) && !is_paused) return false;
  const Seen& seen = slot.row->seen;
  const bool cannot_start = node.facts.is_disk_full && !has_running_container(seen) &&
                            !seen.is_stopped_by_user && !has_finished(*slot.row) &&
                            !find_spec(board.state(), *slot.key)->is_global;
  const auto has_data_there = [&](const InstanceKey& member) {
    return std::ranges::count(data_pins(board.state(), member), slot.row->node, &DataPin::node) > 0;
  };
  return (cannot_start && std::ranges::none_of(beside(board.state(), *slot.key), has_data_there)) ||
         !find_missing_drive(board.state(), *slot.key, node).empty();
}

Unit unit_of(const Board& board, Member member) {
  Unit unit;
  for (const InstanceKey& key : beside(board.state(), *board.slots()[member.slot].key)) {
    if (key == *board.slots()[member.slot].key) {
      add(unit, board, member);
      continue;
    }
    const auto found = static_cast<std::uint32_t>(board.service_at(key.stack, key.service));
    // Its slots are in the order of their numbers.
    const auto slot = static_cast<std::uint32_t>(board.services()[found].first + key.slot - 1);
    if (slot < board.services()[found].end) add(unit, board, {slot, found});
  }
  return unit;
}

std::optional<DataApart> find_data_apart(const Board& board, const Unit& unit) {
  if (unit.seat == kNowhere || unit.is_misplaced) return std::nullopt;
  const State& state = board.state();
  const core::NodeId here = board.seats()[unit.seat].id;
  core::NodeId needed_on{};
  for (const Member& member : unit.waiting) {
    for (const DataPin& pin : pins_against(state, *board.slots()[member.slot].key, here)) {
      needed_on = pin.node;
    }
  }
  if (!state.nodes.contains(needed_on)) return std::nullopt;
  for (const Member& member : unit.placed) {
    for (const DataPin& pin : data_pins(state, *board.slots()[member.slot].key)) {
      if (pin.node == here && has_image_data(state, pin)) return DataApart{pin.volume, needed_on};
    }
  }
  return std::nullopt;
}

}  // namespace container
