#include "containers/model/schedule/explain.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>

#include "containers/model/apply/generation.h"
#include "containers/model/network/allocation.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/schedule/filters.h"
#include "containers/model/schedule/spread.h"
#include "containers/model/schedule/unit.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_groups.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// How many nodes fail which rule first.
class Failures {
 public:
  /// Whether the node suits.
  bool try_node(const Need& need, const Seat& seat, bool has_room) {
    for (const auto filters : {lasting_filters(), present_filters()}) {
      for (const Filter& filter : filters) {
        if (!filter.applies(need) || filter.fits(need, seat)) continue;
        add(filter.explain(need, seat));
        return false;
      }
    }
    if (!has_room) add("max_replicas_per_node is reached");
    return has_room;
  }

  std::string text() const {
    std::string text;
    for (const auto& [reason, nodes] : counts_) {
      text += fmt::format("{}{} ({} {})", text.empty() ? "" : "; ", reason, nodes,
                          nodes == 1 ? "node" : "nodes");
    }
    return text;
  }

  /// The first reason, without its count.
  std::string first() const { return counts_.empty() ? "" : counts_.front().first; }

 private:
  void add(std::string reason) {
    for (auto& [known, nodes] : counts_) {
      if (known == reason) {
        ++nodes;
        return;
      }
    }
    counts_.emplace_back(std::move(reason), 1);
  }

  std::vector<std::pair<std::string, std::uint32_t>> counts_;
};

std::string member_names(const Board& board, const std::vector<Member>& members,
                         const InstanceKey& except) {
  std::string names;
  for (const Member& member : members) {
    const InstanceKey& key = *board.slots()[member.slot].key;
    if (key != except) names += fmt::format("{}{}", names.empty() ? "" : ", ", text_of(key));
  }
  return names;
}

/// Whom an instance that suits `seat` waits for; empty: nobody.
std::string explain_writer(const State& state, const InstanceKey& instance, const Seat& seat) {
  const std::vector<Claim> claims = claims_of(state, instance, seat.row->facts.drives);
  if (const std::string* drive = find_contested_drive(state, claims)) {
    return fmt::format(
        "waiting for containers from before the forced quorum recovery to stop writing to drive {}",
        *drive);
  }
  const auto writer = find_blocker(state, instance, seat.id, claims);
  if (!writer) return "";
  const auto leaving = state.leaving.find(*writer);
  const std::string name = text_of(writer->instance);
  if (leaving == state.leaving.end()) return fmt::format("{} writes to the same path", name);
  const NodeRow* node = find_node(state, leaving->second.node);
  return fmt::format("waiting for confirmation that {} has stopped on node {}", name, node->name);
}

/// The remedy for a volume whose node is down or gone; otherwise empty.
std::string explain_absent_volume(const State& state, const InstanceKey& instance) {
  for (const DataPin& pin : pins_against(state, instance, core::NodeId{~0U})) {
    const auto node = state.nodes.find(pin.node);
    if (pin.volume.name.empty() || (node != state.nodes.end() && node->second.is_reachable))
      continue;
    return fmt::format(
        "; volume {0} {1} restore it with `clouduler volume import {0}`, or start the stack with "
        "--new-volume {0}{2}",
        pin.volume.name,
        node == state.nodes.end()
            ? std::string("is missing:")
            : fmt::format("is on node {0}: if that node is lost for good, run `clouduler node rm "
                          "{0}`, and then",
                          pin.volume.node),
        other_copy_choice(state, pin.volume));
  }
  return "";
}

/// The remedy if the instances that must run together have data on several nodes; otherwise empty.
std::string explain_scattered_volumes(const State& state, const InstanceKey& instance) {
  std::vector<VolumeKey> volumes;
  for (const InstanceKey& member : beside(state, instance)) {
    for (const DataPin& pin : pins_against(state, member, core::NodeId{})) {
      if (!pin.volume.name.empty()) volumes.push_back(pin.volume);
    }
  }
  const auto apart = std::ranges::adjacent_find(volumes, std::not_equal_to(), &VolumeKey::node);
  if (apart == volumes.end()) return "";
  // A volume cannot move to a node that has its own copy of it.
  if (state.volumes.rows.contains({apart[1].name, apart[0].node})) std::swap(apart[0], apart[1]);
  return fmt::format("; volume {} is on node {}, and volume {} on node {}: run `{}`", apart[0].name,
                     apart[0].node, apart[1].name, apart[1].node,
                     volume_move_text(apart[1], apart[0].node));
}

