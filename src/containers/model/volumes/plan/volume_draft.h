#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "containers/model/volumes/plan/plan_draft.h"

namespace container {

/// Storage that a node has, and that no row with data explains.
struct FoundCopy {
  VolumeKey key;
  Storage storage;
  StorageState state;

  /// A container may be about to write the first file.
  bool has_data() const {
    return !state.is_empty || std::ranges::any_of(state.users, &StorageUser::is_running);
  }
  /// As in --adopt-volume NAME=PLACE.
  std::string place() const { return key.node.empty() ? "drive:" + storage.drive : key.node; }
};

using FoundCopies = std::vector<FoundCopy>;

/// One volume of a PlanDraft, while locate_volume() decides which storage it has.
struct VolumeDraft {
  VolumeDraft(PlanDraft& plan_draft, const WantedVolume& volume);

  /// The text follows the volume's name.
  void refuse(const std::string& text);
  /// The flag that starts the volume empty, for a refusal.
  std::string new_choice() const;

  /// The storages that the nodes have reported at any of the volume's possible locations.
  FoundCopies found_copies() const;
  /// Whether the stack may take the copy without asking the user.
  bool is_ours(const FoundCopy& copy) const;
  std::set<core::NodeId> homes_of_stack() const;
  bool may_have_data(const VolumeKey& key, const VolumeRow& row) const;

  /// Adds a refusal if the copy's data cannot become a retired copy.
  bool may_retire(const VolumeKey& key, const VolumeRow& row);
  /// Reports the data under the volume's name that neither has a row nor gets one.
  void pass_over_others();

  PlanDraft& whole;
  const State& state;
  const std::string& stack;
  const WantedVolume& wanted;
  VolumeChanges& changes;
  const std::ranges::subrange<VolumeRows::const_iterator> rows;
  Storage storage;                                      // The decision so far.
  const std::optional<std::set<std::string>> adoption;  // See PlanDraft::adoption_of().
};

}  // namespace container
