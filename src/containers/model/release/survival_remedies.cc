#include "containers/model/release/survival_remedies.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/spec/way_out.h"

namespace container {
namespace {

constexpr const char* kAddNode = "`clouduler node add`";

/// The default drive if it is replicated, and otherwise any such drive; empty: there is none.
std::string best_drive(const State& state) {
  if (state.drive_ids.contains(state.default_drive)) return state.default_drive;
  return state.drive_ids.empty() ? "" : state.drive_ids.begin()->first;
}

/// The first step of the remedy if the volume cannot move to a drive yet. Otherwise empty.
std::string obstacle_to_drive(const State& state, const VolumeKey& volume) {
  std::set<std::string> writers;
  std::string stack;
  for (const InstanceKey& user : current_users(state, volume)) {
    const ServiceSpec& service = *find_spec(state, user);
    const auto is_written = [&volume](const VolumeUse& use) {
      return use.name == volume.name && use.is_written;
    };
    const std::vector<VolumeUse> uses = volumes_of(state, user);
    const auto use = std::ranges::find_if(uses, is_written);
    if (use == uses.end() || service.may_share_writers) continue;
    if (const std::string way = way_out(service); !way.empty()) {
      return fmt::format("change service {}, which {}, and ", user.service, way);
    }
    if (service.replicas > 1 && !use->is_of_instance()) {
      return fmt::format("give service {} one replica, and ", user.service);
    }
    writers.insert(text_of(user));
    stack = user.stack;
  }
  const bool needs_group =
      writers.size() > 1 && !state.stacks.at(stack).spec.has_failover_defaults();
  return needs_group ? "deploy with --failover-defaults, and " : "";
}

std::string volume_remedy(const State& state, const VolumeKey& volume) {
  const VolumeRow& row = state.volumes.rows.at(volume);
  if (row.has_driver) return "configure that storage as a drive";
  const std::string drive = best_drive(state);
  const bool has_copies = std::ranges::distance(copies_of(state.volumes, volume.name)) > 1;
  return fmt::format(
      "{}{}run {}`clouduler volume move {} --to drive:{}{}`",
      row.kind == VolumeKind::bind && !row.seed.is_modified ? "add :ro if it is only read, or "
                                                            : "",
      obstacle_to_drive(state, volume), drive.empty() ? "`clouduler storage init` and " : "",
      volume.name, drive.empty() ? kCephDrive : drive, has_copies ? " --node " + volume.node : "");
}

}  // namespace

const NodeRow* find_unreachable(const State& state, const std::string& except) {
  for (const auto& [id, node] : state.nodes) {
    if (!node.is_reachable && node.epoch != core::Epoch{} && node.name != except) return &node;
  }
  return nullptr;
}

std::string quorum_remedy(const State& state) {
  for (const auto& [id, node] : state.nodes) {
    if (node.role == NodeRole::voter && !node.is_reachable) {
      return fmt::format("bring node {} back", node.name);
    }
  }
  for (const auto& [id, node] : state.nodes) {
    if (node.role == NodeRole::learner) {
      return fmt::format("run `clouduler node promote {}`, until there are three voters",
                         node.name);
    }
  }
  return fmt::format("add nodes with {}, until there are three", kAddNode);
}

Loss data_loss(const State& state, const InstanceKey& instance, const DataPin& pin) {
  Loss loss{.node = state.nodes.at(pin.node).name, .cause = Loss::Cause::data};
  if (pin.volume.name.empty()) {
    const auto& mounts = find_spec(state, instance)->mounts;
    const auto mount = std::ranges::find_if(
        mounts, [](const Mount& one) { return one.kind == MountKind::bind && is_local(one); });
    const std::string path = mount == mounts.end() ? "its data" : mount->source;
    loss.reason = path + " is on that node";
    loss.remedy = fmt::format(
        "mount a named volume on a replicated drive in place of {}, and fill it with `clouduler "
        "volume import`",
        path);
    return loss;
  }
  const VolumeRow& row = state.volumes.rows.at(pin.volume);
  const std::string& shown = row.seed.source.empty() ? row.target : row.seed.source;
  loss.reason = fmt::format("volume {}{} is on that node", pin.volume.name,
                            shown.empty() ? "" : " (" + shown + ")");
  loss.remedy = volume_remedy(state, pin.volume);
  return loss;
}

Loss image_loss(const State& after, const InstanceKey& instance, const std::string& node) {
  return {.node = node,
          .cause = Loss::Cause::image,
          .reason = fmt::format("no other suitable node has image {} or can pull it",
                                find_spec(after, instance)->image),
          .remedy = fmt::format("run `clouduler stack deploy {} --send-images`", instance.stack)};
}

Loss placement_loss(const State& after, const InstanceKey& instance, const std::string& node,
                    const std::string& explanation) {
  const StackSpec& stack = after.stacks.at(instance.stack).spec;
  bool is_constrained = false;
  bool has_reservations = false;
  for (const InstanceKey& member : beside(after, instance)) {
    const ServiceSpec& service = stack.services.at(member.service);
    is_constrained = is_constrained || !service.constraints.empty();
    has_reservations = has_reservations || service.reservations != Resources{};
  }
  const NodeRow* down = find_unreachable(after, node);
  return {.node = node,
          .reason = explanation,
          .remedy = fmt::format("{}{}{}add a suitable node with {}",
                                down != nullptr ? "bring node " + down->name + " back, or " : "",
                                is_constrained ? "change the constraints, or " : "",
                                has_reservations ? "lower the reservations, or " : "", kAddNode)};
}

Loss port_loss(const TakenPort& taken, const InstanceKey& instance) {
  return {.node = "",
          .reason = fmt::format("{} and {} must run on one node, and both publish port {}",
                                taken.holder->service, instance.service, taken.port.host_port),
          .remedy = "publish different ports"};
}

}  // namespace container
