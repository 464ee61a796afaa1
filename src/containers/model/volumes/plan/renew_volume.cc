#include "containers/model/volumes/plan/renew_volume.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// The row makes the instance wait until the old data has left the volume's name.
void renew_instance_volume(VolumeDraft& volume, const VolumeKey& key, VolumeRow row) {
  if (!key.node.empty() && member_named(volume.state, key.node) == core::NodeId{}) return;
  row.phase = VolumePhase::expected;
  row.is_inferred = false;
  volume.changes.put[key] = std::move(row);
  std::erase(volume.changes.dropped, key);
}

/// The lost copy's node, or else one that has no copy and suits the instance.
std::optional<std::string> node_for_empty_copy(const VolumeDraft& volume, const VolumeKey& lost,
                                               const InstanceKey& user) {
  const State& state = volume.state;
  if (member_named(state, lost.node) != core::NodeId{}) return lost.node;
  const auto is_on_member = [&state](const DataPin& pin) { return state.nodes.contains(pin.node); };
  for (const auto& [id, node] : state.nodes) {
    const bool is_free = node.is_reachable && node.availability == Availability::active &&
                         !state.volumes.rows.contains({lost.name, node.name});
    const ServiceSpec& service = volume.whole.request.spec.services.at(user.service);
    if (is_free && allows_node(state, service, node.name) &&
        std::ranges::none_of(pins_against(state, user, id), is_on_member))
      return node.name;
  }
  return std::nullopt;
}

/// Without a row of its own, the first replica would start on the data of another one.
void reserve_empty_copy(VolumeDraft& volume, const VolumeKey& lost, const VolumeRow& row) {
  const auto first = std::ranges::find_if(row.users, [&volume](const InstanceKey& user) {
    return user.stack == volume.stack && user.slot == 1 &&
           volume.wanted.services.contains(user.service);
  });
  if (first == row.users.end()) return;
  const auto node = node_for_empty_copy(volume, lost, *first);
  if (!node) {
    return volume.refuse(
        fmt::format("cannot start empty, because every node that can run {0} has another copy. "
                    "Remove an unused one with `clouduler volume rm {1} --node NODE`, or pass "
                    "--adopt-volume {1}=NODE to use it",
                    text_of(*first), lost.name));
  }
  const VolumeKey key{lost.name, *node};
  volume.changes.put[key] = {.kind = row.kind,
                             .storage = row.storage,
                             .stack = row.stack,
                             .users = row.users,
                             .seed = {.source = row.seed.source}};
  std::erase(volume.changes.dropped, key);
  const std::string location = location_text(key, row.storage);
  volume.whole.plan.outcomes.push_back(
      {key.name, VolumeAction::created, location, "new on " + location});
}

/// Data that has no row is not ours to rename, so the new volume gets another Docker name.
void choose_free_storage(VolumeDraft& volume) {
  volume.storage = volume.wanted.declared.front();
  volume.pass_over_others();
  const auto is_in_the_way = [&volume](const FoundCopy& copy) {
    const bool is_retired = std::ranges::count(volume.changes.retired, copy.key) > 0 &&
                            volume.state.volumes.rows.at(copy.key).storage == copy.storage;
    // A plugin can list one volume on every node, and the user chooses what its options lead to.
    if (volume.wanted.with_driver != nullptr && copy.state.has_driver) return false;
    return copy.storage == volume.storage && copy.has_data() && !is_retired;
  };
  const std::string owner = volume_at(volume.state.volumes, address_of(volume.storage));
  const bool is_taken =
      owner != volume.wanted.name && !copies_of(volume.state.volumes, owner).empty();
  if (!is_taken && std::ranges::none_of(volume.found_copies(), is_in_the_way)) return;
  if (!volume.storage.drive.empty() || volume.wanted.with_driver != nullptr) {
    return volume.refuse(
        fmt::format("cannot start empty, because {} has other data; move that data "
                    "away, or name another location",
                    address_of(volume.storage)));
  }
  volume.storage.path =
      fmt::format("{}-new-{}", volume.storage.path, core::raw(volume.state.applied));
}

}  // namespace

void renew_volume(VolumeDraft& volume) {
  if (volume.wanted.is_external) {
    return volume.refuse(
        "is external, so a deploy cannot create it; remove `external` from the compose "
        "file, or name another volume");
  }
  const auto is_lost = [&volume](const auto& row) {
    return volume.whole.is_lost(row.first, row.second);
  };
  const bool has_lost = std::ranges::any_of(volume.rows, is_lost);
  bool keeps_some = false;
  for (const auto& entry : volume.rows) {
    const auto& [key, row] = entry;
    if (!volume.may_have_data(key, row)) {
      volume.changes.dropped.push_back(key);
    } else if (has_lost) {
      keeps_some = true;
      continue;
    } else if (volume.may_retire(key, row)) {
      volume.changes.retired.push_back(key);
    }
    if (volume.wanted.is_of_instance()) renew_instance_volume(volume, key, row);
  }
  if (volume.wanted.is_of_instance()) return;
  if (!keeps_some) return choose_free_storage(volume);
  for (const auto& [key, row] : volume.rows) {
    if (volume.whole.is_lost(key, row)) reserve_empty_copy(volume, key, row);
  }
}

}  // namespace container
