#include "containers/model/backup/volume_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/core/encoding/base64.h"
#include "base/core/json/json_reader.h"
#include "base/core/json/message_codec.h"
#include "containers/model/backup/json_fields.h"
#include "containers/model/backup/layout.h"
#include "containers/model/compose/paths.h"
#include "containers/model/state/names.h"
#include "containers/model/volume_backups/backup_settings.h"
#include "containers/model/volumes/volume_table.h"

namespace container {
namespace {

constexpr std::size_t kMaxSavedText = 8192;  // An address can contain a path of 4096 bytes.

constexpr std::array kSavedKinds{VolumeKind::named, VolumeKind::anonymous, VolumeKind::image,
                                 VolumeKind::bind, VolumeKind::drive_path};

/// A retiring row still names the storage of its successor, which a restore must not call retired.
bool is_saved(const VolumeRow& row) {
  if (row.phase == VolumePhase::expected) return row.is_inferred;
  return row.phase != VolumePhase::retiring && row.phase != VolumePhase::deleting;
}

/// No stack has the empty name, so this is no file's place.
std::string place_of_seed(const VolumeKey& key) {
  return place_of_file("", key.name);
}

bool is_saved_name(const std::string& name) {
  return !name.empty() && name.size() <= kMaxSavedText && name.find('\0') == std::string::npos;
}

/// Volume plugins accept more characters than Docker's own driver.
bool is_docker_volume_name(const std::string& name) {
  return is_saved_name(name) && name.front() != '.';
}

api::SavedVolume saved_row_message(const VolumeKey& key, const VolumeRow& row) {
  Words users;
  for (const InstanceKey& user : row.users) users.push_back(text_of(user));
  return {.name = key.name,
          .type = name_of(row.kind),
          .stack = row.stack,
          .node = key.node,
          .drive = row.storage.drive,
          .path = row.storage.path,
          .users = std::move(users),
          .target = row.target,
          .image = row.image,
          .seed_source = row.seed.source,
          .seed_digest = row.seed.digest,
          .inferred = row.is_inferred,
          .driver = row.has_driver,
          .retired = row.is_retired()};
}

/// Unlike parse_instance_key(), this accepts the slot 0 of a global service.
std::optional<InstanceKey> parse_volume_user(const std::string& text) {
  if (!text.ends_with(".0")) return parse_instance_key(text);
  auto user = parse_instance_key(text.substr(0, text.size() - 1) + "1");
  if (user) user->slot = 0;
  return user;
}

core::Result<VolumeRows::value_type> read_saved_row(const api::SavedVolume& saved,
                                                    std::string place) {
  FieldReader in(BackupJson::object(), std::move(place));
  const auto text = [&in](const std::string& value, const char* field) {
    in.expect(value.size() <= kMaxSavedText, field, "at most 8192 bytes long");
    return value;
  };
  const VolumeKey key{text(saved.name, "name"), text(saved.node, "node")};
  VolumeRow row{
      .phase = saved.retired ? VolumePhase::retired : VolumePhase::missing,
      .storage = {text(saved.drive, "drive"), text(saved.path, "path")},
      .stack = text(saved.stack, "stack"),
      .target = text(saved.target, "target"),
      .image = text(saved.image, "image"),
      .is_inferred = saved.inferred,
      .seed = {text(saved.seed_source, "seed_source"), text(saved.seed_digest, "seed_digest")},
      .has_driver = saved.driver};
  const std::string& type = saved.type.text;
  const auto* kind =
      std::ranges::find_if(kSavedKinds, [&type](VolumeKind one) { return type == name_of(one); });
  if (in.expect(kind != kSavedKinds.end(), "type", "named, anonymous, image, bind or drive-path")) {
    row.kind = *kind;
  }
  in.expect(is_saved_name(key.name), "name", "the volume's name");
  // `#NUMBER` stands for a node that was removed before the cluster had volume rows.
  const bool has_node =
      is_node_name(key.node) || key.node.starts_with('#') || key.node == kUnknownNode;
  const Storage& storage = row.storage;
  in.expect(has_node || (key.node.empty() && !storage.drive.empty()), "node", "a node's name");
  if (storage.drive.empty()) {
    in.expect(is_docker_volume_name(storage.path), "path", "the name of a Docker volume");
  } else {
    in.expect(is_node_name(storage.drive), "drive", "a drive's name");
    in.expect(compose::normalised(storage.path) == storage.path, "path",
              "a relative path without '.' and '..'");
  }
  for (const std::string& user : saved.users) {
    const auto instance = parse_volume_user(user);
    in.expect(instance.has_value(), "users", "a list of instances such as shop.db.1");
    if (instance) row.users.push_back(*instance);
  }
  TRY_VOID(in.finish());
  return VolumeRows::value_type(key, std::move(row));
}

core::Result<StackStateBackup> read_saved_state(const std::string& path, const std::string& text) {
  FieldReader in(core::json_or_null<BackupJson>(text), path);
  StackStateBackup state{in.flag("stopped"), in.words("stopped_services"),
                         in.flag("follows_sources"),
                         in.has("compose_defaults") && in.flag("compose_defaults"),
                         in.has("failover_defaults") && in.flag("failover_defaults")};
  TRY_VOID(in.finish());
  return state;
}

api::SavedPolicy saved_policy_message(const VolumePolicy& policy) {
  const BackupRule& rule = policy.backup;
  api::SavedPolicy saved{
      .command = rule.command, .service = rule.service, .quota_bytes = policy.quota_bytes};
  if (rule.method != BackupMethod::unset) saved.method = name_of(rule.method);
  return saved;
}

core::Result<VolumePolicy> read_saved_policy(const api::SavedPolicy& saved, std::string place) {
  FieldReader in(BackupJson::object(), std::move(place));
  VolumePolicy policy{.backup = {.command = saved.command, .service = saved.service},
                      .quota_bytes = saved.quota_bytes};
  if (saved.method) {
    const auto method = parse_backup_method(*saved.method);
    in.expect(method.has_value(), "method", "snapshot, stop, command or none");
    policy.backup.method = method.value_or(BackupMethod::unset);
  }
  in.expect(check_backup_rule(policy.backup).has_value(), "command", "valid for the method");
  TRY_VOID(in.finish());
  return policy;
}

core::Result<Texts> read_saved_backup_settings(const std::string& text) {
  const auto object = core::json_or_null<BackupJson>(text);
  FieldReader in(object, kVolumeBackupsFile);
  TRY_VOID(in.finish());
  Texts texts;
  for (const auto& [name, value] : object.items()) texts[name] = in.text(name.c_str());
  TRY_VOID(in.finish());
  return texts;
}

/// Adds the aliases and policies of `from` whose volumes `to` has.
void copy_aliases(const VolumeTable& from, VolumeTable& to) {
  for (const auto& [name, policy] : from.policies) {
    if (copies_of(to, name).empty()) continue;
    to.policies[name] = {.backup = policy.backup, .quota_bytes = policy.quota_bytes};
  }
  for (const auto& [address, name] : from.aliases) {
    if (!copies_of(to, name).empty()) to.aliases.emplace(address, name);
  }
}

/// The cluster's name for a saved volume; empty: the cluster does not have the volume.
std::string known_name(const VolumeTable& table, const VolumeKey& key, const VolumeRow& saved) {
  for (const std::string& address : {key.name, address_of(saved.storage)}) {
    std::string name = volume_at(table, address);
    if (!copies_of(table, name).empty()) return name;
  }
  return "";
}

}  // namespace

VolumeTable saved_volumes(const VolumeTable& table) {
  VolumeTable saved;
  for (const auto& [key, row] : table.rows) {
    if (!is_saved(row)) continue;
    saved.rows[key] = {.kind = row.kind,
                       .phase = row.is_retired() ? VolumePhase::retired : VolumePhase::missing,
                       .storage = row.storage,
                       .stack = row.stack,
                       .users = row.users,
                       .target = row.target,
                       .image = row.image,
                       .is_inferred = row.is_inferred,
                       .seed = {row.seed.source, row.seed.digest},
                       .has_driver = row.has_driver};
  }
  copy_aliases(table, saved);
  return saved;
}

void seal_seed_digests(VolumeTable& saved, const SecretBox& secrets) {
  for (auto& [key, row] : saved.rows) {
    if (row.seed.digest.empty()) continue;
    const std::string digest = std::exchange(row.seed.digest, "");
    core::append_base64(secrets.seal(place_of_seed(key), digest), row.seed.digest);
  }
}

void open_seed_digests(VolumeTable& saved, const SecretBox& secrets) {
  for (auto& [key, row] : saved.rows) {
    if (row.seed.digest.empty()) continue;
    const std::string sealed = core::decode_base64(row.seed.digest).value_or("");
    row.seed.digest = secrets.open(place_of_seed(key), sealed).value_or("");
  }
}

api::SavedVolumes volumes_message(const VolumeTable& saved) {
  api::SavedVolumes message{.aliases = saved.aliases};
  for (const auto& [key, row] : saved.rows) message.volumes.push_back(saved_row_message(key, row));
  for (const auto& [name, policy] : saved.policies) {
    message.policies.emplace(name, saved_policy_message(policy));
  }
  return message;
}

core::Result<VolumeTable> read_saved_volumes(const api::SavedVolumes& message,
                                             const std::string& place) {
  FieldReader in(BackupJson::object(), place);
  VolumeTable saved;
  for (const api::SavedVolume& one : message.volumes) {
    const std::string row_place = fmt::format("{}, volume {}", place, saved.rows.size() + 1);
    TRY(const auto row, read_saved_row(one, row_place));
    const auto others = copies_of(saved, row.first.name);
    const bool fits = others.empty() || others.front().second.storage == row.second.storage;
    if (fits && saved.rows.insert(row).second) continue;
    return core::fail(core::Errc::corrupt,
                      fmt::format("{}: '{}' is listed twice for one node, or with two paths",
                                  row_place, row.first.name));
  }
  saved.aliases = message.aliases.value_or(Texts());
  for (const auto& [address, name] : saved.aliases) {
    in.expect(is_saved_name(address) && !copies_of(saved, name).empty(), "aliases",
              "a map from addresses to the names of listed volumes");
  }
  for (const auto& [name, policy] : message.policies) {
    in.expect(!copies_of(saved, name).empty(), "policies", "a map from listed volumes to objects");
    TRY(saved.policies[name],
        read_saved_policy(policy, fmt::format("{}, policy of {:.250}", place, name)));
  }
  TRY_VOID(in.finish());
  return saved;
}

void write_volume_files(const Backup& backup, core::FileTree& files) {
  if (!backup.volumes.rows.empty()) {
    files[kVolumesFile] = json_tree_file(core::json_of(volumes_message(backup.volumes)));
  }
  if (!backup.volume_backups.empty()) {
    files[kVolumeBackupsFile] = json_tree_file(BackupJson(backup.volume_backups));
  }
  for (const auto& [name, stack] : backup.stacks) {
    if (stack.state == StackStateBackup()) continue;
    BackupJson state{{"stopped", stack.state.is_stopped},
                     {"stopped_services", stack.state.stopped_services},
                     {"follows_sources", stack.state.follows_sources}};
    if (stack.state.has_compose_defaults) state["compose_defaults"] = true;
    if (stack.state.has_failover_defaults) state["failover_defaults"] = true;
    files[StackFolder(name).state()] = json_tree_file(state);
  }
}

core::Result<void> read_volume_files(const core::FileTree& files, Backup& backup) {
  if (const auto file = files.find(kVolumesFile); file != files.end()) {
    const auto message =
        core::read_request<api::SavedVolumes>(core::json_or_null<BackupJson>(file->second.content));
    if (!message) {
      return core::fail(core::Errc::corrupt,
                        fmt::format("{}: {}", kVolumesFile, message.error().context));
    }
    TRY(backup.volumes, read_saved_volumes(*message, kVolumesFile));
  }
  if (const auto file = files.find(kVolumeBackupsFile); file != files.end()) {
    TRY(backup.volume_backups, read_saved_backup_settings(file->second.content));
  }
  for (auto& [name, stack] : backup.stacks) {
    const auto file = files.find(StackFolder(name).state());
    if (file == files.end()) continue;
    TRY(stack.state, read_saved_state(file->first, file->second.content));
  }
  return {};
}

VolumeTable volumes_of_stacks(const VolumeTable& saved, const std::set<std::string>& stacks) {
  VolumeTable selected;
  const auto is_selected = [&stacks](const InstanceKey& user) {
    return stacks.contains(user.stack);
  };
  for (const auto& [key, row] : saved.rows) {
    if (!stacks.contains(row.stack) && std::ranges::none_of(row.users, is_selected)) continue;
    const auto copies = copies_of(saved, key.name);
    selected.rows.insert(copies.begin(), copies.end());
  }
  copy_aliases(saved, selected);
  return selected;
}

std::vector<SetVolumePolicy> plan_policy_restore(const State& state, const VolumeTable& saved) {
  std::vector<SetVolumePolicy> commands;
  for (const auto& [saved_name, policy] : saved.policies) {
    const auto& [key, row] = copies_of(saved, saved_name).front();
    const std::string known = known_name(state.volumes, key, row);
    const std::string& name = known.empty() ? saved_name : known;
    if (state.volumes.policies.contains(name) || policy == VolumePolicy()) continue;
    commands.push_back({name, policy.backup, policy.quota_bytes});
  }
  return commands;
}

VolumeChanges plan_volume_restore(const State& state, const VolumeTable& saved) {
  const VolumeTable& table = state.volumes;
  VolumeChanges changes{.seen = state.applied};
  Texts names;  // The name that each saved volume has in the cluster.
  for (const auto& [key, row] : saved.rows) {
    const std::string known = known_name(table, key, row);
    names[key.name] = known.empty() ? key.name : known;
    if (known.empty()) changes.put.emplace(key, row);
  }
  const auto add_alias = [&](const std::string& address, const std::string& name) {
    const bool is_taken = table.aliases.contains(address) || !copies_of(table, address).empty();
    if (!is_taken && address != name) changes.aliases.emplace(address, name);
  };
  for (const auto& [saved_name, name] : names) add_alias(saved_name, name);
  for (const auto& [address, name] : saved.aliases) {
    // Since the backup, the instance may have left its volume behind or handed it to a successor.
    const auto& [key, row] = copies_of(saved, name).front();
    const bool is_of_instance = !row.target.empty() && address.ends_with(":" + row.target);
    if (!is_of_instance || changes.put.contains(key)) add_alias(address, names.at(name));
  }
  return changes;
}

}  // namespace container
