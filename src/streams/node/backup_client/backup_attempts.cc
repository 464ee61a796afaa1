#include "streams/node/backup_client/backup_attempts.h"

#include <algorithm>
#include <utility>

#include "streams/model/backup/backup_rules.h"
#include "streams/node/backup_client/backup_session.h"

namespace drivers {
namespace {

constexpr core::Time kBackupAttemptPause = std::chrono::seconds(1);
/// An attempt that begins at the deadline still has this long for its cut.
constexpr core::Time kMinCutWait = std::chrono::seconds(2);
/// Without a timeout, the client waits as long as the coordinator does.
constexpr core::Time kUnlimitedCutWait = std::chrono::minutes(10);

}  // namespace

ports::Task<core::Result<WrittenBackup>> BackupAttempts::run() {
  extend_deadline();
  std::string reported;
  for (std::size_t attempt = 0; !is_stopped_; ++attempt) {
    auto written = co_await run_attempt(attempt % setup_.nodes.size());
    if (written || !may_retry(written.error(), attempt + 1)) co_return written;
    const std::string& reason = written.error().context;
    if (std::exchange(reported, reason) != reason) setup_.on_notice("retrying: " + reason);
    const core::Time now = setup_.timers.now();
    const core::Time pause =
        backup_poll_pause(now - (deadline_ - setup_.timeout), kBackupAttemptPause);
    const core::Time wake = std::min(now + pause, deadline_);
    co_await setup_.timers.sleep_until(wake);
  }
  co_return core::fail(core::Errc::unavailable, "the backup was interrupted");
}

bool BackupAttempts::may_retry(const core::Error& error, std::size_t attempts) {
  has_reached_node_ = has_reached_node_ || session_->has_reached_node();
  if (is_stopped_ || !is_worth_retrying(error)) return false;
  if (!has_reached_node_) return attempts < setup_.nodes.size();
  if (setup_.timers.now() < deadline_) return true;
  // The WAL may never be recovered, so a last attempt saves everything else.
  const bool awaits_wal =
      stream::decode_backup_failure(error.context) == stream::BackupFailure::awaits_wal;
  return awaits_wal && !std::exchange(skips_wals_, true);
}

ports::Task<void> BackupAttempts::stop() {
  is_stopped_ = true;
  const std::shared_ptr<BackupSession> session = session_;
  if (session) (void)co_await session->end(std::nullopt, std::vector<stream::RepositoryProblem>());
}

ports::Task<core::Result<WrittenBackup>> BackupAttempts::run_attempt(std::size_t node) {
  session_ = std::make_shared<BackupSession>(setup_, node);
  auto written = co_await copy();
  std::optional<stream::BackupSummary> completed;
  if (written && !written->summary.is_partial) completed = written->summary;
  std::vector<stream::RepositoryProblem> damaged;
  if (written) damaged = written->damaged;
  const auto ended = co_await session_->end(completed, std::move(damaged));
  if (completed && !ended) {
    setup_.on_notice(
        "warning: the backup is complete, but the cluster could not record it, so its backup age "
        "is too high until the next backup: " +
        ended.error().context);
  }
  co_return written;
}

ports::Task<core::Result<WrittenBackup>> BackupAttempts::copy() {
  const core::Time began = setup_.timers.now();
  const core::Time least_wait = setup_.timeout == core::Time(0) ? kUnlimitedCutWait : kMinCutWait;
  const core::Time cut_deadline = std::max(deadline_, began + least_wait);
  CO_TRY(BackupInput input, co_await session_->begin(location_, run_, skips_wals_, cut_deadline));
  input.random = setup_.random.next();
  input.only_cluster = setup_.only_cluster;
  ObjectTransferOptions limits = setup_.transfer;
  limits.on_progress = [this, began](const TransferProgress& progress) {
    note_copies(progress, began);
  };
  ObjectTransfer transfer(setup_.timers, std::move(limits));
  co_return co_await write_backup(setup_.repository, transfer, std::move(input));
}

/// Every attempt finds new objects in a busy cluster. Copying those is no progress if short
/// attempts keep failing at the same older object.
void BackupAttempts::note_copies(const TransferProgress& progress, core::Time attempt_began) {
  setup_.transfer.on_progress(progress);
  if (progress.objects_done == 0) return;
  const std::uint64_t left = progress.objects - progress.objects_done;
  if (left < fewest_left_ || setup_.timers.now() - attempt_began > setup_.timeout)
    extend_deadline();
  fewest_left_ = std::min(fewest_left_, left);
}

void BackupAttempts::extend_deadline() {
  deadline_ = setup_.timers.now() + setup_.timeout;
  setup_.on_progress();
}

}  // namespace drivers
