#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "containers/model/volumes/plan/volume_plan.h"
#include "containers/model/volumes/plan/wanted_volumes.h"

namespace container {

/// The inputs and the partial result that the steps of plan_volumes() share.
struct PlanDraft {
  const State& state;
  const VolumeRequest& request;
  const VolumeSurvey& survey;
  VolumePlan plan;
  std::multimap<std::string, std::string> refusals = {};  // By volume; the text follows its name.
  std::set<std::string> used_choices = {};  // Entries of VolumeChoices that have named a volume.
  std::set<std::string> adopted = {};       // Names of volumes.
  Texts origins = {};                       // By volume: the renamed service that it came from.
  std::vector<VolumeOutcome> passed_over = {};  // Data without a row that the stack does not get.

  /// Whether one of the choices names the volume.
  bool is_chosen(const Words& choices, const WantedVolume& volume);

  /// None: the user has not asked to adopt the volume. Otherwise the places that the user named.
  std::optional<std::set<std::string>> adoption_of(const WantedVolume& volume);

  /// The reported state of a copy, or none if no node has reported it. On a replicated drive, the
  /// users are those of all nodes.
  std::optional<StorageState> reported(const VolumeKey& key, const Storage& storage) const;

  /// Whether the row had data, and the data is not where the row has it.
  bool is_lost(const VolumeKey& key, const VolumeRow& row) const;
};

}  // namespace container
