#include "containers/model/compose/stack_settings.h"

#include <fmt/format.h>

#include <sstream>

namespace container::compose {
namespace {

constexpr const char* kOverridesVariable = "CLOUDULER_COMPOSE_OVERRIDES";  // One path per line.
constexpr const char* kEnvFilesVariable = "CLOUDULER_COMPOSE_ENV_FILES";   // One path per line.
constexpr const char* kSwarmVariable = "CLOUDULER_SWARM";
constexpr const char* kImageIdsVariable = "CLOUDULER_IMAGE_IDS";  // One SERVICE=ID per line.

Words setting_lines(const Texts& variables, const char* name) {
  if (!variables.contains(name)) return {};
  Words lines;
  std::istringstream text(variables.at(name));
  for (std::string line; std::getline(text, line);) lines.push_back(line);
  return lines;
}

void set_setting_lines(Texts& variables, const char* name, const Words& lines) {
  if (lines.empty()) {
    variables.erase(name);
  } else if (lines != setting_lines(variables, name)) {
    variables[name] = fmt::format("{}\n", fmt::join(lines, "\n"));
  }
}

}  // namespace

StackSettings decode_settings(const Texts& variables) {
  StackSettings settings{.override_files = setting_lines(variables, kOverridesVariable),
                         .env_files = setting_lines(variables, kEnvFilesVariable)};
  if (variables.contains(kVolumesVariable)) settings.volumes = variables.at(kVolumesVariable);
  if (variables.contains(kSwarmVariable)) {
    settings.is_swarm = variables.at(kSwarmVariable) == "true";
  }
  for (const std::string& line : setting_lines(variables, kImageIdsVariable)) {
    const std::size_t equals = line.find('=');
    settings.image_ids[line.substr(0, equals)] = line.substr(equals + 1);
  }
  return settings;
}

void encode_settings(const StackSettings& settings, Texts& variables) {
  variables.erase(kVolumesVariable);
  if (settings.volumes) variables[kVolumesVariable] = *settings.volumes;
  if (!settings.is_swarm) {
    variables.erase(kSwarmVariable);
  } else if (settings.is_swarm != decode_settings(variables).is_swarm) {
    variables[kSwarmVariable] = *settings.is_swarm ? "true" : "false";
  }
  set_setting_lines(variables, kOverridesVariable, settings.override_files);
  set_setting_lines(variables, kEnvFilesVariable, settings.env_files);
  Words images;
  for (const auto& [name, id] : settings.image_ids)
    images.push_back(fmt::format("{}={}", name, id));
  set_setting_lines(variables, kImageIdsVariable, images);
}

void copy_parser_settings(const Texts& from, Texts& to) {
  for (const char* name :
       {kVolumesVariable, kOverridesVariable, kEnvFilesVariable, kSwarmVariable}) {
    if (from.contains(name)) to[name] = from.at(name);
  }
}

SettingsInUse settings_in_use(const Texts& variables) {
  return {variables.contains(kOverridesVariable), variables.contains(kSwarmVariable)};
}

SettingsInUse settings_in_use(const std::set<std::string>& names) {
  return {names.contains(kOverridesVariable), names.contains(kSwarmVariable)};
}

}  // namespace container::compose
