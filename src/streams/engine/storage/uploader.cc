#include "streams/engine/storage/uploader.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/engine/storage/object_writer.h"
#include "streams/model/backup/backup_rules.h"
#include "streams/model/rejection_text.h"

namespace drivers {
namespace {

constexpr core::Time kFirstPause = std::chrono::milliseconds(250);
constexpr core::Time kLongestPause = std::chrono::seconds(15);
// Between two tries to remove the log of an earlier life.
constexpr core::Time kRemoveAgain = std::chrono::seconds(1);

// An epoch that moves between planning and commit is rare; each try looks at the newest view.
constexpr int kCommitTries = 5;

}  // namespace

ports::Task<void> Uploader::run() {
  is_running_ = true;
  core::Time pause = kFirstPause;
  core::Time due{0};
  bool was_dirty = false;
  while (!is_stopping_) {
    if (!has_work()) {
      was_dirty = false;
      is_backup_waiting_ = false;
      co_await wait_for_work();
      continue;
    }
    if (!was_dirty) due = context_.ports.timers.now() + context_.options.upload_interval;
    was_dirty = true;
    const bool is_awaited = std::exchange(is_backup_waiting_, false);
    if (is_awaited) due = context_.ports.timers.now();
    if (!cut_ && !is_enough() && context_.ports.timers.now() < due) {
      co_await ports::first_of(context_.upload_wanted.wait(),
                               context_.ports.timers.sleep_until(due));
      continue;
    }
    const auto uploaded = co_await upload_round(may_link() && has_enough_bytes());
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
    if (cut_ && cut_->failure().empty() && uploaded.error().code == core::Errc::full) {
      cut_->fail(std::string(stream::kBackupLacksSpace) + ": " + uploaded.error().context);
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
  const bool is_deferred = timers.now() < next_idle_trim_;
  if (!is_deferred) {
    const std::uint64_t before = trimmed_;
    const std::uint64_t sequence = next_sequence_;
    co_await trim_logs();
    if (trimmed_ != before || is_trim_pending_) next_idle_trim_ = timers.now() + kRemoveAgain;
    if (next_sequence_ != sequence) co_return;
  }
  if (is_stopping_ || has_work()) co_return;
  is_waiting_for_work_ = true;
  if (is_deferred || is_trim_pending_ || !earlier_.empty()) {
    const core::Time again = is_deferred ? next_idle_trim_ : timers.now() + kRemoveAgain;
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
  auto result = co_await upload_alone(spares_segments);
  is_uploading_ = false;
  if (!result) context_.stats.upload_failures += 1;
  finished_.notify_all();
  co_return result;
}

/// What the log says was committed, whatever became of the answer: the object of a commit that was
/// not heard of may be merged and gone by now, and to commit its records again is refused for ever.
void Uploader::learn_commits(const std::vector<core::StreamId>& streams) {
  const stream::ViewPtr view = context_.view();
  for (const core::StreamId id : streams) {
    ActiveStream* stream = context_.active.find(id);
    const stream::StreamRow* row = view->find(id);
    if (stream == nullptr || row == nullptr) continue;
    const core::Offset upto = std::min(row->end, stream->durable);
    const bool is_news = upto > stream->uploaded || (row->ended && !stream->end_committed);
    if (is_news) context_.active.mark_uploaded(*stream, upto, row->ended.has_value());
  }
}

ports::Task<core::Result<void>> Uploader::upload_alone(bool spares_segments) {
  scope_ = {.spares_segments = spares_segments && !cut_};
  uploaded_sequence_ = next_sequence_;
  const core::Index backup = cut_ ? cut_->backup() : core::Index{};
  std::vector<core::StreamId> chosen = co_await choose();
  // A cut that began during the choice was not compared with all streams.
  const bool is_cut_done =
      cut_ && (!cut_->failure().empty() || (chosen.empty() && cut_->backup() == backup));
  if (is_cut_done) co_return co_await report_cut();
  learn_commits(chosen);
  std::erase_if(chosen, [this](core::StreamId id) { return !needs_upload(id); });
  if (!chosen.empty()) co_return co_await upload(std::move(chosen));
  if (!scope_.spares_segments || !may_link()) co_return core::Result<void>{};
  std::optional<stream::TrackedSegment> segment = segments_->take_finished();
  if (!segment) co_return core::Result<void>{};
  co_return co_await upload_segment(std::move(*segment));
}

ports::Task<core::Result<void>> Uploader::upload(std::vector<core::StreamId> chosen) {
  ObjectWriter writer(context_);
  Load load;
  std::optional<PhaseHold> uploading(std::in_place, context_.options.phases, Phase::upload);
  CO_TRY(load.object, co_await writer.reserve());
  stream::ObjectBuilder builder(writer.object(load.object));
  core::Result<void> stored = co_await fill_all(std::move(chosen), builder, load);
  const bool has_data = !builder.empty();
  if (stored && has_data) {
    load.built = builder.finish();
    stored = co_await writer.store(load.object, load.built);
  }
  if (!stored || !has_data) {
    co_await writer.abandon(load.object);
    load.object = core::ObjectId{0};
  }
  if (!stored || load.parts.empty()) co_return stored;
  uploading.reset();
  co_return co_await complete(load);
}

ports::Task<core::Result<void>> Uploader::fill_all(std::vector<core::StreamId> chosen,
                                                   stream::ObjectBuilder& builder, Load& load) {
  core::Result<void> stored;
  for (const core::StreamId id : chosen) {
    stored = co_await fill(id, builder, load.parts);
    if (!stored && stored.error().code == core::Errc::corrupt) {
      const std::string why = stored.error().context;
      stored = co_await check_life();
      if (stored) set_aside(id, why);
    }
    if (!stored) break;
    if (slice_.is_full(kStepsPerStream)) co_await slice_.pause();
  }
  co_return stored;
}

/// Commits a load whose object is in the store, and releases its records in memory and in the WAL.
ports::Task<core::Result<void>> Uploader::complete(const Load& load) {
  CO_TRY(const bool is_committed, co_await commit(load));
  ObjectWriter(context_).done(load.object);
  is_rest_left_ = is_rest_left_ || !is_committed;
  if (!is_committed) co_return core::Result<void>{};
  co_await mark(load);
  if (load.built.size > 0) {
    context_.stats.uploads += 1;
    context_.stats.upload_bytes += load.built.size;
    if (scope_.segment) context_.stats.linked_bytes += load.built.size;
  }
  co_await trim_logs();
  co_return core::Result<void>{};
}

/// Whether a log that lacks something is this node's to mourn: of one that was given up others have
/// stored all, and removed it. fenced: that is so. unavailable: nobody can say now.
ports::Task<core::Result<void>> Uploader::check_life() {
  if (!context_.options.is_log_shared) co_return core::Result<void>{};
  CO_TRY_VOID(co_await context_.ports.proposer.sync());
  if (context_.view()->nodes.is_live(context_.life)) co_return core::Result<void>{};
  co_return core::fail(core::Errc::fenced,
                       "this node was fenced by the cluster while it was unresponsive");
}

/// What one stream lost must not keep the others from being stored.
void Uploader::set_aside(core::StreamId id, const std::string& why) {
  if (cut_ && cut_->kept(id) != nullptr) cut_->fail(why);
  ActiveStream* stream = context_.active.find(id);
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id);
  if (stream == nullptr || row == nullptr || stream->is_set_aside) return;
  const std::string line = "stream " + row->name + ": " + why;
  context_.active.set_aside(*stream, line);
  context_.stats.damaged_streams += 1;
  context_.damaged_streams.insert(id);
  context_.log_line(line +
                    "; the stream is now read-only, and its records that are not uploaded stay in "
                    "the write-ahead log. Restore the file from a backup and restart the node");
}

stream::CommitObject Uploader::commit_command(const Load& load) const {
  stream::CommitObject command;
  command.life = context_.life;
  if (context_.is_takeover()) command.of = context_.of;
  command.object = load.object;
  command.bytes = load.built.size;
  const stream::ViewPtr view = context_.view();
  auto extent = load.built.extents.begin();
  for (const Part& part : load.parts) {
    stream::StreamCommit commit;
    commit.stream = part.id;
    if (extent != load.built.extents.end() && extent->first == part.id) {
      commit.extent = (extent++)->second;
    }
    const stream::StreamRow* row = view->find(part.id);
    if (row != nullptr) commit.epoch = row->epoch;
    if (part.with_end) commit.ended = part.ended;
    command.streams.push_back(std::move(commit));
  }
  return command;
}

/// False: the object is nobody's any more. It was committed before, by a command whose answer was
/// lost, and nothing of what it brought is left (deleted, trimmed, merged); or it was given up. No
/// stream lacks anything for it: the next round learns what the log has, and stores the rest.
ports::Task<core::Result<bool>> Uploader::commit(const Load& load) {
  const PhaseHold committing(context_.options.phases, Phase::commit);
  for (int attempt = 1;; ++attempt) {
    const stream::Command command = commit_command(load);
    CO_TRY(const cmdlog::Outcome outcome,
           co_await context_.ports.proposer.propose_until_known(command));
    if (outcome.holds()) co_return true;
    if (outcome.verdict == cmdlog::Verdict::not_found) co_return false;
    if (outcome.verdict == cmdlog::Verdict::changed_since && attempt < kCommitTries) continue;
    ObjectWriter writer(context_);
    co_await writer.abandon(load.object);
    const bool is_over = outcome.verdict == cmdlog::Verdict::not_live;
    const core::Error error{
        is_over ? core::Errc::fenced : core::Errc::unavailable,  // It is uploaded again.
        std::string("could not commit an uploaded data object: ") +
            stream::rejection_text(outcome.verdict)};
    if (error.code == core::Errc::fenced) context_.on_fatal(error);
    co_return tl::unexpected<core::Error>(error);
  }
}

/// A stream that is not this node's any more was passed over: it stays as it is, until it is
/// forgotten.
ports::Task<void> Uploader::mark(const Load& load) {
  for (const Part& part : load.parts) {
    for (;;) {
      ActiveStream* stream = context_.active.find(part.id);
      const stream::ViewPtr view = context_.view();
      const stream::StreamRow* row = view->find(part.id);
      const bool is_mine = row == nullptr || context_.owns(*row);
      if (stream == nullptr || !is_mine || stream->uploaded > part.upto) break;
      const core::Offset upto = ActiveStreams::next_clean(*stream, part.upto, kBatchesAtOnce);
      const bool is_all = upto == part.upto;
      stream->passed_over = 0;
      context_.active.mark_uploaded(*stream, upto, is_all && part.with_end);
      if (is_all) forget_producers(*stream);
      if (slice_.is_full(is_all ? kStepsPerStream : kBatchesAtOnce)) co_await slice_.pause();
      if (is_all) break;
    }
    if (cut_) cut_->mark_kept(part.id, part.upto, part.with_end);
  }
}

/// Those that the stored table leaves out: a stream that ever new ones write to would remember them
/// all. Their age counts from what is durable.
void Uploader::forget_producers(ActiveStream& stream) {
  const core::WallMs newest =
      stream.undo ? stream.undo->front().producers.newest_ms : stream.producers.newest_ms();
  stream.producers.forget_before(newest - context_.options.producer_expiry.count());
  stream.producers.forget_loss_before(context_.losses_since());
}

ports::Task<void> Uploader::trim_logs() {
  if (context_.lacks_uses && !context_.mark) co_return;
  std::vector<core::Life> done;
  for (const core::Life life : earlier_) {
    if (!context_.active.first_needed(life)) done.push_back(life);
  }
  // Side by side: after a row of crashes there are many, and each costs the store a few round
  // trips.
  for (const core::Life life : done) {
    std::erase(earlier_, life);
    removals_ += 1;
    ports::spawn(context_.ports.executor, remove_log(life));
  }
  while (removals_ > 0) co_await finished_.wait();
  std::uint64_t first = context_.active.first_needed(context_.life).value_or(next_sequence_);
  if (context_.lacks_uses) first = std::min(first, context_.mark.value_or(0));
  is_trim_pending_ = false;
  if (cut_ && !cut_->all_kept().empty()) co_return;  // The WAL has records of deleted streams.
  if (wal_ == nullptr || first <= trimmed_) co_return;
  const PhaseHold trimming(context_.options.phases, Phase::trim);
  auto trimmed = co_await context_.ports.archive.before_deleting();
  if (wal_ == nullptr || first <= trimmed_) co_return;
  if (trimmed) trimmed = co_await wal_->trim(first);
  is_trim_pending_ = !trimmed;
  if (trimmed) {
    trimmed_ = first;
  } else {
    note_trim_failure(trimmed.error());
  }
}

/// Counts every failure, and logs at most one per minute.
void Uploader::note_trim_failure(const core::Error& error) {
  context_.stats.wal_trim_failures += 1;
  const core::Time now = context_.ports.timers.now();
  if (trim_failure_logged_at_ && now - *trim_failure_logged_at_ < std::chrono::minutes(1)) return;
  trim_failure_logged_at_ = now;
  context_.log_line("trimming the write-ahead log failed and will be retried: " + error.context);
}

ports::Task<void> Uploader::remove_log(core::Life life) {
  const PhaseHold trimming(context_.options.phases, Phase::trim);
  // First the command log: whoever finds this log missing must know that nobody needs it.
  cluster::RecoverLife recovered{.by = context_.life, .ended = life};
  if (context_.is_takeover()) recovered.of = context_.of;
  const stream::Command command = recovered;
  const auto told = co_await context_.ports.proposer.propose(command);
  const bool is_known = told && told->holds();
  core::Result<void> removed;
  if (is_known) removed = co_await context_.ports.archive.before_deleting();
  if (is_known && removed) removed = co_await context_.ports.wals.remove(life);
  if (!removed) note_trim_failure(removed.error());
  if (!is_known || !removed) {
    earlier_.push_back(life);  // The next time, then.
  }
  removals_ -= 1;
  finished_.notify_all();
}

}  // namespace drivers
