#include "streams/engine/append/append_queue.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/check.h"
#include "base/ports/concurrency.h"
#include "streams/engine/upload/uploader.h"
#include "streams/model/plan/transaction_plan.h"
#include "streams/model/record/marker.h"
#include "streams/model/record/record_batch.h"

namespace drivers {
namespace {

constexpr core::Time kProofPause = std::chrono::seconds(1);
constexpr std::size_t kMaxSpareUndo = 1'024;

}  // namespace

constexpr core::Time kBusyAfterFlush = std::chrono::milliseconds(250);

AppendQueue::AppendQueue(EngineContext& context, Uploader& uploader)
    : context_(context),
      uploader_(uploader),
      proof_(context.ports.executor, context.ports.timers, kProofPause,
             [this] { return write_proof(); }) {}

void AppendQueue::open(std::unique_ptr<ports::Wal> wal) {
  const WalWriterOptions options{context_.options.wal_patience, context_.options.phases,
                                 &context_.ports.archive};
  writer_ =
      std::make_unique<WalWriter>(context_.ports.executor, context_.ports.timers, std::move(wal),
                                  static_cast<WalWriterEvents&>(*this), options);
  refusal_.reset();
}

core::Result<void> AppendQueue::can_write() const {
  if (!refusal_) return {};
  return std::unexpected<core::Error>(*refusal_);
}

/// Without these limits, an outage of a store would fill the disk and the memory (rule P20).
core::Result<void> AppendQueue::check_room() const {
  const std::uint64_t backlog = context_.active.backlog();
  if (backlog >= context_.options.backlog_bytes) {
    return core::fail(core::Errc::unavailable,
                      fmt::format("the upload backlog is full: {} bytes are waiting for the object "
                                  "store, and the limit is {} (--backlog-bytes)",
                                  backlog, context_.options.backlog_bytes));
  }
  const std::size_t waiting = writer_->waiting_bytes();
  if (waiting < context_.options.wal_queue_bytes) return {};
  return core::fail(core::Errc::unavailable,
                    fmt::format("the write queue is full: {} bytes are waiting for the write-ahead "
                                "log, and the limit is {} (--wal-queue-bytes)",
                                waiting, context_.options.wal_queue_bytes));
}

AppendQueue::Submission AppendQueue::submit(ActiveStream& stream, stream::AppendAction action,
                                            stream::AppendRequest& request, core::WallMs after_ms) {
  const bool closes = action != stream::AppendAction::append;
  stream::WalEntry entry;
  entry.stream = stream.id;
  entry.epoch = stream.epoch;
  entry.base = entry.end = stream.assigned;
  entry.at_ms = context_.now().provisional_date_ms();  // See forget_idle_producers().
  if (after_ms != 0 && entry.at_ms <= after_ms) entry.at_ms = after_ms + 1;
  entry.identity = {std::move(request.producer), std::move(request.stream_seq)};
  entry.kind = closes ? stream::WalEntryKind::append_close : stream::WalEntryKind::append;
  if (action == stream::AppendAction::close) {
    entry.kind = stream::WalEntryKind::close;
  } else {
    CHECK(request.batch.records > 0);
    entry.end += request.batch.records;
    stream::set_place(request.batch.bytes, entry.base, entry.epoch);
    entry.batch = core::Bytes(std::move(request.batch.bytes));
  }

  const stream::TransactionStep step = stream::step_of(entry.batch.view());
  undo_of(stream).push_back(
      Undo{stream.producers.apply(entry.identity, entry.at_ms, step), stream.assigned_end});
  stream.assigned = entry.end;
  if (closes) stream.assigned_end = stream::StreamEnd{entry.end, entry.identity.producer};
  stream.submitted += 1;
  const std::uint64_t records = entry.end - entry.base;
  const std::size_t bytes = entry.batch.size();
  if (request.expects_readers) writer_->wal().expect_readers();
  return {stream.id, records, bytes, writer_->append(std::move(entry))};
}

void AppendQueue::count(const Submission& submission, const core::Result<void>& written) {
  if (!written) {
    context_.stats.append_failures += 1;
    return;
  }
  context_.stats.appends += 1;
  context_.stats.append_records += submission.records;
  context_.stats.append_bytes += submission.bytes;
  if (context_.on_appended) context_.on_appended(submission.stream, submission.bytes);
}

std::deque<Undo>& AppendQueue::undo_of(ActiveStream& stream) {
  if (stream.undo) return *stream.undo;
  if (spare_undo_.empty()) spare_undo_.push_back(std::make_unique<std::deque<Undo>>());
  stream.undo = std::move(spare_undo_.back());
  spare_undo_.pop_back();
  return *stream.undo;
}

void AppendQueue::recycle_undo(ActiveStream& stream) {
  if (!stream.undo->empty()) return;
  if (spare_undo_.size() < kMaxSpareUndo) spare_undo_.push_back(std::move(stream.undo));
  stream.undo = nullptr;
}

ports::Task<core::Result<bool>> AppendQueue::settled(core::StreamId id) {
  ActiveStream* stream = context_.active.find(id);
  if (stream == nullptr) co_return false;
  const std::uint64_t target = stream->submitted;
  const std::uint64_t failures = stream->failures;
  ports::Timers& timers = context_.ports.timers;
  const core::Time give_up = timers.now() + context_.options.wal_patience;
  while (stream->completed() < target) {
    if (timers.now() >= give_up) {
      co_return core::fail(core::Errc::unknown,
                           "the write-ahead log did not confirm earlier appends to the stream in "
                           "time; they may still succeed");
    }
    if (!stream->moved) stream->moved = std::make_unique<ports::Signal>(context_.ports.executor);
    co_await ports::first_of(stream->moved->wait(), timers.sleep_until(give_up));
    stream = context_.active.find(id);
    if (stream == nullptr) co_return false;
  }
  co_return stream->failures == failures;
}

bool AppendQueue::is_fresh() const {
  const core::Time limit = context_.options.fresh_for;
  return limit == core::Time::zero() || context_.ports.timers.now() - context_.alive_at <= limit;
}

ports::Task<core::Result<void>> AppendQueue::confirm_ownership() {
  if (is_fresh()) co_return core::Result<void>{};
  co_return co_await prove();
}

ports::Task<core::Result<void>> AppendQueue::write_proof() {
  if (const auto able = can_write(); !able) co_return able;
  // A shutdown waits for the writes in flight, and then closes the WAL.
  const bool is_ending = !writer_ || context_.is_stopping;
  if (is_ending) co_return shutting_down();
  auto proof = co_await writer_->prove();
  // A proof that succeeds late has no effect, so its outcome is never unknown.
  if (!proof && proof.error().code == core::Errc::unknown) {
    proof.error().code = core::Errc::unavailable;
  }
  co_return proof;
}

void AppendQueue::on_durable(const stream::WalEntry& entry, const WalPlace& place) {
  uploader_.segments().note_entry(entry.stream, place);
  ActiveStream* stream = context_.active.find(entry.stream);
  if (stream == nullptr) return;  // It was deleted while the append was in flight.
  uploader_.before_durable(*stream);
  CHECK(stream->undo && !stream->undo->empty());
  CachedBatch batch;
  batch.set_undo(std::move(stream->undo->front().producers));
  stream->undo->pop_front();
  recycle_undo(*stream);

  batch.kind = entry.kind;
  batch.base = entry.base;
  batch.end = entry.end;
  batch.bytes = entry.batch;
  batch.life = context_.life;
  batch.place = place;
  const bool closes = entry.kind != stream::WalEntryKind::append;
  if (closes) stream->ended = stream->assigned_end;
  context_.active.add(*stream, std::move(batch));
  if (stream->moved) stream->moved->notify_all();

  if (stream->listeners) {
    std::shared_ptr<stream::TailUpdate>& update = updates_[entry.stream];
    if (!update) update = std::make_shared<stream::TailUpdate>();
    if (entry.end > entry.base) {
      update->slices.push_back(stream::BatchSlice{entry.batch, entry.base, entry.end});
    }
    update->tail = entry.end;
    update->closed = update->closed || closes;
  }
}

void AppendQueue::on_flushed(std::uint64_t sequence) {
  uploader_.trimmer().note_durable(sequence);
  busy_until_ = context_.ports.timers.now() + kBusyAfterFlush;
  for (auto& [id, update] : std::exchange(updates_, {})) {
    if (ActiveStream* stream = context_.active.find(id)) stream->publish(update);
  }
  uploader_.look();
}

void AppendQueue::on_failed(const stream::WalEntry& entry) {
  ActiveStream* stream = context_.active.find(entry.stream);
  if (stream == nullptr) return;
  CHECK(stream->undo && !stream->undo->empty());
  Undo undo = std::move(stream->undo->back());
  stream->undo->pop_back();
  recycle_undo(*stream);
  stream->producers.undo(std::move(undo.producers));
  stream->assigned_end = undo.ended;
  stream->assigned = entry.base;
  stream->failures += 1;
  if (stream->moved) stream->moved->notify_all();
}

void AppendQueue::on_wal_lost(const core::Error& error) {
  context_.on_fatal(error);
}

}  // namespace drivers
