#include "containers/model/volumes/plan/plan_draft.h"

#include "containers/model/volumes/node_volumes.h"

namespace container {

bool PlanDraft::is_chosen(const Words& choices, const WantedVolume& volume) {
  bool is_named = false;
  for (const std::string& word : choices) {
    if (!volume.is_called(word)) continue;
    used_choices.insert(word);
    is_named = true;
  }
  return is_named;
}

std::optional<std::set<std::string>> PlanDraft::adoption_of(const WantedVolume& volume) {
  std::optional<std::set<std::string>> places;
  for (const std::string& word : request.choices.adopted) {
    const std::size_t equals = word.rfind('=');
    if (!volume.is_called(word.substr(0, equals))) continue;
    used_choices.insert(word);
    if (!places) places.emplace();
    if (equals != std::string::npos) places->insert(word.substr(equals + 1));
  }
  return places;
}

std::optional<StorageState> PlanDraft::reported(const VolumeKey& key,
                                                const Storage& storage) const {
  std::optional<StorageState> all;
  for (const auto& [node, storages] : survey) {
    const auto found = storages.find(storage);
    if (found == storages.end() || (!key.node.empty() && key.node != node)) continue;
    if (!all || !all->exists) {
      all = found->second;
    } else {
      all->users.insert(all->users.end(), found->second.users.begin(), found->second.users.end());
    }
  }
  return all;
}

bool PlanDraft::is_lost(const VolumeKey& key, const VolumeRow& row) const {
  if (row.phase == VolumePhase::missing) return true;
  if (row.phase != VolumePhase::present || row.job != core::Index{}) return false;
  const auto found = reported(key, row.storage);
  return found && has_lost_data(row, *found);
}

}  // namespace container
