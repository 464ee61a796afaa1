#include "streams/node/backup/backup_coordinator.h"

#include <algorithm>
#include <utility>

#include "base/core/check.h"
#include "base/drivers/slice.h"
#include "base/log/entry.h"
#include "base/ports/concurrency.h"
#include "streams/model/state/snapshot.h"
#include "streams/protocol/http/target.h"

// The coordinator's background work. backup_requests.cc has the calls of clients.

namespace drivers {
namespace {

constexpr core::Time kBackupSweep = std::chrono::seconds(1);
// Failed backups are remembered only to report the reason to their clients.
constexpr std::size_t kMaxBackupSessions = 4 * stream::kMaxRunningBackups;

}  // namespace

BackupCoordinator::BackupCoordinator(const LocalNode& local)
    : local_(local), changed_(local.executor()) {
  const std::weak_ptr<void> alive = alive_;
  local_.proposer().on_entry([this, alive](const Proposer::AppliedEntry& entry) {
    if (!alive.expired()) on_entry(entry);
  });
}

void BackupCoordinator::on_entry(const Proposer::AppliedEntry& entry) {
  for (auto& [index, session] : sessions_) {
    if (!session.cut || session.cut->is_complete()) continue;
    // The replica has just applied these bytes, so they decode.
    const auto command =
        cmdlog::decode_entry<stream::Command>(cmdlog::Service::stream, entry.payload);
    if (command) session.cut->follow(*command, entry.state);
    if (session.cut->is_complete()) changed_.notify_all();
    if (!session.cut->failure().empty()) fail(session, session.cut->failure());
  }
  for (const auto& [index, backup] : entry.state.backups.running) {
    if (backup.coordinator != local_.life() || sessions_.contains(index)) continue;
    changed_.notify_all();
    if (index != entry.state.applied) continue;  // It began in skipped entries; `run` ends it.
    Session& session = sessions_[index];
    session.began_ms = backup.began_ms;
    session.began = session.renewed = local_.timers().now();
    session.cut = std::make_shared<stream::BackupCut>(entry.state);
  }
}

void BackupCoordinator::fail(Session& session, std::string reason) {
  if (!session.failure.empty()) return;
  local_.log("a backup attempt has failed: " + reason);
  session.failure = std::move(reason);
  session.cut.reset();
  session.image.reset();
  changed_.notify_all();
}

ports::Task<void> BackupCoordinator::run() {
  ports::Timers& timers = local_.timers();
  while (!is_stopping_) {
    expire_sessions();
    repairer_.expire_uploads();
    (void)co_await end_failed();  // The next pass retries.
    co_await encode_cuts();
    if (is_stopping_) break;
    if (sessions_.empty() && plan_endings().empty() && !repairer_.has_uploads()) {
      co_await changed_.wait();
    } else {
      co_await ports::first_of(changed_.wait(), timers.sleep_until(timers.now() + kBackupSweep));
    }
  }
}

ObjectRepairer& BackupCoordinator::repairer() {
  changed_.notify_all();
  return repairer_;
}

void BackupCoordinator::stop() {
  is_stopping_ = true;
  changed_.notify_all();
}

void BackupCoordinator::expire_sessions() {
  const core::Time now = local_.timers().now();
  for (auto at = sessions_.begin(); at != sessions_.end();) {
    Session& session = at->second;
    if (!session.location && begins_ == 0) {
      fail(session, "the command log did not confirm its start in time");
    } else if (now - session.renewed >= kBackupRenewal) {
      fail(session, "the client sent no request for 30 seconds");
    } else if (session.cut && now - session.began >= kBackupCutTimeout) {
      fail(session, "the nodes did not upload their records in 10 minutes; check the object store");
    }
    const bool is_old =
        now - session.renewed >= 2 * kBackupRenewal || sessions_.size() > kMaxBackupSessions;
    at = !session.failure.empty() && is_old ? sessions_.erase(at) : std::next(at);
  }
}

/// Returns an EndBackup for each backup of this incarnation that no client can use any more.
std::vector<stream::Command> BackupCoordinator::plan_endings() const {
  std::vector<stream::Command> endings;
  const stream::ViewPtr view = local_.view();
  for (const auto& [index, backup] : view->backups.running) {
    if (backup.coordinator != local_.life()) continue;
    const auto session = sessions_.find(index);
    if (session != sessions_.end() && session->second.failure.empty()) continue;
    endings.emplace_back(stream::EndBackup{.life = local_.life(), .backup = index});
  }
  return endings;
}

ports::Task<core::Result<void>> BackupCoordinator::end_failed() {
  std::vector<stream::Command> endings = plan_endings();
  if (endings.empty()) co_return core::Result<void>{};
  const auto ended = co_await local_.proposer().propose_all(std::move(endings));
  if (!ended) co_return core::fail(core::Errc::unavailable, ended.error().context);
  co_return core::Result<void>{};
}

ports::Task<void> BackupCoordinator::encode_cuts() {
  for (;;) {
    auto found = std::find_if(sessions_.begin(), sessions_.end(), [](const auto& one) {
      return one.second.cut && one.second.cut->is_complete();
    });
    if (found == sessions_.end()) co_return;
    const core::Index backup = found->first;
    CHECK(found->second.cut->view().applied == backup);
    std::shared_ptr<const Image> image = co_await encode(found->second.cut);
    found = sessions_.find(backup);
    if (found == sessions_.end() || !found->second.cut) continue;
    CHECK(found->second.failure.empty() && !found->second.image);
    found->second.cut.reset();
    found->second.image = std::move(image);
  }
}

ports::Task<std::shared_ptr<const BackupCoordinator::Image>> BackupCoordinator::encode(
    std::shared_ptr<stream::BackupCut> cut) {
  Slice slice(local_.executor());
  while (!cut->drop_unused_objects(Slice::kSteps)) co_await slice.pause();
  const auto view = std::make_shared<const stream::View>(cut->view());
  auto image = std::make_shared<Image>();
  admin::BackupContents& contents = image->contents;
  for (const auto& [id, row] : view->streams) {
    if (!row.deleted && !durable::is_reserved(row.name)) contents.streams += 1;
    if (cut->is_truncated(id, row)) contents.truncated_streams.push_back(raw(id));
    if (slice.is_full()) co_await slice.pause();
  }
  for (const auto& [id, row] : view->objects) {
    CHECK(row.state == stream::ObjectState::committed);
    if (row.is_needed()) {
      contents.objects += 1;
      contents.object_bytes += row.bytes;
    }
    if (slice.is_full()) co_await slice.pause();
  }
  stream::SnapshotWriter writer(view);
  while (!writer.step(Slice::kSteps)) co_await slice.pause();
  for (std::string& part : std::move(writer).finish()) {
    contents.snapshot_bytes += part.size();
    image->parts.emplace_back(std::move(part));
  }
  contents.snapshot_parts = image->parts.size();
  image->objects = view->objects;
  co_return image;
}

}  // namespace drivers
