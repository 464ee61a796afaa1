#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/core/encoding/ascii.h"
#include "base/core/encoding/base64.h"
#include "base/core/json/json_reader.h"
#include "base/core/json/message_codec.h"
#include "containers/model/backup/backup.h"
#include "containers/model/backup/layout.h"
#include "containers/model/backup/network_backup.h"
#include "containers/model/backup/volume_backup.h"
#include "containers/model/https/https_messages.h"
#include "containers/model/state/names.h"

namespace container {
namespace {

using core::Errc;
using Json = nlohmann::ordered_json;

template <class... Args>
std::unexpected<core::Error> refuse_file(const std::string& file, fmt::format_string<Args...> rule,
                                         Args&&... args) {
  return core::fail(Errc::corrupt, file + ": " + fmt::format(rule, std::forward<Args>(args)...));
}

core::Result<Json> read_json(const core::FileTree& files, const std::string& name) {
  const auto found = files.find(name);
  if (found == files.end()) return refuse_file(name, "the file is missing");
  Json json = core::json_or_null<Json>(found->second.content);
  if (!json.is_object()) return refuse_file(name, "the file must contain a JSON object");
  return json;
}

core::Result<std::uint64_t> read_number(const Json& json, const char* key) {
  const auto found = json.find(key);
  if (found == json.end() || !found->is_number_unsigned()) {
    return refuse_file(kStampFile, "'{}' must be a number", key);
  }
  return found->get<std::uint64_t>();
}

core::Result<std::string> read_text(const Json& json, const char* key) {
  const auto found = json.find(key);
  if (found == json.end() || !found->is_string()) {
    return refuse_file(kStampFile, "'{}' must be a string", key);
  }
  return found->get<std::string>();
}

/// A map of texts.
core::Result<Texts> read_texts(const Json& json, const std::string& file) {
  Texts texts;
  for (const auto& [name, value] : json.items()) {
    if (!value.is_string()) return refuse_file(file, "'{}' must be a string", name);
    texts[name] = value.get<std::string>();
  }
  return texts;
}

core::Result<std::string> read_sealed(const std::string& file, std::string_view text) {
  while (text.ends_with('\n') || text.ends_with('\r')) text.remove_suffix(1);
  auto sealed = core::decode_base64(text);
  if (!sealed || sealed->empty()) {
    return refuse_file(file, "the file must contain base64-encoded encrypted data");
  }
  return std::move(*sealed);
}

/// Takes the files one after the other, each to where its path says.
class BackupReader {
 public:
  core::Result<void> take(const std::string& path, const core::TreeFile& file) {
    std::string_view rest = path;
    if (drop(rest, kConfigsFolder)) {
      TRY_VOID(check_name(path, rest));
      backup_.configs[std::string(rest)] = file.content;
    } else if (drop(rest, kSecretsFolder)) {
      TRY_VOID(check_name(path, rest));
      TRY(backup_.secrets[std::string(rest)], read_sealed(path, file.content));
    } else if (drop(rest, kStacksFolder)) {
      return take_of_stack(path, rest, file);
    }
    return {};  // All else is somebody else's.
  }

  core::Result<Backup> finish(const core::FileTree& files) {
    TRY(backup_.stamp, read_stamp(files));
    TRY(const Json settings, read_json(files, kSettingsFile));
    const Json failover = settings.value("failover", Json::object());
    if (!failover.is_object()) return refuse_file(kSettingsFile, "'failover' must be an object");
    TRY(backup_.failover, read_texts(failover, kSettingsFile));
    const Json volumes = settings.value("volumes", Json::object());
    if (!volumes.is_object()) return refuse_file(kSettingsFile, "'volumes' must be an object");
    TRY(Texts of_volumes, read_texts(volumes, kSettingsFile));
    backup_.default_drive = of_volumes["default_drive"];
    const auto key = files.find(kSealingKeyFile);
    if (key == files.end()) return refuse_file(kSealingKeyFile, "the file is missing");
    TRY(backup_.sealing_key, read_sealed(kSealingKeyFile, key->second.content));
    for (const auto& [name, stack] : backup_.stacks) {
      const std::string compose = StackFolder(name).compose();
      if (!files.contains(compose)) return refuse_file(compose, "the file is missing");
    }
    TRY_VOID(read_network_files(files, settings, backup_));
    TRY_VOID(read_volume_files(files, backup_));
    if (files.contains(kHttpsFile)) {
      TRY(const Json https, read_json(files, kHttpsFile));
      const auto saved = core::read_response<api::HttpsChange>(https);
      if (!saved) return refuse_file(kHttpsFile, "{}", saved.error().context);
      backup_.https = changed_https({}, *saved);
    }
    return std::move(backup_);
  }

 private:
  static bool drop(std::string_view& path, std::string_view folder) {
    if (!path.starts_with(folder)) return false;
    path.remove_prefix(folder.size());
    return true;
  }

