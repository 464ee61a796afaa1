#include "containers/service/api/move_check.h"

#include <fmt/format.h>

#include "containers/model/network/node_health.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/service/api/names.h"

namespace drivers {

using core::Errc;
using core::fail;

namespace {

std::string why_idle(const container::NodeRow& node) {
  if (!node.is_reachable) return "the node is unreachable";
  if (node.epoch == core::Epoch{}) return "the node's daemon has never started";
  if (!node.facts.has_engine) return "Docker on the node is not responding";
  if (node.facts.is_disk_full) return "the node's disk is full";
  return fmt::format("the node is {}", name_of(node.availability));
}

}  // namespace

core::Result<void> check_move(const container::State& state, const container::InstanceKey& instance,
                              core::NodeId to, bool leaves_volumes) {
  const container::NodeRow& node = state.nodes.at(to);
  const container::InstanceRow& row = state.instances.at(instance);
  const container::StackSpec& stack = state.stacks.at(instance.stack).spec;
  if (stack.services.at(instance.service).is_global) {
    return fail(
        Errc::invalid,
        fmt::format(
            "{} cannot be moved because its service is global and runs one instance on every node",
            text_of(instance)));
  }
  if (is_completed(row)) {
    return fail(Errc::conflict,
                fmt::format("{} has completed and does not run again", text_of(instance)));
  }
  if (!takes_work(node) || node.facts.is_disk_full) {
    return fail(Errc::conflict,
                fmt::format("cannot move an instance to node {}: {}", node.name, why_idle(node)));
  }
  const container::NetworkHealth health(state);
  for (const container::InstanceKey& key : beside(state, instance)) {
    const container::ServiceSpec& service = stack.services.at(key.service);
    if (const std::string drive = find_missing_drive(state, key, node); !drive.empty()) {
      return fail(Errc::conflict,
                  fmt::format("{} needs the drive '{}', which node {} does not have", text_of(key),
                              drive, node.name));
    }
    if (is_on_cluster_network(stack, service) && !health.problem(to).empty()) {
      return fail(Errc::conflict,
                  fmt::format("{} needs the cluster network, which is down on node {}: {}",
                              text_of(key), node.name, health.problem(to)));
    }
    if (const std::string hold = find_hold(state, key); !hold.empty()) {
      return fail(Errc::conflict, fmt::format("cannot move {}: {}", text_of(key), hold));
    }
    if (const auto run = find_one_off_member(state, key)) {
      return fail(Errc::conflict,
                  fmt::format("cannot move {}: a one-off run uses its volumes; wait until the run "
                              "ends, or stop it with `clouduler stack rm {}`",
                              text_of(key), run->stack));
    }
    if (const auto volume = find_driver_pin(state, key, to)) {
      return fail(Errc::conflict,
                  fmt::format("{} must stay on node {}, because its volume {} has a driver or "
                              "driver options and cannot be fenced; to let it move, configure "
                              "that storage as a drive",
                              text_of(key), volume->node, volume->name));
    }
    const auto pins = pins_against(state, key, to);
    if (pins.empty() || leaves_volumes) continue;
    const container::VolumeKey& volume = pins.front().volume;
    const std::string remedy =
        volume.name.empty()
            ? ""
            : fmt::format("run `clouduler volume move {} --to {}`, or ", volume.name, node.name);
    return fail(Errc::conflict,
                fmt::format("{} has data in volumes on node {}, and volumes do not move with an "
                            "instance; {}pass --leave-volumes to start with empty volumes",
                            text_of(key),
                            volume.name.empty() ? node_name(state, pins.front().node) : volume.node,
                            remedy));
  }
  return {};
}

}  // namespace drivers
