#include "containers/model/schedule/unit.h"

#include "containers/model/placement/constraints.h"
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
  const NodeRow& node = *board.seats()[slot.seat].row;
  if (is_misplaced(node, *board.services()[member.service].spec)) unit.is_misplaced = true;
}

}  // namespace

bool is_misplaced(const NodeRow& node, const ServiceSpec& spec) {
  // A paused node gets no new work, but its instances still fail over.
  const bool is_paused =
      node.availability == Availability::paused && node.is_reachable && node.facts.has_engine;
  return (takes_work(node) || is_paused) && find_missing_drive(node, spec) != nullptr;
}

Unit unit_of(const Board& board, Member member) {
  Unit unit;
  const ServiceSlots& service = board.services()[member.service];
  const bool is_alone = service.spec->is_global || board.slots()[member.slot].key->slot != 1;
  if (is_alone) {
    add(unit, board, member);
    return unit;
  }
  for (const std::string& name : group_of(*service.of, *service.name)) {
    const std::size_t found = board.service_at(*service.stack, name);
    const ServiceSlots& other = board.services()[found];
    // Its first instance is its first slot.
    if (other.first != other.end) {
      add(unit, board, {other.first, static_cast<std::uint32_t>(found)});
    }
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
