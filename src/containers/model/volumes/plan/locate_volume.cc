#include "containers/model/volumes/plan/locate_volume.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/drives/mounts.h"
#include "containers/model/volumes/plan/adopt_volume.h"
#include "containers/model/volumes/plan/renew_volume.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// Returns whether a row has the data. A missing copy that is back in its place counts.
bool keep_recorded_data(VolumeDraft& volume) {
  bool has_data = false;
  for (const auto& [key, row] : volume.rows) {
    const auto found = volume.whole.reported(key, row.storage);
    const bool is_back = row.phase == VolumePhase::missing && found && found->exists &&
                         (!found->is_empty || volume.is_ours({key, row.storage, *found}));
    if (is_back)
      volume.changes.put.try_emplace(key, row).first->second.phase = VolumePhase::present;
    has_data = has_data || is_back || volume.may_have_data(key, row);
  }
  if (has_data && volume.adoption && !volume.adoption->empty()) {
    adopt_named_places(volume);
  } else if (has_data) {
    warn_of_unrecorded(volume);
  }
  return has_data;
}

/// An empty volume has no data to follow, but Docker must have an external one.
void keep_usable_empty_copy(const VolumeDraft& volume, FoundCopies& found, bool had_data) {
  const bool is_needed = volume.wanted.is_external && found.size() < volume.state.nodes.size();
  if (had_data ? !volume.adoption : !is_needed) found.clear();
  const bool is_global =
      std::ranges::any_of(volume.wanted.services, [&volume](const std::string& name) {
        return volume.whole.request.spec.services.at(name).is_global;
      });
  std::ranges::stable_partition(
      found, [&volume](const FoundCopy& one) { return is_allowed_copy(volume, one); });
  if (found.size() > 1 && !is_global) found.resize(1);
}

void record_as_missing(VolumeDraft& volume) {
  for (const auto& [key, row] : volume.rows) volume.changes.dropped.push_back(key);
  volume.changes.put[copy_on(volume.state, volume.wanted.name, volume.storage, kUnknownNode)] = {
      .kind = volume.wanted.kind,
      .phase = VolumePhase::missing,
      .storage = volume.storage,
      .stack = volume.stack};
}

bool is_on_any_node_or_local(const VolumeDraft& volume, const Storage& storage) {
  return storage.drive.empty() || is_on_any_node(volume.state, storage.drive);
}

/// Whether a deployed service has other storage at a path where it would get this volume.
bool replaces_a_mount(const VolumeDraft& volume) {
  for (const std::string& service : volume.wanted.services) {
    const auto before = volumes_of(volume.state, {volume.stack, service, 1});
    for (const Mount& mount : volume.whole.request.spec.services.at(service).mounts) {
      const auto is_replaced = [&](const VolumeUse& use) {
        return use.target == mount.target && is_on_any_node_or_local(volume, use.storage);
      };
      const bool is_this =
          storage_of(volume.whole.request.spec, volume.stack, mount) == volume.storage;
      if (is_this && std::ranges::any_of(before, is_replaced)) return true;
    }
  }
  return false;
}

void check_new_location(VolumeDraft& volume) {
  const bool is_mistyped =
      !volume.storage.drive.empty() && !is_on_any_node(volume.state, volume.storage.drive);
  if (is_mistyped && replaces_a_mount(volume)) {
    return volume.refuse(
        fmt::format("would replace data that is in use, but no node has the drive {}. "
                    "Correct the drive's name, or pass {}",
                    volume.storage.drive, volume.new_choice()));
  }
  if (!volume.storage.drive.empty() && volume.wanted.key.empty()) return;
  Words silent;
  for (const auto& [id, node] : volume.state.nodes) {
    if (volume.whole.survey.contains(node.name)) continue;
    if (volume.rows.empty() && volume.homes_of_stack().contains(id) &&
        !volume.state.stacks.contains(volume.stack)) {
      return volume.refuse(
          fmt::format("may be on node {}, where this stack had data, and that node did "
                      "not respond. Retry when it is back, or pass {}",
                      node.name, volume.new_choice()));
    }
    silent.push_back(node.name);
  }
  if (silent.empty() || !volume.rows.empty()) return;
  volume.whole.plan.warnings.push_back(
      fmt::format("warning: node {} did not respond, and may already have a volume named {}",
                  fmt::join(silent, ", "), volume.wanted.name));
}

