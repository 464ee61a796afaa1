#include "streams/model/backup/backup_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/future_time.h"
#include "streams/model/features.h"

namespace stream {

const RunningBackup* find_running_backup(const View& view, core::Index backup) {
  const auto found = view.backups.running.find(backup);
  if (found == view.backups.running.end()) return nullptr;
  return view.nodes.is_live(found->second.coordinator) ? &found->second : nullptr;
}

std::vector<core::Life> plan_skipped_wals(const View& view, bool skips_all) {
  std::vector<core::Life> skipped;
  if (!view.nodes.cluster.supports(feature::kPartialBackups)) return skipped;
  for (const cluster::LifeRow& row : view.nodes.lives) {
    const bool is_replayed =
        std::ranges::any_of(view.nodes.lives, [&](const cluster::LifeRow& other) {
          return other.life.node == row.life.node && view.nodes.is_live(other.life);
        });
    if (!view.nodes.is_live(row.life) && (is_replayed || skips_all)) skipped.push_back(row.life);
  }
  return skipped;
}

std::string why_backup_must_wait(const View& view, const std::vector<core::Life>& skipped) {
  for (const cluster::LifeRow& row : view.nodes.lives) {
    if (view.nodes.is_live(row.life) || std::ranges::count(skipped, row.life) > 0) continue;
    return fmt::format(
        "the write-ahead log of node {} at epoch {} {} and may have acknowledged "
        "records; if this persists, check `clouduler admin nodes` and the server logs",
        core::raw(row.life.node), core::raw(row.life.epoch), kBackupAwaitsWal);
  }
  std::size_t running = 0;
  for (const auto& [index, backup] : view.backups.running) {
    if (!view.nodes.is_live(backup.coordinator)) continue;
    running += 1;
    if (backup.pending.empty()) continue;
    return fmt::format("another backup is starting and waits for node {} to upload its records",
                       core::raw(backup.pending.front().node));
  }
  if (running < kMaxRunningBackups) return "";
  return fmt::format("{} backups are running, which is the limit", running);
}

std::optional<core::Index> pending_backup_of(const View& view, core::Life life) {
  for (const auto& [index, backup] : view.backups.running) {
    const bool is_pending =
        std::find(backup.pending.begin(), backup.pending.end(), life) != backup.pending.end();
    if (is_pending && view.nodes.is_live(backup.coordinator)) return index;
  }
  return std::nullopt;
}

bool is_held_for_backup(const View& view, core::ObjectId id, const ObjectRow& row) {
  const auto& running = view.backups.running;
  return std::any_of(running.begin(), running.end(), [&](const auto& one) {
    const RunningBackup& backup = one.second;
    const bool may_be_in_cut = !backup.pending.empty() || id < backup.next_object;
    return row.doomed_at > one.first && may_be_in_cut && view.nodes.is_live(backup.coordinator);
  });
}

std::optional<core::WallMs> backup_age_ms(const View& view, core::WallMs now_ms) {
  const auto& completed = view.backups.completed;
  if (completed.empty()) return std::nullopt;
  core::WallMs newest_ms = 0;
  for (const CompletedBackup& one : completed) {
    // A backup with a wrong date must not hide that later backups are missing.
    if (core::is_from_the_future(one.began_ms, now_ms)) continue;
    newest_ms = std::max(newest_ms, one.began_ms);
  }
  // The coordinator's clock may be ahead of this node's.
  return now_ms > newest_ms ? now_ms - newest_ms : 0;
}

BackupFailure decode_backup_failure(std::string_view reason) {
  if (reason.ends_with(kBackupSuperseded)) return BackupFailure::superseded;
  if (reason.find(kBackupLacksSpace) != std::string_view::npos) return BackupFailure::lacks_space;
  if (reason.find(kBackupAwaitsWal) != std::string_view::npos) return BackupFailure::awaits_wal;
  return BackupFailure::other;
}

}  // namespace stream
