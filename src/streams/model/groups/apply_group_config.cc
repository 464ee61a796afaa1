#include "streams/model/features.h"
#include "streams/model/state/apply_areas.h"

namespace stream {

bool is_sound_group_config(const std::string& group, const GroupSettings& settings) {
  std::size_t bytes = 0;
  for (const auto& [name, value] : settings) bytes += name.size() + value.size();
  return !group.empty() && group.size() <= kMaxNameBytes && bytes <= kMaxGroupSettingsBytes &&
         is_sound(settings);
}

cmdlog::Outcome apply_one(View& state, const ConfigureGroup& command) {
  using cmdlog::Verdict;
  if (!state.nodes.cluster.supports(feature::kGroupConfigs) ||
      !is_sound_group_config(command.group, command.wanted)) {
    return {.verdict = Verdict::invalid};
  }
  const GroupSettings none;
  const GroupSettings* stored = state.group_configs.find(command.group);
  const GroupSettings& had = stored == nullptr ? none : *stored;
  if (had == command.wanted) return {.verdict = Verdict::redundant};
  if (had != command.seen) return {.verdict = Verdict::changed_since};
  if (stored == nullptr && state.group_configs.size() >= kMaxConfiguredGroups) {
    return {.verdict = Verdict::invalid};
  }

  if (command.wanted.empty()) {
    state.group_configs.erase(command.group);
  } else {
    state.group_configs.put(command.group, command.wanted);
  }
  return {};
}

}  // namespace stream
