#include "containers/service/api/json/backups_json.h"

#include "base/core/check.h"
#include "containers/model/volume_backups/backup_schedule.h"
#include "containers/model/volume_backups/backup_settings.h"

namespace drivers {

api::VolumeBackup volume_backup_of(const container::State& state, const container::VolumeKey& key,
                                   core::WallMs now_ms) {
  const container::BackupRule rule = backup_rule_of(state, key);
  const container::BackupStatus status = backup_status_of(state, key, now_ms);
  const container::SavedSnapshot& last = status.record.last;
  return {.state = name_of(status.health),
          .method = name_of(rule.method),
          .command = rule.command,
          .last_at = time_text(last.at_ms),
          .snapshot = unless_empty(last.id),
          .bytes = last.id.empty() ? std::nullopt : std::optional(last.bytes),
          .next_at = time_text(status.due_ms),
          .error = unless_empty(status.record.problem)};
}

api::VolumeBackupSettings volume_backup_settings(const container::State& state) {
  // The model spells the names, because the git backup stores them too.
  const ApiJson texts = backup_setting_texts(state.volume_backups.settings);
  const auto settings = core::read_request<api::VolumeBackupSettings>(texts);
  CHECK(settings.has_value());
  return *settings;
}

}  // namespace drivers
