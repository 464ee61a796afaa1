#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "base/core/encoding/base64.h"
#include "containers/model/backup/backup.h"
#include "containers/model/backup/layout.h"

namespace container {
namespace {

using Json = nlohmann::ordered_json;

constexpr const char* kReadMe = R"(# The backup of a cluster of containers

`clouduler restore` reads it back, with the cluster's recovery key; `clouduler restore --help` tells how.

- `stacks/NAME/compose.yaml` as it was deployed, in `files/` what lay beside it
- `configs/`, `settings.json`
- `secrets/`, and `sealed/` and `variables.json` of each stack: sealed, to be opened with the recovery key

The cluster writes here after each change, over what others have changed on this branch.
)";

std::string text_of(const Json& json) {
  return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

/// Sealed bytes on a line, so that git shows them as text.
std::string line_of(const std::string& sealed) {
  std::string line;
  core::append_base64(sealed, line);
  return line + "\n";
}

std::string stamp_text(const BackupStamp& stamp) {
  return text_of(Json{{"layout", kBackupLayout},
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
  files[folder.variables()] = {.content = text_of(variables)};
  for (const auto& [path, file] : inputs.files) {
    if (file.is_sealed) {
      files[folder.sealed_file(path)] = {line_of(file.content), file.is_executable};
    } else {
      files[folder.open_file(path)] = {file.content, file.is_executable};
    }
  }
}

}  // namespace

core::FileTree files_of(const Backup& backup) {
  core::FileTree files;
  files["README.md"] = {.content = kReadMe};
  files[kStampFile] = {.content = stamp_text(backup.stamp)};
  Json settings{{"failover", backup.failover}};
  if (!backup.default_drive.empty()) settings["volumes"]["default_drive"] = backup.default_drive;
  files[kSettingsFile] = {.content = text_of(settings)};
  files[kSealingKeyFile] = {.content = line_of(backup.sealing_key)};
  for (const auto& [name, text] : backup.configs) files[kConfigsFolder + name] = {.content = text};
  for (const auto& [name, sealed] : backup.secrets) {
    files[kSecretsFolder + name] = {.content = line_of(sealed)};
  }
  for (const auto& [name, stack] : backup.stacks) {
    const StackFolder folder(name);
    files[folder.compose()] = {.content = stack.source};
    if (stack.inputs) add_inputs(files, folder, *stack.inputs);
  }
  return files;
}

}  // namespace container