  static core::Result<void> check_name(const std::string& path, std::string_view name) {
    if (is_service_name(name)) return {};
    return refuse_file(path, "'{}' is not a valid config or secret name", name);
  }

  /// `rest`: NAME/compose.yaml and the like.
  core::Result<void> take_of_stack(const std::string& path, std::string_view rest,
                                   const core::TreeFile& file) {
    const std::size_t slash = std::min(rest.find('/'), rest.size());
    const std::string name(rest.substr(0, slash));
    if (slash == rest.size() || !is_stack_name(name)) {
      return refuse_file(path, "'{}' is not a valid stack directory", name);
    }
    rest.remove_prefix(slash + 1);
    StackBackup& stack = backup_.stacks[name];
    if (rest == "compose.yaml") {
      stack.source = file.content;
    } else if (rest == "variables.json") {
      return take_variables(path, file.content, inputs_of(stack));
    } else if (rest == "replicas.json") {
      return take_replicas(path, file.content, inputs_of(stack));
    } else if (rest == "images.json") {
      const Json json = core::json_or_null<Json>(file.content);
      if (!json.is_object()) return refuse_file(path, "the file must contain a JSON object");
      TRY(stack.images, read_texts(json, path));
    } else if (drop(rest, "files/")) {
      return take_file(path, rest, file, false, inputs_of(stack));
    } else if (drop(rest, "sealed/")) {
      return take_file(path, rest, file, true, inputs_of(stack));
    }
    return {};
  }

  static StackInputs& inputs_of(StackBackup& stack) {
    return stack.inputs ? *stack.inputs : stack.inputs.emplace();
  }

  static core::Result<void> take_variables(const std::string& path, const std::string& text,
                                           StackInputs& inputs) {
    const Json json = core::json_or_null<Json>(text);
    if (!json.is_object()) return refuse_file(path, "the file must contain a JSON object");
    TRY(inputs.variables, read_texts(json, path));
    for (auto& [name, value] : inputs.variables) {
      TRY(value, read_sealed(path + ", " + name, value));
    }
    return {};
  }

  static core::Result<void> take_replicas(const std::string& path, const std::string& text,
                                          StackInputs& inputs) {
    const Json json = core::json_or_null<Json>(text);
    if (!json.is_object()) return refuse_file(path, "the file must contain a JSON object");
    for (const auto& [service, count] : json.items()) {
      if (!count.is_number_unsigned() ||
          count.get<std::uint64_t>() > std::numeric_limits<std::uint32_t>::max()) {
        return refuse_file(path, "'{}' must be a number of replicas", service);
      }
      inputs.replicas[service] = count.get<std::uint32_t>();
    }
    return {};
  }

  static core::Result<void> take_file(const std::string& path, std::string_view rest,
                                      const core::TreeFile& file, bool is_sealed,
                                      StackInputs& inputs) {
    const auto beside = from_git_path(rest);
    if (!beside) return refuse_file(path, "the path is not valid for a file of a stack");
    StackFile taken{
        .content = file.content, .is_sealed = is_sealed, .is_executable = file.is_executable};
    if (is_sealed) {
      TRY(taken.content, read_sealed(path, file.content));
    }
    if (inputs.files.emplace(*beside, std::move(taken)).second) return {};
    return refuse_file(path,
                       "the backup has both an encrypted and an unencrypted copy of this file");
  }

  Backup backup_;
};

}  // namespace

core::Result<BackupStamp> read_stamp(const core::FileTree& files) {
  if (!files.contains(kStampFile)) {
    return core::fail(
        Errc::not_found,
        fmt::format("{} is missing, so the branch is not a cluster backup", kStampFile));
  }
  TRY(const Json json, read_json(files, kStampFile));
  TRY(const std::uint64_t layout, read_number(json, "layout"));
  if (layout != kBackupLayout) {
    return core::fail(
        Errc::invalid,
        fmt::format(
            "{}: the backup has layout version {}, but this release supports only version {}",
            kStampFile, layout, kBackupLayout));
  }
  BackupStamp stamp;
  TRY(const std::string cluster, read_text(json, "cluster"));
  const auto identity = core::parse_cluster_identity(cluster);
  if (!identity) return refuse_file(kStampFile, "'cluster' must be 32 hexadecimal digits");
  stamp.cluster = *identity;
  TRY(stamp.name, read_text(json, "name"));
  TRY(stamp.generation, read_number(json, "generation"));
  TRY(stamp.entry, read_number(json, "entry"));
  return stamp;
}

core::Result<Backup> read_backup(const core::FileTree& files) {
  TRY_VOID(read_stamp(files));  // What is no backup is not blamed for its parts.
  BackupReader reader;
  for (const auto& [path, file] : files) TRY_VOID(reader.take(path, file));
  return reader.finish(files);
}

}  // namespace container
