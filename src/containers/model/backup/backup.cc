#include "containers/model/backup/backup.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/check.h"
#include "containers/model/backup/layout.h"
#include "containers/model/backup/network_backup.h"
#include "containers/model/backup/volume_backup.h"
#include "containers/model/https/proxy_stack.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volume_backups/backup_settings.h"

namespace container {
namespace {

core::Result<void> open_text(const SecretBox& secrets, const std::string& place,
                             const std::string& file, std::string& text) {
  auto opened = secrets.open(place, text);
  if (!opened) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("{}: cannot decrypt the file with this backup's key; the file is "
                                  "corrupt or belongs to another backup",
                                  file));
  }
  text = std::move(*opened);
  return {};
}

core::Result<void> open_inputs(const SecretBox& secrets, const std::string& stack,
                               StackInputs& inputs) {
  const StackFolder folder(stack);
  for (auto& [name, value] : inputs.variables) {
    TRY_VOID(open_text(secrets, place_of_variable(stack, name),
                       fmt::format("{}, {}", folder.variables(), name), value));
  }
  for (auto& [path, file] : inputs.files) {
    if (!file.is_sealed) continue;
    TRY_VOID(
        open_text(secrets, place_of_file(stack, path), folder.sealed_file(path), file.content));
    file.is_sealed = false;
  }
  return {};
}

}  // namespace

Backup backup_of(const State& state) {
  // A stamp from the future would make needs_commit() refuse the backups that follow it.
  CHECK(state.backup.changed <= state.applied);
  // Without a recovery key, the secrets in the repository could never be decrypted.
  CHECK(state.backup.place.url.empty() || !state.recovery.public_key.empty());
  Backup backup;
  backup.stamp = {.cluster = state.cluster.identity,
                  .name = state.cluster.label,
                  .generation = state.cluster.generation,
                  .entry = core::raw(state.backup.changed)};
  backup.sealing_key = state.recovery.sealing_key;
  for (auto& [name, value] : named_values(state.settings)) backup.failover[name] = value;
  // Earlier releases refuse to restore a setting that they do not know.
  if (state.settings.is_stop_grace_set) backup.failover[kExplicitGraceKey] = "true";
  if (state.settings.drive_timeout_ms == 0) backup.failover.erase("drive_timeout");
  backup.default_drive = state.default_drive;
  for (const auto& [file, row] : state.files) {
    (file.is_secret ? backup.secrets : backup.configs)[file.name] = row.text;
  }
  for (const auto& [name, row] : state.stacks) {
    if (row.cause.kind == DeployCause::Kind::run) continue;
    if (name == kProxyStack && has_proxy_stack(state)) continue;  // It follows from `https`.
    backup.stacks[name] = {
        .source = row.source,
        .inputs = row.inputs,
        .state = {row.is_stopped, row.stopped, row.follows_sources, row.spec.has_compose_defaults,
                  row.spec.has_failover_defaults()}};
    for (const auto& [key, service] : row.spec.services) {
      if (!service.digest.empty()) backup.stacks[name].images[key] = image_of(service);
    }
  }
  add_networks_to_backup(state, backup);
  if (state.https.settings.is_enabled) backup.https = state.https.settings;
  backup.volumes = saved_volumes(state.volumes);
  if (state.volume_backups.settings != VolumeBackupSettings()) {
    backup.volume_backups = backup_setting_texts(state.volume_backups.settings);
  }
  return backup;
}

core::Result<Backup> open_backup(Backup backup, const SecretBox& secrets) {
  for (auto& [name, text] : backup.secrets) {
    TRY_VOID(open_text(secrets, place_of("", name), kSecretsFolder + name, text));
  }
  for (auto& [name, stack] : backup.stacks) {
    if (stack.inputs) TRY_VOID(open_inputs(secrets, name, *stack.inputs));
  }
  open_seed_digests(backup.volumes, secrets);
  return backup;
}

}  // namespace container
