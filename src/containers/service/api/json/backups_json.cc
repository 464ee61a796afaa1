#include "containers/service/api/json/backups_json.h"

#include "containers/model/volume_backups/backup_schedule.h"
#include "containers/model/volume_backups/backup_settings.h"

namespace drivers {

ApiJson backup_status_json(const container::State& state, const container::VolumeKey& key,
                           core::WallMs now_ms) {
  const container::BackupRule rule = backup_rule_of(state, key);
  const container::BackupStatus status = backup_status_of(state, key, now_ms);
  const container::SavedSnapshot& last = status.record.last;
  return {{"state", name_of(status.health)},
          {"method", name_of(rule.method)},
          {"command", rule.command},
          {"last_at", time_json(last.at_ms)},
          {"snapshot", text_or_null(last.id)},
          {"bytes", last.id.empty() ? ApiJson() : ApiJson(last.bytes)},
          {"next_at", time_json(status.due_ms)},
          {"error", text_or_null(status.record.problem)}};
}

ApiJson backup_settings_json(const container::State& state) {
  return backup_setting_texts(state.volume_backups.settings);
}

}  // namespace drivers
