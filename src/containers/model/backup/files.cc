#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "base/core/check.h"
#include "base/core/encoding/base64.h"
#include "base/core/json/message_codec.h"
#include "containers/model/backup/backup.h"
#include "containers/model/backup/layout.h"
#include "containers/model/backup/network_backup.h"
#include "containers/model/backup/volume_backup.h"
#include "containers/model/https/https_messages.h"

namespace container {
namespace {

using Json = nlohmann::ordered_json;

constexpr const char* kReadMe =
    "# Backup of a Clouduler container cluster\n"
    "\n"
    "To restore this backup, run `clouduler restore` with the cluster's recovery key.\n"
    "See `clouduler restore --help`.\n"
    "\n"
    "- `stacks/NAME/compose.yaml` is a stack's compose file as it was deployed.\n"
    "- `stacks/NAME/files/` holds the files that were deployed with the compose file.\n"
    "- `configs/` and `settings.json` hold the cluster's configs and settings.\n"
    "- `networks.json` and each stack's `network.json` describe the cluster networks, if any.\n"
    "- `volumes.json` records where each volume is. It does not contain the volumes' data.\n"
    "- `stacks/NAME/state.json` records whether the stack or its services are stopped.\n"
    "- `secrets/` and each stack's `sealed/` and `variables.json` are encrypted. The recovery key\n"
    "  decrypts them.\n"
    "\n"
    "Do not edit this branch. The cluster commits after every change and overwrites other edits.\n";

std::string json_file(const Json& json) {
  return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

/// Sealed bytes on a line, so that git shows them as text.
std::string base64_line(const std::string& sealed) {
  std::string line;
  core::append_base64(sealed, line);
  return line + "\n";
}

std::string stamp_text(const BackupStamp& stamp) {
  return json_file(Json{{"layout", kBackupLayout},
                        {"cluster", core::text_of(stamp.cluster)},
                        {"name", stamp.name},
                        {"generation", stamp.generation},
                        {"entry", stamp.entry}});
}

void add_inputs(core::FileTree& files, const StackFolder& folder, const StackInputs& inputs) {
  Json variables = Json::object();
  for (const auto& [name, sealed] : inputs.variables) {
    std::string value;
    core::append_base64(sealed, value);
    variables[name] = std::move(value);
  }
  files[folder.variables()] = {.content = json_file(variables)};
  if (!inputs.replicas.empty()) {
    files[folder.replicas()] = {.content = json_file(Json(inputs.replicas))};
  }
  const std::size_t before = files.size();
  for (const auto& [path, file] : inputs.files) {
    if (file.is_sealed) {
      files[folder.sealed_file(path)] = {base64_line(file.content), file.is_executable};
    } else {
      files[folder.open_file(path)] = {file.content, file.is_executable};
    }
  }
  CHECK(files.size() == before + inputs.files.size());  // No two files share an escaped path.
}

}  // namespace

core::FileTree files_of(const Backup& backup) {
  core::FileTree files;
  files["README.md"] = {.content = kReadMe};
  files[kStampFile] = {.content = stamp_text(backup.stamp)};
  Json settings{{"failover", backup.failover}};
  if (!backup.default_drive.empty()) settings["volumes"]["default_drive"] = backup.default_drive;
  if (backup.network) settings["network"] = network_settings_object(*backup.network);
  files[kSettingsFile] = {.content = json_file(settings)};
  files[kSealingKeyFile] = {.content = base64_line(backup.sealing_key)};
  for (const auto& [name, text] : backup.configs) files[kConfigsFolder + name] = {.content = text};
  for (const auto& [name, sealed] : backup.secrets) {
    files[kSecretsFolder + name] = {.content = base64_line(sealed)};
  }
  for (const auto& [name, stack] : backup.stacks) {
    const StackFolder folder(name);
    files[folder.compose()] = {.content = stack.source};
    if (stack.inputs) add_inputs(files, folder, *stack.inputs);
    if (!stack.images.empty()) files[folder.images()] = {.content = json_file(Json(stack.images))};
  }
  if (backup.https) {
    files[kHttpsFile] = {.content = json_file(core::json_of(https_message(*backup.https)))};
  }
  write_network_files(backup, files);
  write_volume_files(backup, files);
  return files;
}

}  // namespace container
