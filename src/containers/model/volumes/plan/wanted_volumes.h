#pragma once

#include <set>
#include <string>
#include <vector>

#include "containers/model/state/state.h"
#include "containers/model/volumes/volume_table.h"

namespace container {

/// A volume that a stack's spec refers to.
struct WantedVolume {
  std::string name;
  std::string key = {};  // In the compose file, if it has one.
  VolumeKind kind = VolumeKind::named;
  /// Where the spec has it. Several addresses can lead to one volume; a new one uses the first.
  std::vector<Storage> declared = {};
  /// Where a stack of this name has the volume under another default.
  std::vector<Storage> elsewhere = {};
  std::set<std::string> services = {};
  std::set<std::string> writers = {};  // Of those services.
  bool is_external = false;
  bool is_seeded = false;
  const VolumeSpec* with_driver = nullptr;  // Its declaration in the spec, if that has a driver.

  bool is_of_instance() const { return kind == VolumeKind::anonymous || kind == VolumeKind::image; }
  /// Whether a user can mean this volume by `word`.
  bool is_called(const std::string& word) const;
};

/// The volumes of `spec`, sorted by name. Anonymous and image volumes are included if they have
/// rows. A named volume is the same volume whichever default `folder` (DRIVE/PATH) is in force.
std::vector<WantedVolume> wanted_volumes(const State& state, const std::string& stack,
                                         const StackSpec& spec, const std::string& folder);

/// The volumes of the deployed stack; none if there is no such stack.
std::vector<WantedVolume> deployed_volumes(const State& state, const std::string& stack);

}  // namespace container
