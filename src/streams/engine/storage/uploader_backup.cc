#include <utility>

#include "base/log/entry.h"
#include "streams/engine/storage/uploader.h"
#include "streams/model/backup/backup_rules.h"
#include "streams/model/features.h"

// The uploader's part in an online backup: it commits exactly the cut, and then reports that.

namespace drivers {

void Uploader::watch_backups() {
  const std::weak_ptr<void> alive = alive_;
  context_.ports.proposer.on_entry([this, alive](const Proposer::AppliedEntry& entry) {
    if (alive.expired()) return;
    follow_backups(entry.state);
    note_waiting_backup(entry.payload);
  });
  context_.active.before_erase = [this, alive](const ActiveStream& stream) {
    if (!alive.expired() && cut_) cut_->keep(stream);
  };
  // A backup may have begun since OpenWal. No record has become durable since then.
  const auto backup = stream::pending_backup_of(*context_.view(), context_.life);
  if (!backup) return;
  cut_.emplace(*backup);
  context_.upload_wanted.notify_all();
}

void Uploader::follow_backups(const stream::View& state) {
  const auto backup = stream::pending_backup_of(state, context_.life);
  if (!backup) return cut_.reset();
  if (!cut_ || cut_->backup() != *backup) {
    cut_.emplace(*backup);
    is_backup_waiting_ = true;
    finished_.notify_all();
    if (*backup != state.applied) {
      cut_->fail("it fell behind the command log and skipped the start of the backup");
    }
  }
  context_.upload_wanted.notify_all();
}

/// Below kPartialBackups, BeginBackup is rejected until the records of earlier WALs are uploaded.
void Uploader::note_waiting_backup(std::string_view entry) {
  if (earlier_.empty() || !has_work()) return;
  const auto command = cmdlog::decode_entry<stream::Command>(cmdlog::Service::stream, entry);
  if (!command || !std::holds_alternative<stream::BeginBackup>(*command)) return;
  is_backup_waiting_ = true;
  context_.upload_wanted.notify_all();
}

const ActiveStream* Uploader::source(core::StreamId id) {
  const ActiveStream* kept = cut_ ? cut_->kept(id) : nullptr;
  return kept != nullptr ? kept : context_.active.find(id);
}

bool Uploader::needs_upload(core::StreamId id) {
  if (!cut_) return context_.active.dirty().contains(id);
  const ActiveStream* stream = source(id);
  return stream != nullptr && !stream->is_set_aside && cut_->needs_upload(*stream);
}

/// Records after the cut are uploaded only once the command log has the report.
ports::Task<core::Result<void>> Uploader::report_cut() {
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
