#include "streams/model/backup/backup_cut.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "base/core/check.h"
#include "streams/model/state/apply_areas.h"

namespace stream {
namespace {

/// Whether the command log has accepted a commit of the object. If all its streams were deleted
/// after the barrier, the object is marked for deletion at once, but only a commit sets its size.
bool was_committed(const View& after, const CommitObject& command) {
  const ObjectRow* row = after.objects.find(command.object);
  return row != nullptr && row->life == command.life && row->state != ObjectState::reserved &&
         row->bytes == command.bytes && row->bytes > 0;
}

/// Returns the parts of `command` that `cut` lacks, at the stream epochs of `cut`. A stream may
/// have been reopened or deleted since the barrier, and a command may arrive twice.
std::vector<StreamCommit> missing_commits(const View& cut, const CommitObject& command) {
  std::vector<StreamCommit> missing;
  for (StreamCommit commit : command.streams) {
    const StreamRow* row = cut.find(commit.stream);
    if (row == nullptr || row->owner != command.life) continue;
    commit.epoch = row->epoch;
    if (commit.extent && commit.extent->end <= row->end) commit.extent.reset();
    if (commit.extent || (commit.ended && !row->ended)) missing.push_back(std::move(commit));
  }
  return missing;
}

}  // namespace

BackupCut::BackupCut(const View& barrier)
    : view_(barrier),
      followed_(barrier.applied),
      pending_(barrier.backups.running.at(barrier.applied).pending) {
  view_.backups.running.clear();
  uploading_.insert(pending_.begin(), pending_.end());
  for (const cluster::LifeRow& row : barrier.nodes.lives) {
    if (!is_pending(row.life)) skipped_.insert(row.life.node);
  }
}

bool BackupCut::is_truncated(core::StreamId id, const StreamRow& row) const {
  if (row.deleted || row.ended) return false;
  return corrupt_.contains(id) ||
         (row.open && skipped_.contains(row.owner.node) && !uploading_.contains(row.owner));
}

bool BackupCut::is_pending(core::Life life) const {
  return std::find(pending_.begin(), pending_.end(), life) != pending_.end();
}

void BackupCut::follow(const Command& command, const View& after) {
  if (pending_.empty() || !failure_.empty()) return;
  if (after.applied != next(followed_)) {
    failure_ = "the coordinating node fell behind the command log and skipped entries";
    return;
  }
  followed_ = after.applied;
  for (const core::Life life : pending_) {
    if (after.nodes.is_live(life)) continue;
    failure_ = fmt::format("node {} stopped or restarted before it had uploaded its records",
                           core::raw(life.node));
    return;
  }
  if (const auto* commit = std::get_if<CommitObject>(&command)) add_commit(*commit, after);
  if (const auto* report = std::get_if<ReportBackupCut>(&command)) add_report(*report);
}

void BackupCut::add_commit(CommitObject command, const View& after) {
  if (!is_pending(command.life) || command.of != core::Life{}) return;
  const bool has_object = command.object != core::ObjectId{0};
  if (has_object && !was_committed(after, command)) return;
  command.streams = missing_commits(view_, command);
  if (command.streams.empty()) return;
  uploads_ += 1;

  if (has_object && !view_.objects.contains(command.object)) {  // Reserved after the barrier.
    const core::WallMs reserved_ms = after.objects.find(command.object)->reserved_ms;
    view_.objects.put(command.object, ObjectRow{.life = command.life, .reserved_ms = reserved_ms});
    view_.next_object = after.next_object;
  }
  if (apply_one(view_, command).verdict == cmdlog::Verdict::applied) return;
  failure_ = fmt::format(
      "the upload of node {} in command log entry {} does not continue the records of the backup",
      core::raw(command.life.node), core::raw(after.applied));
}

void BackupCut::add_report(const ReportBackupCut& report) {
  if (report.backup != view_.applied || !is_pending(report.life)) return;
  if (report.failure.empty()) {
    std::erase(pending_, report.life);
    corrupt_.insert(report.corrupt.begin(), report.corrupt.end());
  } else {
    failure_ = fmt::format("node {}: {}", core::raw(report.life.node), report.failure);
  }
}

bool BackupCut::drop_unused_objects(std::size_t rows) {
  CHECK(is_complete());  // A pending node could still commit a reserved object.
  std::vector<core::ObjectId> unused;
  for (auto at = view_.objects.from(next_unchecked_); at != std::default_sentinel && rows > 0;
       ++at, --rows) {
    const auto [id, row] = *at;
    if (row.state != ObjectState::committed) unused.push_back(id);
    next_unchecked_ = core::ObjectId{core::raw(id) + 1};
  }
  for (const core::ObjectId id : unused) view_.objects.erase(id);
  return view_.objects.from(next_unchecked_) == std::default_sentinel;
}

}  // namespace stream
