#include "containers/model/volumes/volume_groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <vector>

#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"

namespace container {
namespace {

struct RankedPin : GroupPin {
  bool can_move = false;  // `volume move` accepts it before the change.
  bool is_placed = false;
  bool has_driver = false;
  bool blocks_others = false;  // Its node has its own copy of another of the volumes.
};

/// Whether the scheduler would keep to an image volume's pin, and the volume has data.
bool is_lasting_pin(const State& state, const InstanceKey& member, const DataPin& pin) {
  const NodeRow& node = state.nodes.at(pin.node);
  return has_image_data(state, pin) && node.is_reachable &&
         node.availability != Availability::drained &&
         allows_node(state, *find_spec(state, member), node.name);
}

/// The running transfers that change the node of one of the instance's volumes.
std::vector<VolumeTransfer> relocations_of(const State& state, const InstanceKey& instance) {
  std::vector<VolumeTransfer> transfers;
  for (const auto& [id, job] : state.volume_jobs) {
    for (const VolumeTransfer& one : job.transfers) {
      if (!job.is_running() || one.to_node == one.volume.node) continue;
      if (std::ranges::count(current_users(state, one.volume), instance) > 0)
        transfers.push_back(one);
    }
  }
  return transfers;
}

/// The instance's pins once the running moves have ended.
std::vector<DataPin> pins_after_moves(const State& state, const InstanceKey& instance) {
  std::vector<DataPin> pins = data_pins(state, instance);
  for (const VolumeTransfer& one : relocations_of(state, instance)) {
    std::erase_if(pins, [&one](const DataPin& pin) { return pin.volume == one.volume; });
    if (one.to_node.empty()) continue;
    pins.push_back({.volume = {}, .node = member_named(state, one.to_node)});
  }
  return pins;
}

/// The pins of the instance and of those beside it. The first one's node is the best for all.
std::vector<RankedPin> pins_of_group(const State& before, const State& state,
                                     const InstanceKey& instance) {
  const StackRow& stack = state.stacks.at(instance.stack);
  std::vector<RankedPin> pins;
  for (const InstanceKey& member : beside(state, instance)) {
    const bool is_held = is_stopped(stack, member.service);
    if (is_held && &state == &before) continue;
    const auto row = before.instances.find(member);
    const bool is_placed = row != before.instances.end() && row->second.node != core::NodeId{};
    for (const DataPin& pin : pins_after_moves(state, member)) {
      if (!state.nodes.contains(pin.node)) continue;
      if (pin.may_fail_over && (is_held || !is_lasting_pin(state, member, pin))) continue;
      const auto volume = before.volumes.rows.find(pin.volume);
      const bool can_move =
          volume != before.volumes.rows.end() && (volume->second.phase == VolumePhase::present ||
                                                  volume->second.phase == VolumePhase::staged);
      pins.push_back({{member, pin}, can_move, is_placed, is_driver_volume(state, pin.volume)});
    }
  }
  for (RankedPin& one : pins) {
    one.blocks_others = std::ranges::any_of(pins, [&](const RankedPin& other) {
      return other.pin.node != one.pin.node &&
             state.volumes.rows.contains(
                 {other.pin.volume.name, state.nodes.at(one.pin.node).name});
    });
    // A restored row is missing until a deploy has found its data, but a move finds it too.
    const auto row = before.volumes.rows.find(one.pin.volume);
    if (one.blocks_others && row != before.volumes.rows.end() &&
        row->second.phase == VolumePhase::missing) {
      one.can_move = true;
    }
  }
  std::ranges::stable_sort(pins, {}, [](const RankedPin& one) {
    return std::tuple(one.can_move && !one.has_driver, one.blocks_others, one.pin.may_fail_over,
                      !one.is_placed);
  });
  return pins;
}

/// The wanted instances that may have volumes.
std::set<InstanceKey> instances_with_data(const State& state, const std::string& stack) {
  std::set<InstanceKey> instances;
  for (const auto& [name, service] : state.stacks.at(stack).spec.services) {
    instances.insert({stack, name, 1});
  }
  for (const auto& [key, row] : state.volumes.rows) {
    instances.insert(row.users.begin(), row.users.end());
  }
  std::erase_if(instances, [&](const InstanceKey& one) {
    const ServiceSpec* service = one.stack == stack ? find_spec(state, one) : nullptr;
    return service == nullptr || service->is_global || one.slot > service->replicas;
  });
  return instances;
}

Texts separated_volumes(const State& before, const State& state, const std::string& stack) {
  Texts texts;
  for (const InstanceKey& instance : instances_with_data(state, stack)) {
    if (data_pins(state, instance).empty()) continue;
    const std::vector<RankedPin> pins = pins_of_group(before, state, instance);
    for (const RankedPin& one : pins) {
      const RankedPin& anchor = pins.front();
      if (one.member != instance || one.pin.node == anchor.pin.node) continue;
      if (one.has_driver) {
        texts[one.pin.volume.name] = fmt::format(
            "has a driver and must stay on node {}, but {} must run on node {}, where {} has data. "
            "Name another volume, or mount it in another service",
            one.pin.volume.node, text_of(instance), state.nodes.at(anchor.pin.node).name,
            text_of(anchor.member));
        continue;
      }
      // Such a volume can move only after the change, and its instance waits until then.
      if (!one.can_move && !one.pin.may_fail_over) continue;
      const VolumeKey& key = one.pin.volume;
      texts[key.name] = fmt::format(
          "is on node {0}, but {1} must run on node {2}, where {3} has data. Run `{4}` first",
          key.node, text_of(instance), state.nodes.at(anchor.pin.node).name, text_of(anchor.member),
          volume_move_text(key, state.nodes.at(anchor.pin.node).name));
    }
  }
  return texts;
}

}  // namespace

std::string volume_move_text(const VolumeKey& copy, const std::string& node) {
  return fmt::format("clouduler volume move {} --to {} --node {}", copy.name, node, copy.node);
}

Texts find_separated_volumes(const State& before, const State& after, const std::string& stack) {
  if (after.volumes.rows.empty()) return {};
  Texts texts = separated_volumes(before, after, stack);
  if (texts.empty() || !before.stacks.contains(stack)) return texts;
  for (const auto& [name, text] : separated_volumes(before, before, stack)) texts.erase(name);
  return texts;
}

std::vector<GroupPin> pins_against(const State& state, const VolumeTransfer& transfer) {
  std::vector<GroupPin> against;
  if (transfer.to_node.empty() || transfer.is_new) return against;
  for (const InstanceKey& user : current_users(state, transfer.volume)) {
    if (find_spec(state, user)->runs_once) continue;
    for (const InstanceKey& member : beside(state, user)) {
      std::vector<DataPin> pins = data_pins(state, member);
      for (const VolumeTransfer& one : relocations_of(state, member)) {
        if (!one.to_node.empty()) pins.push_back({one.volume, member_named(state, one.to_node)});
      }
      for (DataPin& pin : pins) {
        if (pin.node == member_named(state, transfer.to_node) || pin.volume == transfer.volume)
          continue;
        against.push_back({member, std::move(pin)});
      }
    }
  }
  return against;
}

}  // namespace container
