#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/engine/audit/object_inspection.h"
#include "streams/model/backup/backup_rules.h"
#include "streams/model/features.h"
#include "streams/model/object/data_object.h"
#include "streams/model/rejection_text.h"
#include "streams/node/backup/backup_coordinator.h"

// The coordinator's calls for clients.

namespace drivers {
namespace {

core::Result<void> check_backup_text(const char* name, const std::string& text, std::size_t limit) {
  if (!text.empty() && text.size() <= limit) return {};
  return core::fail(
      core::Errc::invalid,
      fmt::format("the backup's {} has {} bytes, but must have 1 to {}", name, text.size(), limit));
}

core::Result<void> check_backup_range(core::ObjectId object, const stream::ObjectRow* row,
                                      std::uint64_t position, std::uint64_t length) {
  if (row == nullptr) {
    return core::fail(core::Errc::not_found,
                      fmt::format("object {} is not part of this backup", raw(object)));
  }
  if (length == 0 || length > kMaxBackupReadBytes) {
    return core::fail(core::Errc::invalid, fmt::format("length is {}, but must be from 1 to {}",
                                                       length, kMaxBackupReadBytes));
  }
  if (position <= row->bytes && length <= row->bytes - position) return {};
  return core::fail(core::Errc::invalid,
                    fmt::format("{} bytes at position {} are outside object {}, which has {} bytes",
                                length, position, raw(object), row->bytes));
}

bool lists_completed_backup(const stream::View& view, const std::string& id) {
  const auto& completed = view.backups.completed;
  return std::any_of(completed.begin(), completed.end(),
                     [&id](const stream::CompletedBackup& one) { return one.id == id; });
}

std::string why_backup_was_rejected(const stream::View& view, cmdlog::Verdict verdict,
                                    const std::vector<core::Life>& skipped) {
  if (verdict != cmdlog::Verdict::changed_since) return stream::rejection_text(verdict);
  const std::string reason = stream::why_backup_must_wait(view, skipped);
  return reason.empty() ? "a recovery or the start of another backup was in progress" : reason;
}

/// A retry would cancel the newer backup, or keep deletions from freeing space.
core::Errc backup_failure_code(const std::string& reason) {
  const stream::BackupFailure failure = stream::decode_backup_failure(reason);
  const bool is_final =
      failure == stream::BackupFailure::superseded || failure == stream::BackupFailure::lacks_space;
  return is_final ? core::Errc::conflict : core::Errc::fenced;
}

}  // namespace

ports::Task<core::Result<void>> BackupCoordinator::check_format() {
  if (!view()->nodes.cluster.supports(stream::feature::kBackups)) {
    // The upgrade may have been finalized through another node a moment ago.
    const auto synced = co_await local_.proposer().sync();
    if (!synced) co_return core::fail(core::Errc::unavailable, synced.error().context);
  }
  co_return view()->nodes.cluster.require(stream::feature::kBackups);
}

ports::Task<core::Result<admin::BackupStatus>> BackupCoordinator::begin(
    admin::BeginBackupRequest request) {
  CO_TRY_VOID(check_backup_text("location", request.location, stream::kMaxBackupTextBytes));
  if (is_stopping_) co_return core::fail(core::Errc::unavailable, "this node is shutting down");
  CO_TRY_VOID(co_await check_format());
  for (auto& [index, session] : sessions_) {
    if (session.location != request.location) continue;
    // A delayed request must not stop the command that sent it.
    const bool is_own = request.run != 0 && request.run == session.request.run;
    fail(session,
         std::string(is_own ? "its client began another attempt" : stream::kBackupSuperseded));
  }
  CO_TRY_VOID(co_await end_failed());
  CO_TRY(const core::Index backup, co_await propose_begin(request.skip_unrecovered_wals));
  if (const auto found = sessions_.find(backup); found != sessions_.end()) {
    found->second.location = request.location;
    found->second.request = std::move(request);
  }
  co_return renew(backup);
}

ports::Task<core::Result<core::Index>> BackupCoordinator::propose_begin(
    bool skips_unrecovered_wals) {
  const auto skipped = stream::plan_skipped_wals(*view(), skips_unrecovered_wals);
  const stream::Command command = stream::BeginBackup{local_.life(), now_ms(), skipped};
  begins_ += 1;
  const auto outcome = co_await local_.proposer().propose(command);
  begins_ -= 1;
  if (!outcome && outcome.error().code == core::Errc::full) {
    co_return core::fail(core::Errc::conflict, "the backup cannot begin until space is freed: " +
                                                   outcome.error().context);
  }
  if (!outcome) co_return core::fail(core::Errc::unavailable, outcome.error().context);
  if (!outcome->holds()) {
    co_return core::fail(
        core::Errc::fenced,
        "the backup cannot begin: " + why_backup_was_rejected(*view(), outcome->verdict, skipped));
  }
  co_return core::Index{outcome->value};
}

core::Result<BackupCoordinator::Session*> BackupCoordinator::use(core::Index backup) {
  const auto found = sessions_.find(backup);
  if (found != sessions_.end() && found->second.image &&
      !found->second.request.allow_truncated_streams &&
      !found->second.image->contents.truncated_streams.empty()) {
    fail(found->second,
         "a stream has unreadable WAL records, and this client cannot make a partial backup; use "
         "the `clouduler` of the nodes' release");
  }
  if (found != sessions_.end() && !found->second.failure.empty()) {
    return core::fail(backup_failure_code(found->second.failure),
                      "the backup attempt has failed: " + found->second.failure);
  }
  if (found == sessions_.end() || stream::find_running_backup(*view(), backup) == nullptr) {
    return core::fail(core::Errc::fenced,
                      fmt::format("backup {} is not running on node {}: it has ended, the node has "
                                  "restarted, or the backup began on another node",
                                  raw(backup), raw(local_.life().node)));
  }
  found->second.renewed = local_.timers().now();
  return &found->second;
}

core::Result<admin::BackupStatus> BackupCoordinator::renew(core::Index backup) {
  TRY(const Session* session, use(backup));
  admin::BackupStatus status{.backup = raw(backup),
                             .state = session->image ? "ready" : "cutting",
                             .node = raw(local_.life().node),
                             .began_at_ms = session->began_ms,
                             .renew_within_ms = kBackupRenewal.count()};
  if (session->cut) {
    status.uploads = session->cut->uploads();
    for (const core::Life life : session->cut->pending()) {
      status.pending_nodes.push_back(raw(life.node));
    }
  }
  if (session->image) status.contents = session->image->contents;
  return status;
}

core::Result<std::shared_ptr<const BackupCoordinator::Image>> BackupCoordinator::image_of(
    core::Index backup) {
  TRY(const Session* session, use(backup));
  if (session->image) return session->image;
  return core::fail(core::Errc::conflict,
                    fmt::format("backup {} is not ready; renew it until it is", raw(backup)));
}

core::Result<core::Bytes> BackupCoordinator::snapshot_part(core::Index backup, std::uint64_t part) {
  TRY(const auto image, image_of(backup));
  if (part < image->parts.size()) return image->parts[part];
  return core::fail(core::Errc::invalid,
                    fmt::format("part is {}, but the snapshot has only parts 0 to {}", part,
                                image->parts.size() - 1));
}

ports::Task<core::Result<core::Bytes>> BackupCoordinator::read_object(core::Index backup,
                                                                      core::ObjectId object,
                                                                      std::uint64_t position,
                                                                      std::uint64_t length) {
  CO_TRY(const auto image, image_of(backup));
  const stream::ObjectRow* row = image->objects.find(object);
  CO_TRY_VOID(check_backup_range(object, row, position, length));
  if (reads_ >= kMaxBackupReads) {
    co_return core::fail(
        core::Errc::unavailable,
        fmt::format("{} backup reads are in progress, which is the limit", reads_));
  }
  const std::string name = name_of(stream::DataObject{local_.cluster(), row->life, object});
  reads_ += 1;
  auto bytes = co_await local_.store().get_range(name, position, length);
  reads_ -= 1;
  if (bytes && bytes->size() == length) co_return bytes;
  const bool is_lost = bytes || bytes.error().code == core::Errc::not_found ||
                       bytes.error().code == core::Errc::corrupt;
  if (!is_lost) co_return core::fail(core::Errc::unavailable, bytes.error().context);
  // Without the store's marker, an absent object proves nothing: the disk may be unmounted.
  const auto marked = co_await check_store_identity(local_.store(), local_.cluster());
  if (!marked) co_return core::fail(core::Errc::unavailable, marked.error().context);
  // The object may have been deleted because the backup has ended or this node was fenced.
  const auto synced = co_await local_.proposer().sync();
  if (!synced) co_return core::fail(core::Errc::unavailable, synced.error().context);
  CO_TRY_VOID(use(backup));
  co_return core::fail(core::Errc::corrupt,
                       fmt::format("data object {} is missing, unreadable or shorter than {} bytes",
                                   name, row->bytes));
}

ports::Task<core::Result<void>> BackupCoordinator::end(core::Index backup,
                                                       admin::EndBackupRequest request) {
  if (request.damaged_objects) {
    for (const std::string& name : *request.damaged_objects) local_.suspect_object(name);
  }
  const std::optional<admin::StoredBackup>& stored = request.completed;
  if (!stored) {
    const stream::RunningBackup* running = stream::find_running_backup(*view(), backup);
    if (running != nullptr && running->coordinator != local_.life()) CO_TRY_VOID(use(backup));
    sessions_.erase(backup);
    co_return co_await end_failed();
  }
  CO_TRY_VOID(check_backup_text("ID", stored->id, stream::kMaxBackupIdBytes));
  const bool is_repeat = stream::find_running_backup(*view(), backup) == nullptr &&
                         lists_completed_backup(*view(), stored->id);
  if (!is_repeat) {
    CO_TRY(const auto image, image_of(backup));
    if (!image->contents.truncated_streams.empty()) {
      co_return core::fail(core::Errc::invalid, "a partial backup cannot be recorded as completed");
    }
    const Session& session = sessions_.at(backup);
    const stream::CompletedBackup completed{.id = stored->id,
                                            .location = session.location.value_or(""),
                                            .began_ms = session.began_ms,
                                            .ended_ms = now_ms(),
                                            .streams = image->contents.streams,
                                            .bytes = stored->bytes};
    const stream::Command command = stream::EndBackup{local_.life(), backup, completed};
    const auto outcome = co_await local_.proposer().propose(command);
    if (!outcome) co_return core::fail(core::Errc::unavailable, outcome.error().context);
  }
  sessions_.erase(backup);
  if (lists_completed_backup(*view(), stored->id)) co_return core::Result<void>{};
  co_return core::fail(core::Errc::fenced,
                       fmt::format("backup {} had ended before it was completed", raw(backup)));
}

}  // namespace drivers
