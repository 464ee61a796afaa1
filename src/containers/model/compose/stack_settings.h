#pragma once

#include <optional>
#include <set>
#include <string>

#include "containers/model/spec/service_spec.h"

namespace container::compose {

/// The settings of a stack that are not in its compose file.
///
/// Deploy requests, the command log and backups encode them as CLOUDULER_* entries among the
/// stack's variables, which every release reads. Only the functions below know that encoding.
struct StackSettings {
  /// `DRIVE/PATH`, below which each named volume has a directory. An empty string selects Docker
  /// volumes. Without a value, the node that receives the deploy chooses.
  std::optional<std::string> volumes = {};
  Words override_files = {};  // Project paths of the files that are merged into the first one.
  Words env_files = {};       // Project paths of the files that replace `.env`.
  std::optional<bool> is_swarm = {};  // True selects Swarm's defaults.
  Texts image_ids = {};               // Of the images that were sent to the cluster, by service.
  bool operator==(const StackSettings&) const = default;
};

/// Users set StackSettings::volumes with this variable.
inline constexpr const char* kVolumesVariable = "CLOUDULER_VOLUMES";

StackSettings decode_settings(const Texts& variables);

/// Replaces the settings in `variables`. A setting that has not changed keeps its exact text, so
/// that deploying the same inputs again creates no new version of the stack.
void encode_settings(const StackSettings& settings, Texts& variables);

/// Copies the settings that affect the parser, which are all except the image IDs.
void copy_parser_settings(const Texts& from, Texts& to);

/// The settings that the names of a stack's variables imply, without their values.
struct SettingsInUse {
  bool has_override_files = false;
  bool has_swarm = false;
};
SettingsInUse settings_in_use(const Texts& variables);
SettingsInUse settings_in_use(const std::set<std::string>& names);

}  // namespace container::compose