/// No data was found. Rows that a placement has added stay, unless the location changes.
void use_new_storage(VolumeDraft& volume, bool exists) {
  if (volume.wanted.is_external && exists) volume.whole.adopted.insert(volume.wanted.name);
  if (volume.wanted.is_external && !exists) {
    volume.whole.plan.warnings.push_back(
        fmt::format("warning: no node has the external volume {0}; run `docker volume create "
                    "{0}` on a node, and deploy again",
                    volume.wanted.name));
  }
  const Storage old = std::exchange(volume.storage, volume.wanted.declared.front());
  for (const auto& [key, row] : volume.rows) {
    const bool is_stranded =
        !key.node.empty() && member_named(volume.state, key.node) == core::NodeId{};
    if (is_stranded || old != volume.storage) volume.changes.dropped.push_back(key);
  }
  check_new_location(volume);
}

/// Such a volume would have a row if it had ever had data.
bool is_deployed_volume(const VolumeDraft& volume) {
  return std::ranges::count(deployed_volumes(volume.state, volume.stack), volume.wanted.name,
                            &WantedVolume::name) > 0;
}

void look_for_data(VolumeDraft& volume) {
  FoundCopies found = volume.found_copies();
  const bool exists = !found.empty();
  const bool had_data = std::ranges::any_of(volume.rows, [&volume](const auto& row) {
    return volume.whole.is_lost(row.first, row.second);
  });
  if (volume.adoption && !volume.adoption->empty()) {
    std::erase_if(found,
                  [&volume](const auto& one) { return !volume.adoption->contains(one.place()); });
    if (found.empty()) {
      return volume.refuse(fmt::format("cannot be adopted, because {} has not reported it",
                                       *volume.adoption->begin()));
    }
  } else if (std::ranges::any_of(found, &FoundCopy::has_data)) {
    std::erase_if(found, [](const FoundCopy& one) { return !one.has_data(); });
  } else {
    keep_usable_empty_copy(volume, found, had_data);
  }
  if (!found.empty()) return adopt_copies(volume, std::move(found));
  if (had_data) return;
  // An instance's volume without data got its name from this cluster, so no backup has it.
  const bool is_missing = !exists && !volume.wanted.is_of_instance() && !is_deployed_volume(volume);
  if (volume.whole.request.choices.stops_if_missing && is_missing) return record_as_missing(volume);
  use_new_storage(volume, exists);
}

void point_volume_mounts(VolumeDraft& volume) {
  if (volume.wanted.is_of_instance()) return;
  const std::string address = address_of(volume.storage);
  if (volume_at(volume.state.volumes, address) != volume.wanted.name ||
      !volume.changes.dropped.empty()) {
    if (address != volume.wanted.name) volume.changes.aliases[address] = volume.wanted.name;
  }
  for (const std::string& name : volume.wanted.services) {
    const std::vector<Mount>& declared = volume.whole.request.spec.services.at(name).mounts;
    for (std::size_t i = 0; i < declared.size(); ++i) {
      const auto storage = storage_of(volume.whole.request.spec, volume.stack, declared[i]);
      if (!storage || *storage == volume.storage) continue;
      if (std::ranges::count(volume.wanted.declared, *storage) == 0) continue;
      StackSpec& spec = volume.whole.plan.spec;
      point_mount_at(volume.storage, volume.stack, spec, spec.services.at(name).mounts[i]);
    }
  }
}

}  // namespace

void locate_volume(PlanDraft& draft, const WantedVolume& wanted) {
  VolumeDraft volume(draft, wanted);
  draft.is_chosen(draft.request.choices.foreign_writers, wanted);
  if (draft.is_chosen(draft.request.choices.new_volumes, wanted)) {
    renew_volume(volume);
  } else if (!keep_recorded_data(volume)) {
    look_for_data(volume);
    const bool is_undecided = volume.rows.empty() && draft.refusals.contains(wanted.name);
    if (is_undecided && draft.request.choices.stops_if_missing) record_as_missing(volume);
  }
  point_volume_mounts(volume);
}

}  // namespace container
