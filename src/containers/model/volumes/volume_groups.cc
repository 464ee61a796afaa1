#include "containers/model/volumes/volume_groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

struct MemberPin {
  InstanceKey member;
  DataPin pin;
};

/// The pins of the instance and of those beside it, strongest first. It omits the pins that a
/// failover, a drain or a constraint overrules in any case, and those without data.
std::vector<MemberPin> pins_of_group(const State& state, const InstanceKey& instance) {
  const StackRow& stack = state.stacks.at(instance.stack);
  std::vector<MemberPin> pins;
  for (const InstanceKey& member : beside(stack.spec, instance)) {
    for (const DataPin& pin : data_pins(state, member)) {
      if (pin.may_fail_over && is_stopped(stack, member.service)) continue;
      const auto node = state.nodes.find(pin.node);
      if (node == state.nodes.end()) continue;
      const bool is_usable = node->second.is_reachable &&
                             node->second.availability != Availability::drained &&
                             allows_node(state, *find_spec(state, member), node->second.name);
      if (!pin.may_fail_over ||
          (is_usable && state.volumes.rows.at(pin.volume).phase != VolumePhase::expected)) {
        pins.push_back({member, pin});
      }
    }
  }
  std::ranges::stable_sort(pins, {}, [&state](const MemberPin& one) {
    const auto row = state.instances.find(one.member);
    const bool is_placed = row != state.instances.end() && row->second.node != core::NodeId{};
    return std::pair(one.pin.may_fail_over, !is_placed);
  });
  return pins;
}

Texts separated_volumes(const State& state, const std::string& stack) {
  Texts texts;
  for (const InstanceKey& instance : instances_with_volumes(state.volumes, stack)) {
    const ServiceSpec* service = find_spec(state, instance);
    if (service == nullptr || service->replicas == 0) continue;
    const std::vector<MemberPin> pins = pins_of_group(state, instance);
    for (const auto& [member, pin] : pins) {
      const MemberPin& anchor = pins.front();
      if (member != instance || !pin.may_fail_over || pin.node == anchor.pin.node) continue;
      if (state.volumes.rows.at(pin.volume).kind != VolumeKind::image) continue;
      texts[pin.volume.name] = fmt::format(
          "is on node {0}, but {1} would start without it on node {2}, where {3} has data. Run "
          "`clouduler volume move {4} --to {2}` first",
          pin.volume.node, text_of(instance), state.nodes.at(anchor.pin.node).name,
          text_of(anchor.member), pin.volume.name);
    }
  }
  return texts;
}

}  // namespace

Texts find_separated_volumes(const State& before, const State& after, const std::string& stack) {
  Texts texts = separated_volumes(after, stack);
  if (texts.empty()) return texts;
  for (const auto& [name, text] : separated_volumes(before, stack)) texts.erase(name);
  return texts;
}

}  // namespace container
