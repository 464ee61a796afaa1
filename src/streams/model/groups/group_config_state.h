#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "base/core/ids.h"

namespace stream {

/// The configuration values that were set for a Kafka group, by Kafka's names (group_settings.h).
using GroupSettings = std::map<std::string, std::string>;

// Every node keeps all group configurations in memory; these limits bound them to about 50 MB.
inline constexpr std::size_t kMaxConfiguredGroups = 10'000;
inline constexpr std::size_t kMaxGroupSettingsBytes = 4096;  // All names and values of one group.

/// Replaces a group's configuration; an empty `wanted` removes it. The group need not exist.
/// changed_since: the configuration is not `seen`. invalid: the format level is below
/// kGroupConfigs, the name is empty or longer than kMaxNameBytes, or a limit above is exceeded.
struct ConfigureGroup {
  core::Life life;
  std::string group;
  GroupSettings seen;
  GroupSettings wanted;
  bool operator==(const ConfigureGroup&) const = default;
};

}  // namespace stream
