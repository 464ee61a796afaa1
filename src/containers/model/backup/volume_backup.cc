#include "containers/model/backup/volume_backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/core/encoding/base64.h"
#include "base/core/json/json_reader.h"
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

BackupJson saved_row_object(const VolumeKey& key, const VolumeRow& row) {
  BackupJson object{{"name", key.name}, {"type", name_of(row.kind)}};
  const auto add = [&object](const char* field, const std::string& text) {
    if (!text.empty()) object[field] = text;
  };
  add("stack", row.stack);
  add("node", key.node);
  add("drive", row.storage.drive);
  object["path"] = row.storage.path;
  for (const InstanceKey& user : row.users) object["users"].push_back(text_of(user));
  add("target", row.target);
  add("image", row.image);
  add("seed_source", row.seed.source);
  add("seed_digest", row.seed.digest);
  if (row.is_inferred) object["inferred"] = true;
  if (row.has_driver) object["driver"] = true;
  if (row.is_retired()) object["retired"] = true;
  return object;
}

/// Unlike parse_instance_key(), this accepts the slot 0 of a global service.
std::optional<InstanceKey> parse_volume_user(const std::string& text) {
  if (!text.ends_with(".0")) return parse_instance_key(text);
  auto user = parse_instance_key(text.substr(0, text.size() - 1) + "1");
  if (user) user->slot = 0;
  return user;
}

core::Result<VolumeRows::value_type> read_saved_row(const BackupJson& object, std::string place) {
  FieldReader in(object, std::move(place));
  const auto text = [&in](const char* field) {
    std::string value = in.has(field) ? in.text(field) : "";
    in.expect(value.size() <= kMaxSavedText, field, "at most 8192 bytes long");
    return value;
  };
  const VolumeKey key{text("name"), text("node")};
  VolumeRow row{.storage = {text("drive"), text("path")},
                .stack = text("stack"),
                .target = text("target"),
                .image = text("image"),
                .is_inferred = in.has("inferred") && in.flag("inferred"),
                .seed = {text("seed_source"), text("seed_digest")}};
  row.phase = in.has("retired") && in.flag("retired") ? VolumePhase::retired : VolumePhase::missing;
  const std::string type = text("type");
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
  for (const std::string& user : in.has("users") ? in.words("users") : Words()) {
    const auto instance = parse_volume_user(user);
    in.expect(instance.has_value(), "users", "a list of instances such as shop.db.1");
    if (instance) row.users.push_back(*instance);
  }
  row.has_driver = in.has("driver") && in.flag("driver");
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

BackupJson saved_policy_object(const VolumePolicy& policy) {
  BackupJson object = BackupJson::object();
  const BackupRule& rule = policy.backup;
  if (rule.method != BackupMethod::unset) object["method"] = name_of(rule.method);
  if (!rule.command.empty()) object["command"] = rule.command;
  if (!rule.service.empty()) object["service"] = rule.service;
  if (policy.quota_bytes) object["quota_bytes"] = *policy.quota_bytes;
  return object;
}

core::Result<VolumePolicy> read_saved_policy(const BackupJson& object, std::string place) {
  FieldReader in(object, std::move(place));
  VolumePolicy policy;
  if (in.has("method")) {
    const auto method = parse_backup_method(in.text("method"));
    in.expect(method.has_value(), "method", "snapshot, stop, command or none");
    policy.backup.method = method.value_or(BackupMethod::unset);
  }
  if (in.has("command")) policy.backup.command = in.words("command");
  if (in.has("service")) policy.backup.service = in.text("service");
  in.expect(check_backup_rule(policy.backup).has_value(), "command", "valid for the method");
  const BackupJson quota = in.field("quota_bytes");
  if (!quota.is_null() && in.expect(quota.is_number_unsigned(), "quota_bytes", "a number")) {
    policy.quota_bytes = quota.get<std::uint64_t>();
  }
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

BackupJson volumes_object(const VolumeTable& saved) {
  BackupJson rows = BackupJson::array();
  for (const auto& [key, row] : saved.rows) rows.push_back(saved_row_object(key, row));
  BackupJson object{{"volumes", std::move(rows)}, {"aliases", saved.aliases}};
  for (const auto& [name, policy] : saved.policies) {
    object["policies"][name] = saved_policy_object(policy);
  }
  return object;
}

core::Result<VolumeTable> read_volumes_object(const BackupJson& object, const std::string& place) {
  FieldReader in(object, place);
  const BackupJson rows = in.field("volumes");
  const BackupJson aliases = in.has("aliases") ? in.field("aliases") : BackupJson::object();
  const BackupJson policies = in.has("policies") ? in.field("policies") : BackupJson::object();
  in.expect(policies.is_object(), "policies", "an object");
  in.expect(rows.is_array(), "volumes", "a list");
  in.expect(aliases.is_object(), "aliases", "an object");
  TRY_VOID(in.finish());
  VolumeTable saved;
  for (const BackupJson& one : rows) {
    const std::string row_place = fmt::format("{}, volume {}", place, saved.rows.size() + 1);
    TRY(const auto row, read_saved_row(one, row_place));
    const auto others = copies_of(saved, row.first.name);
    const bool fits = others.empty() || others.front().second.storage == row.second.storage;
    if (fits && saved.rows.insert(row).second) continue;
    return core::fail(core::Errc::corrupt,
                      fmt::format("{}: '{}' is listed twice for one node, or with two paths",
                                  row_place, row.first.name));
  }
  for (const auto& [address, name] : aliases.items()) {
    const bool is_valid = is_saved_name(address) && name.is_string() &&
                          !copies_of(saved, name.get<std::string>()).empty();
    if (in.expect(is_valid, "aliases", "a map from addresses to the names of listed volumes")) {
      saved.aliases[address] = name.get<std::string>();
    }
  }
  for (const auto& [name, policy] : policies.items()) {
    in.expect(!copies_of(saved, name).empty(), "policies", "a map from listed volumes to objects");
    TRY(saved.policies[name],
        read_saved_policy(policy, fmt::format("{}, policy of {:.250}", place, name)));
  }
  TRY_VOID(in.finish());
  return saved;
}

void write_volume_files(const Backup& backup, core::FileTree& files) {
  if (!backup.volumes.rows.empty()) {
    files[kVolumesFile] = json_tree_file(volumes_object(backup.volumes));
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
    TRY(backup.volumes,
        read_volumes_object(core::json_or_null<BackupJson>(file->second.content), kVolumesFile));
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
