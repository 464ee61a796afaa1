#include "streams/engine/upload/backup_participant.h"

#include <utility>

#include "base/core/check.h"
#include "streams/model/backup/backup_rules.h"
#include "streams/model/features.h"

namespace drivers {

void BackupParticipant::start() {
  CHECK(!cut_);
  // A backup may have begun since OpenWal. No record has become durable since then.
  const auto backup = stream::pending_backup_of(*context_.view(), context_.life);
  if (backup) cut_.emplace(*backup);
}

bool BackupParticipant::follow(const stream::View& state) {
  const auto backup = stream::pending_backup_of(state, context_.life);
  if (!backup) cut_.reset();
  if (!backup || (cut_ && cut_->backup() == *backup)) return false;
  cut_.emplace(*backup);
  if (*backup != state.applied) {
    cut_->fail("it fell behind the command log and skipped the start of the backup");
  }
  return true;
}

const ActiveStream* BackupParticipant::source(core::StreamId id) {
  const ActiveStream* kept = cut_ ? cut_->kept(id) : nullptr;
  return kept != nullptr ? kept : context_.active.find(id);
}

bool BackupParticipant::needs_upload(core::StreamId id) {
  if (!cut_) return context_.active.dirty().contains(id);
  const ActiveStream* stream = source(id);
  return stream != nullptr && !stream->is_set_aside && cut_->needs_upload(*stream);
}

/// Records after the cut are uploaded only once the command log has the report.
ports::Task<core::Result<void>> BackupParticipant::report_cut() {
  CHECK(cut_.has_value());
  const auto may_be_partial =
      context_.view()->nodes.cluster.require(stream::feature::kPartialBackups);
  std::vector<core::StreamId> corrupt;
  for (const core::StreamId id : context_.damaged_streams) {
    const ActiveStream* stream = context_.active.find(id);
    if (stream == nullptr || !stream->damage) continue;
    if (!may_be_partial) {
      cut_->fail(*stream->damage + "; " + may_be_partial.error().context);
    } else if (corrupt.size() == stream::kMaxBackupCorruptStreams) {
      cut_->fail("too many streams have corrupt WAL records; " + *stream->damage);
    } else {
      corrupt.push_back(id);
    }
  }
  const core::Index backup = cut_->backup();
  const stream::Command command =
      stream::ReportBackupCut{context_.life, backup, cut_->failure(), std::move(corrupt)};
  CO_TRY_VOID(co_await context_.ports.proposer.propose_until_known(command));
  if (cut_ && cut_->backup() == backup) cut_.reset();
  co_return core::Result<void>{};
}

}  // namespace drivers