/// The remedy if an image volume keeps the unit's placed members away from the others' data.
std::string explain_data_apart(const Board& board, const Unit& unit) {
  const std::optional<DataApart> apart = find_data_apart(board, unit);
  if (!apart) return "";
  return fmt::format(
      "; to bring their data together, run `{}`",
      volume_move_text(apart->volume, board.state().nodes.at(apart->needed_on).name));
}

/// The remedy if a node would suit but for being paused or drained; otherwise empty.
std::string explain_inactive_node(const Board& board, const Need& need) {
  for (Seat seat : board.seats()) {
    if (seat.row->availability == Availability::active) continue;
    NodeRow active = *seat.row;
    active.availability = Availability::active;
    seat.row = &active;
    if (fits(lasting_filters(), need, seat) && fits(present_filters(), need, seat)) {
      return fmt::format("; node {0} fits after `clouduler node activate {0}`", active.name);
    }
  }
  return "";
}

Explanation explain_full_network(const State& state, const std::string& network) {
  for (const auto& [run, row] : state.leaving) {
    if (!row.addresses.contains(network) || !find_node(state, row.node)->is_reachable) continue;
    return {fmt::format("network {} has no free address until {} has stopped", network,
                        text_of(run.instance))};
  }
  return {.text = fmt::format("no node fits: network {} has no free address; remove instances or "
                              "unreachable nodes, or move the "
                              "service to a new network",
                              network),
          .is_unschedulable = true};
}

}  // namespace

Explanation explain(const Board& board, const InstanceKey& instance) {
  const State& state = board.state();
  const auto row = state.instances.find(instance);
  if (row == state.instances.end()) return {"the instance does not exist"};
  if (row->second.node != core::NodeId{}) return {""};
  if (is_completed(row->second)) return {"the instance has completed"};
  if (std::string hold = find_hold(state, instance); !hold.empty()) return {std::move(hold)};

  if (const std::string full = find_full_network(state, instance); !full.empty()) {
    return explain_full_network(state, full);
  }

  const std::size_t index = board.service_at(instance.stack, instance.service);
  const ServiceSlots& service = board.services()[index];
  const auto slot = std::lower_bound(
      board.slots().begin() + service.first, board.slots().begin() + service.end, instance,
      [](const Slot& at, const InstanceKey& wanted) { return *at.key < wanted; });
  const Unit unit = unit_of(board, {static_cast<std::uint32_t>(slot - board.slots().begin()),
                                    static_cast<std::uint32_t>(index)});

  Need need;
  for (const Member& member : unit.waiting) {
    add(need, board, *board.services()[member.service].spec, board.slots()[member.slot]);
  }
  for (const Member& member : unit.apart) {
    add(need, board, *board.services()[member.service].spec, board.slots()[member.slot]);
  }
  std::optional<Spread> spread;  // Counts all instances of the service: only if it matters.
  if (service.spec->most_per_node != 0) spread.emplace(board, service);
  Failures failures;
  for (std::uint32_t at = 0; at < board.seats().size(); ++at) {
    if (unit.seat != kNowhere && at != unit.seat) continue;
    const Seat& seat = board.seats()[at];
    // Other nodes are no candidates for a global instance, so their problems do not matter.
    if (service.spec->is_global && core::raw(seat.id) != instance.slot) continue;
    if (!failures.try_node(need, seat, !spread || spread->has_room(at))) continue;
    const std::string writer = explain_writer(state, instance, seat);
    return {writer.empty() ? "waiting for the leader to assign a node" : writer};
  }
  if (unit.seat != kNowhere) {
    return {.text = fmt::format("must run with {} on node {}, which is not eligible: {}{}",
                                member_names(board, unit.placed, instance),
                                board.seats()[unit.seat].row->name, failures.first(),
                                explain_data_apart(board, unit)),
            .is_unschedulable = true};
  }
  const std::string others = member_names(board, unit.waiting, instance);
  std::string remedy = explain_absent_volume(state, instance);
  if (remedy.empty()) remedy = explain_scattered_volumes(state, instance);
  if (remedy.empty()) remedy = explain_inactive_node(board, need);
  return {.text = fmt::format("no node fits{}{}: {}{}",
                              others.empty() ? "" : " this instance together with ", others,
                              failures.text(), remedy),
          .is_unschedulable = true};
}

}  // namespace container
