#include "containers/model/volume_backups/quotas.h"

#include <fmt/format.h>

#include "containers/model/volume_backups/backup_schedule.h"
#include "containers/model/volume_jobs/job_status.h"
#include "containers/model/volumes/volume_table.h"

namespace container {

core::Result<SetVolumePolicy> plan_quota(const State& state, const std::string& volume,
                                         std::uint64_t bytes) {
  TRY_VOID(state.cluster.require(feature::kVolumeBackups));
  const std::string name = volume_at(state.volumes, volume);
  const auto copies = copies_of(state.volumes, name);
  if (copies.empty()) {
    return core::fail(core::Errc::not_found, fmt::format("volume '{:.250}' does not exist", volume),
                      "see `clouduler volume ls`");
  }
  if (bytes != 0 && (bytes < kMinQuotaBytes || bytes > kMaxQuotaBytes)) {
    return core::fail(core::Errc::invalid,
                      fmt::format("a quota of {} bytes must be from 1MiB to 1024PiB", bytes));
  }
  SetVolumePolicy command{.volume = name};
  command.quota_bytes = (bytes + kQuotaUnitBytes - 1) / kQuotaUnitBytes * kQuotaUnitBytes;
  if (bytes == 0 && policy_of(state, name).quota_bytes) return command;
  const auto& [key, row] = copies.front();
  if (!is_cephfs_drive(state, row.storage.drive)) {
    return core::fail(core::Errc::conflict,
                      fmt::format("volume {} is on {}, and only a drive of the type cephfs can "
                                  "enforce a quota",
                                  name, location_text(key, row.storage)),
                      "move it there with `clouduler volume move`");
  }
  if (row.storage.path.empty()) {
    return core::fail(core::Errc::conflict,
                      fmt::format("volume {} is the whole drive {}, where a quota would also limit "
                                  "all other volumes",
                                  name, row.storage.drive));
  }
  return command;
}

bool can_enforce_quota(const State& state, const VolumeRow& row) {
  return row.phase == VolumePhase::present && !row.storage.path.empty() &&
         is_cephfs_drive(state, row.storage.drive);
}

std::string quota_keeper_of(const State& state, const std::string& volume) {
  const auto row = state.volumes.rows.find({volume, ""});
  if (row == state.volumes.rows.end() || !can_enforce_quota(state, row->second)) return "";
  return choose_node(state, row->first, row->second.storage, "");
}

}  // namespace container
