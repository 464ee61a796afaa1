#include "containers/cli/releases/volume_choices.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "base/cli/tell.h"

namespace app {
namespace {

struct VolumeChoiceFlag {
  const char* flag;
  api::Defaulted<api::Strings> api::VolumeChoices::*field;
  const char* value;
  const char* help;
};

constexpr std::array<VolumeChoiceFlag, 3> kVolumeChoiceFlags{{
    {"new-volume", &api::VolumeChoices::new_volumes, "VOLUME",
     "Start with an empty volume, or with the source of a bind such as ./data; the old data is "
     "kept until `volume rm`"},
    {"adopt-volume", &api::VolumeChoices::adopt_volumes, "VOLUME[=PLACE]",
     "Use existing data that the command refused to choose; PLACE is a node, drive:DRIVE, or the "
     "service that takes over an anonymous volume"},
    {"allow-foreign-writers", &api::VolumeChoices::allow_foreign_writers, "VOLUME",
     "Start although a container that the cluster does not manage writes to the volume"},
}};

}  // namespace

std::vector<FlagSpec> with_volume_choices(std::vector<FlagSpec> flags) {
  std::vector<FlagSpec> section;
  section.reserve(kVolumeChoiceFlags.size());
  for (const VolumeChoiceFlag& one : kVolumeChoiceFlags) {
    section.push_back(without_variable(repeatable({one.flag, one.value, "", one.help})));
  }
  add_section(flags, "Volumes", std::move(section));
  return flags;
}

api::VolumeChoices volume_choices(const Flags& flags) {
  api::VolumeChoices choices;
  for (const VolumeChoiceFlag& one : kVolumeChoiceFlags) choices.*one.field = flags.list(one.flag);
  return choices;
}

std::string volume_plan_text(const std::optional<api::VolumeOutcomes>& outcomes) {
  if (!outcomes) return "";
  std::string text;
  for (const api::VolumeOutcome& volume : outcomes->volumes) {
    const std::string& path = volume.source.empty() ? volume.target : volume.source;
    text += fmt::format("volume {}{}: {}\n", volume.name, path.empty() ? "" : " (" + path + ")",
                        volume.text);
  }
  return text;
}

void print_volume_changes(const std::optional<api::VolumeOutcomes>& outcomes) {
  if (outcomes && outcomes->volumes_changed) tell("{}", volume_plan_text(outcomes));
}

}  // namespace app
