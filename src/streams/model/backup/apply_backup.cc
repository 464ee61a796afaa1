#include <algorithm>
#include <utility>

#include "base/core/check.h"
#include "streams/model/backup/backup_rules.h"
#include "streams/model/features.h"
#include "streams/model/state/apply_areas.h"

namespace stream {
namespace {

bool has_backup_format(const View& state) {
  return state.nodes.cluster.supports(feature::kBackups);
}

bool allows_partial_backups(const View& state) {
  return state.nodes.cluster.supports(feature::kPartialBackups);
}

bool is_valid_backup(const CompletedBackup& backup) {
  return !backup.id.empty() && backup.id.size() <= kMaxBackupIdBytes &&
         backup.location.size() <= kMaxBackupTextBytes;
}

}  // namespace

cmdlog::Outcome apply_one(View& state, const BeginBackup& command) {
  if (!has_backup_format(state) || (!command.skipped.empty() && !allows_partial_backups(state))) {
    return {.verdict = cmdlog::Verdict::invalid};
  }
  if (!why_backup_must_wait(state, command.skipped).empty()) {
    return {.verdict = cmdlog::Verdict::changed_since};
  }

  std::erase_if(state.backups.running,
                [&state](const auto& one) { return !state.nodes.is_live(one.second.coordinator); });
  CHECK(state.backups.running.size() < kMaxRunningBackups);
  // A node keeps only one cut.
  for (const auto& other : state.backups.running) CHECK(other.second.pending.empty());
  RunningBackup backup{.coordinator = command.life, .began_ms = command.at_ms};
  // An incarnation without a WAL has acknowledged no records.
  for (const cluster::LifeRow& row : state.nodes.lives) {
    if (state.nodes.is_live(row.life)) backup.pending.push_back(row.life);
  }
  if (backup.pending.empty()) backup.next_object = state.next_object;
  const core::Index index = next(state.applied);
  state.backups.running.insert_or_assign(index, std::move(backup));
  return {.verdict = cmdlog::Verdict::applied, .value = core::raw(index)};
}

cmdlog::Outcome apply_one(View& state, const ReportBackupCut& command) {
  const std::size_t max_corrupt = allows_partial_backups(state) ? kMaxBackupCorruptStreams : 0;
  if (!has_backup_format(state) || command.failure.size() > kMaxBackupTextBytes ||
      command.corrupt.size() > max_corrupt) {
    return {.verdict = cmdlog::Verdict::invalid};
  }
  const auto found = state.backups.running.find(command.backup);
  if (found == state.backups.running.end()) return {.verdict = cmdlog::Verdict::not_found};
  RunningBackup& backup = found->second;
  if (std::erase(backup.pending, command.life) == 0) return {.verdict = cmdlog::Verdict::redundant};

  if (backup.pending.empty()) backup.next_object = state.next_object;
  if (!command.failure.empty()) state.backups.running.erase(found);
  return {};
}

cmdlog::Outcome apply_one(View& state, const EndBackup& command) {
  if (!has_backup_format(state) || (command.completed && !is_valid_backup(*command.completed))) {
    return {.verdict = cmdlog::Verdict::invalid};
  }
  const auto found = state.backups.running.find(command.backup);
  if (found == state.backups.running.end()) return {.verdict = cmdlog::Verdict::redundant};
  const RunningBackup& backup = found->second;
  if (backup.coordinator != command.life || (command.completed && !backup.pending.empty())) {
    return {.verdict = cmdlog::Verdict::invalid};
  }

  state.backups.running.erase(found);
  if (!command.completed) return {};
  std::vector<CompletedBackup>& completed = state.backups.completed;
  if (completed.size() >= kMaxCompletedBackups) completed.erase(completed.begin());
  completed.push_back(*command.completed);
  return {};
}

}  // namespace stream
