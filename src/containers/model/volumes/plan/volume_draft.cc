#include "containers/model/volumes/plan/volume_draft.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/reconcile/labels.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {

VolumeDraft::VolumeDraft(PlanDraft& plan_draft, const WantedVolume& volume)
    : whole(plan_draft),
      state(whole.state),
      stack(whole.request.stack),
      wanted(volume),
      changes(whole.plan.changes),
      rows(copies_of(state.volumes, wanted.name)),
      storage(rows.empty() ? wanted.declared.front() : rows.front().second.storage),
      adoption(whole.adoption_of(wanted)) {}

void VolumeDraft::refuse(const std::string& text) {
  whole.refusals.emplace(wanted.name, text);
}

std::string VolumeDraft::new_choice() const {
  return fmt::format("--new-volume {} to start with an empty volume", wanted.name);
}

FoundCopies VolumeDraft::found_copies() const {
  std::set<Storage> storages(wanted.elsewhere.begin(), wanted.elsewhere.end());
  storages.insert({storage, wanted.declared.front()});
  FoundCopies copies;
  for (const Storage& one : storages) {
    std::set<VolumeKey> keys;
    for (const auto& [node, reports] : whole.survey) {
      keys.insert(copy_on(state, wanted.name, one, node));
    }
    for (const VolumeKey& key : keys) {
      auto found = whole.reported(key, one);
      if (!found || !found->exists || is_being_retired(state.volumes, key, one)) continue;
      copies.push_back({key, one, std::move(*found)});
    }
  }
  return copies;
}

bool VolumeDraft::is_ours(const FoundCopy& copy) const {
  if (wanted.is_external) return true;
  if (!copy.storage.drive.empty()) {
    return copy.storage == storage || copy.storage == wanted.declared.front();
  }
  const Texts& labels = copy.state.labels;
  if (project_of_volume(labels) == stack) return true;
  if (labels.contains(kClusterLabel)) {
    return labels.at(kClusterLabel) == core::text_of(state.cluster.identity);
  }
  // Early releases created volumes without labels.
  return labels.empty() && homes_of_stack().contains(member_named(state, copy.key.node));
}

std::set<core::NodeId> VolumeDraft::homes_of_stack() const {
  std::set<core::NodeId> nodes;
  for (auto at = state.homes.lower_bound({stack, "", 0});
       at != state.homes.end() && at->first.stack == stack; ++at) {
    nodes.insert(at->second);
  }
  return nodes;
}

bool VolumeDraft::may_have_data(const VolumeKey& key, const VolumeRow& row) const {
  if (row.phase != VolumePhase::expected) return !whole.is_lost(key, row);
  const auto found = whole.reported(key, row.storage);
  return row.job != core::Index{} || (row.is_inferred && (!found || found->exists));
}

bool VolumeDraft::may_retire(const VolumeKey& key, const VolumeRow& row) {
  if (wanted.kind == VolumeKind::drive_path && wanted.key.empty()) {
    refuse("is a path on a drive that has data; to start empty, mount another path");
    return false;
  }
  if (row.job != core::Index{} || row.phase >= VolumePhase::staged) {
    refuse("is being copied or removed; see `clouduler volume jobs`, and retry later");
    return false;
  }
  for (const InstanceKey& user : current_users(state, key)) {
    if (user.stack == stack) continue;
    refuse(
        fmt::format("is also used by stack {}; to start empty, name another volume", user.stack));
    return false;
  }
  const auto found = whole.reported(key, row.storage);
  if (found ? found->has_driver : row.has_driver) {
    refuse(
        "has a Docker driver or driver options, so its data cannot be kept as a retired copy; to "
        "start empty, name another volume");
    return false;
  }
  const std::string cluster = core::text_of(state.cluster.identity);
  for (const StorageUser& user : found.value_or(StorageState()).users) {
    if (user.cluster == cluster) continue;
    refuse(
        fmt::format("cannot be replaced while container {} on {} mounts it; remove that "
                    "container, or name another volume",
                    user.name, location_text(key, row.storage)));
    return false;
  }
  return true;
}

void VolumeDraft::pass_over_others() {
  for (const FoundCopy& copy : found_copies()) {
    const auto has_row = [&copy](const VolumeRows& table) {
      return table.contains(copy.key) && table.at(copy.key).storage == copy.storage;
    };
    if (!copy.has_data() || has_row(changes.put) || has_row(state.volumes.rows)) continue;
    const std::string location = location_text(copy.key, copy.storage);
    whole.passed_over.push_back({wanted.name, VolumeAction::left_behind, location,
                                 "another copy is left behind on " + location});
  }
}

}  // namespace container
