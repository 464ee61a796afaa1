#include "containers/cli/releases/volume_choices.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "base/cli/tell.h"

namespace app {
namespace {

struct VolumeChoiceFlag {
  const char* flag;
  const char* field;
  const char* value;
  const char* help;
};

constexpr std::array<VolumeChoiceFlag, 3> kVolumeChoiceFlags{{
    {"new-volume", "new_volumes", "VOLUME",
     "Start with an empty volume, or with the source of a bind such as ./data; the old data is "
     "kept until `volume rm`"},
    {"adopt-volume", "adopt_volumes", "VOLUME[=PLACE]",
     "Use existing data that the command refused to choose; PLACE is a node, drive:DRIVE, or the "
     "service that takes over an anonymous volume"},
    {"allow-foreign-writers", "allow_foreign_writers", "VOLUME",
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

ApiJson volume_choice_fields(const Flags& flags) {
  ApiJson fields = ApiJson::object();
  for (const VolumeChoiceFlag& one : kVolumeChoiceFlags) {
    if (flags.is_set(one.flag)) fields[one.field] = flags.list(one.flag);
  }
  return fields;
}

std::string volume_plan_text(const ApiJson& response) {
  std::string text;
  for (const ApiJson& volume : response.value("volumes", ApiJson::array())) {
    const std::string path = volume.value("source", volume.value("target", ""));
    text += fmt::format("volume {}{}: {}\n", volume.value("name", ""),
                        path.empty() ? "" : " (" + path + ")", volume.value("text", ""));
  }
  return text;
}

void print_volume_changes(const ApiJson& response) {
  if (response.value("volumes_changed", false)) tell("{}", volume_plan_text(response));
}

}  // namespace app
