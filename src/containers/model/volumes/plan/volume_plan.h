#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/state/state.h"
#include "containers/model/volumes/project_container.h"

namespace container {

// Decides which data a stack's containers get, before a deploy, a rollback or a start. It requires
// kVolumeRows. See docs/internals/decisions/0049-volume-rows.md.

/// The user's decisions. Each entry names a volume by its name, its key in the compose file, or the
/// source of its relative bind.
struct VolumeChoices {
  Words new_volumes = {};
  Words adopted = {};  // NAME, or NAME=PLACE with a node, `drive:DRIVE` or a service.
  Words foreign_writers = {};
  /// For a restore: volumes that no node has are missing instead of new, and stop the stack.
  bool stops_if_missing = false;
  bool operator==(const VolumeChoices&) const = default;
};

struct VolumeRequest {
  std::string stack;
  StackSpec spec;
  std::string folder = {};  // DRIVE/PATH, if `spec` has its named volumes on a drive by default.
  VolumeChoices choices = {};
  std::set<std::string> stopped = {};  // The services that will be stopped afterwards.
  std::map<std::string, ProjectContainers> old_containers = {};  // By node.
  Words sent_sources = {};  // The sources of binds that came with the request, such as `./data`.
  bool is_preview = false;  // A refusal is part of the plan, instead of an error.
  std::set<Storage> default_paths = {};  // The paths below `folder` that the file does not name.
  bool is_rollback = false;   // Unmodified binds return to the sources that `spec` has stored.
  std::string receiver = {};  // The name of the node that received the request.
};

/// The storages that each node has reported, by the node's name.
using VolumeSurvey = std::map<std::string, std::map<Storage, StorageState>>;

enum class VolumeAction : std::uint8_t { kept, adopted, created, left_behind, missing };

/// `kept`, `adopted`, `new`, `left-behind` or `missing`.
const char* name_of(VolumeAction action);

/// The effect of a changed source on the volume of a relative bind.
enum class SourceAction : std::uint8_t { none, follow, keep };

struct VolumeOutcome {
  std::string name;
  VolumeAction action = VolumeAction::kept;
  std::string location = {};  // Empty: the scheduler chooses the node.
  std::string text = {};      // For people; it does not repeat the name.
  std::string source = {};    // Of a relative bind.
  SourceAction source_action = SourceAction::none;
  std::set<std::string> services = {};  // Those that mount it, if it has a `source_action`.
  std::string target = {};              // Of an anonymous or image volume that has a row.
  bool operator==(const VolumeOutcome&) const = default;
};

struct VolumePlan {
  StackSpec spec;  // Its mounts name the storage that the containers get.
  VolumeChanges changes = {};
  std::vector<VolumeOutcome> outcomes = {};
  bool changes_volumes = false;  // The stack's data is not simply what it was.
  bool stops = false;            // See VolumeChoices::stops_if_missing.
  /// The edit alone would not lead the request's spec to the planned storage, so `spec` must be
  /// deployed.
  bool needs_deploy = false;
  Words warnings = {};
  Words followed = {};                             // See DeployStack::followed.
  std::map<InstanceKey, core::NodeId> homes = {};  // See DeployStack::homes.
  std::string refusal = {};  // Of a preview. Such a plan must not be carried out.
};

/// The storages that the nodes must be asked about. A volume that the stack's running containers
/// mount needs no request, except in a dry run.
std::set<Storage> storages_to_survey(const State& state, const VolumeRequest& request);

/// Whether the request adds a service, so that the nodes must be asked for `old_containers`.
bool may_replace_containers(const State& state, const VolumeRequest& request);

/// conflict: the user must decide; each line names a volume and the choices. invalid: a choice
/// names no volume of the stack.
core::Result<VolumePlan> plan_volumes(const State& state, const VolumeRequest& request,
                                      const VolumeSurvey& survey);

}  // namespace container
