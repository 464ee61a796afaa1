#include "streams/engine/upload/uploader.h"

#include <algorithm>
#include <utility>

#include "base/log/entry.h"
#include "base/ports/concurrency.h"
#include "streams/engine/upload/upload_round.h"
#include "streams/model/backup/backup_rules.h"

namespace drivers {
namespace {

constexpr core::Time kFirstPause = std::chrono::milliseconds(250);
constexpr core::Time kLongestPause = std::chrono::seconds(15);
// The pause between two trims of an idle node.
constexpr core::Time kRemoveAgain = std::chrono::seconds(1);

}  // namespace

ports::Task<void> Uploader::run() {
  is_running_ = true;
  core::Time pause = kFirstPause;
  core::Time due{0};
  bool was_dirty = false;
  while (!is_stopping_) {
    if (!has_work()) {
      context_.uploads = {};
      was_dirty = false;
      is_backup_waiting_ = false;
      co_await wait_for_work();
      continue;
    }
    if (!was_dirty) due = context_.ports.timers.now() + context_.options.upload_interval;
    was_dirty = true;
    const bool is_awaited = std::exchange(is_backup_waiting_, false);
    if (is_awaited) due = context_.ports.timers.now();
    if (!backup_.cut() && !is_enough() && context_.ports.timers.now() < due) {
      co_await ports::first_of(context_.upload_wanted.wait(),
                               context_.ports.timers.sleep_until(due));
      continue;
    }
    const auto uploaded =
        co_await upload_round(segments_.may_link() && segments_.has_enough_bytes());
    was_dirty = false;
    if (uploaded) {
      pause = kFirstPause;
      was_dirty = std::exchange(is_rest_left_, false);  // It is due already.
      // Lets a caller that waits in upload_now() go first. Under load it would never get a turn.
      co_await slice_.pause();
      continue;
    }
    context_.log_line("data object upload failed, will be tried again: " +
                      uploaded.error().context);
    // The backup's hold would keep deletions from freeing the space that its cut needs.
    if (backup_.cut() && backup_.cut()->failure().empty() &&
        uploaded.error().code == core::Errc::full) {
      backup_.cut()->fail(std::string(stream::kBackupLacksSpace) + ": " + uploaded.error().context);
      continue;
    }
    const core::Time wake = context_.ports.timers.now() + pause;
    pause = std::min(pause * 2, kLongestPause);
    while (!is_stopping_ && !is_backup_waiting_ && context_.ports.timers.now() < wake) {
      co_await ports::first_of(finished_.wait(), context_.ports.timers.sleep_until(wake));
    }
  }
  is_running_ = false;
  finished_.notify_all();
}

/// Trims the logs, whose records may have been deleted instead of uploaded, and waits. A trim costs
/// a write to the log archive, so a series of requests that append nothing shares one.
ports::Task<void> Uploader::wait_for_work() {
  ports::Timers& timers = context_.ports.timers;
  const core::Time due = std::max(next_idle_trim_, trimmer_.due_at());
  const bool is_deferred = timers.now() < due;
  if (!is_deferred) {
    const std::uint64_t before = trimmer_.first_sequence();
    const std::uint64_t sequence = trimmer_.next_sequence();
    co_await trimmer_.trim();
    if (trimmer_.first_sequence() != before || trimmer_.has_failed())
      next_idle_trim_ = timers.now() + kRemoveAgain;
    if (trimmer_.next_sequence() != sequence) co_return;
  }
  if (is_stopping_ || has_work()) co_return;
  is_waiting_for_work_ = true;
  if (is_deferred || trimmer_.has_failed() || trimmer_.earlier_lives() > 0) {
    const core::Time again = is_deferred ? due : timers.now() + kRemoveAgain;
    co_await ports::first_of(context_.upload_wanted.wait(), timers.sleep_until(again));
  } else {
    co_await context_.upload_wanted.wait();
  }
  is_waiting_for_work_ = false;
}

ports::Task<void> Uploader::stop() {
  is_stopping_ = true;
  context_.upload_wanted.notify_all();
  finished_.notify_all();
  while (is_running_ || is_uploading_) co_await finished_.wait();
}

ports::Task<core::Result<void>> Uploader::upload_round(bool spares_segments) {
  while (is_uploading_) co_await finished_.wait();
  is_uploading_ = true;
  uploaded_sequence_ = trimmer_.next_sequence();
  UploadRound round(context_, backup_, segments_, trimmer_, slice_);
  context_.uploads.begin(context_.ports.timers.now());
  auto result = co_await round.run(spares_segments);
  context_.uploads.end(result);
  is_rest_left_ = round.has_rest();
  is_uploading_ = false;
  if (!result) context_.stats.upload_failures += 1;
  finished_.notify_all();
  co_return result;
}

ports::Task<core::Result<void>> Uploader::join_upload() {
  if (!is_uploading_) co_return co_await upload_now();
  co_await finished_.wait();
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> Uploader::store_up_to(core::StreamId id, core::Offset end) {
  for (;;) {
    const stream::ViewPtr view = context_.view();
    const stream::StreamRow* row = view->find(id);
    if (row == nullptr) co_return core::fail(core::Errc::not_found, "the stream was deleted");
    if (row->end >= end) co_return core::Result<void>{};
    const ActiveStream* stream = context_.active.find(id);
    if (stream != nullptr && stream->is_set_aside) {
      co_return core::fail(core::Errc::corrupt, *stream->damage);
    }
    if (row->deleted || !context_.owns(*row) || context_.is_stopping) {
      co_return core::fail(core::Errc::unavailable, "this node no longer serves the stream; retry");
    }
    CO_TRY_VOID(co_await join_upload());
  }
}

void Uploader::watch_backups() {
  const std::weak_ptr<void> alive = alive_;
  context_.ports.proposer.on_entry([this, alive](const Proposer::AppliedEntry& entry) {
    if (alive.expired()) return;
    if (backup_.follow(entry.state)) {
      is_backup_waiting_ = true;
      finished_.notify_all();
    }
    if (backup_.cut()) context_.upload_wanted.notify_all();
    note_waiting_backup(entry.payload);
  });
  context_.active.before_erase = [this, alive](const ActiveStream& stream) {
    if (!alive.expired() && backup_.cut()) backup_.cut()->keep(stream);
  };
  backup_.start();
  if (backup_.cut()) context_.upload_wanted.notify_all();
}

/// Below kPartialBackups, BeginBackup is rejected until the records of earlier WALs are uploaded.
void Uploader::note_waiting_backup(std::string_view entry) {
  if (trimmer_.earlier_lives() == 0 || !has_work()) return;
  const auto command = cmdlog::decode_entry<stream::Command>(cmdlog::Service::stream, entry);
  if (!command || !std::holds_alternative<stream::BeginBackup>(*command)) return;
  is_backup_waiting_ = true;
  context_.upload_wanted.notify_all();
}

}  // namespace drivers
