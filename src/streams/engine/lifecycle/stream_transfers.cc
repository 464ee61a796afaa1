#include "streams/engine/lifecycle/stream_transfers.h"

#include <algorithm>
#include <utility>

#include "base/drivers/slice.h"
#include "base/ports/concurrency.h"
#include "streams/engine/upload/uploader.h"
#include "streams/model/leadership/opening.h"

namespace drivers {
namespace {

constexpr core::Time kOpeningRetry = std::chrono::milliseconds(100);
// The pause after a failed transfer.
constexpr core::Time kTryAgain = std::chrono::milliseconds(250);

stream::StreamRelease release_of(core::StreamId id, const stream::StreamRow& row,
                                 const ActiveStream* active) {
  // Only forks read a soft-deleted stream, and the records that they inherit are committed.
  if (row.deleted) active = nullptr;
  // The command log rejects the release unless it has all acknowledged records (rule P01).
  const core::Offset end = active != nullptr ? active->durable : row.end;
  const bool ended = active != nullptr ? active->ended.has_value() : row.ended.has_value();
  return {.stream = id, .epoch = row.epoch, .end = end, .ended = ended};
}

/// Whether the WAL of an earlier incarnation has records that are not uploaded.
bool needs_earlier_logs(const EngineContext& context) {
  const stream::ViewPtr view = context.view();
  const auto& lives = view->nodes.lives;
  return std::any_of(lives.begin(), lives.end(), [&](const cluster::LifeRow& row) {
    const bool is_earlier = row.life.node == context.life.node && row.life < context.life;
    return is_earlier && context.active.first_needed(row.life).has_value();
  });
}

/// Whether the earlier WALs are kept only for corrupt records, which need an operator.
bool is_damage_all_that_is_left(EngineContext& context) {
  bool is_more_left = false;
  context.active.for_each([&](const ActiveStream& stream) {
    const CachedBatch* first = ActiveStreams::first_dirty(stream);
    const bool waits = first != nullptr && first->life != context.life && !stream.damage;
    is_more_left = is_more_left || waits;
  });
  return !is_more_left;
}

}  // namespace

/// Waits for an unavailable command log, like the other steps of a start. Other failures, such as a
/// full disk, must not keep the node down, so run() reports and retries them.
ports::Task<void> StreamTransfers::open_adopted() {
  for (;;) {
    const auto opened = co_await idle_opener_.open_all();
    if (opened) co_return;
    const core::Errc code = opened.error().code;
    if (code != core::Errc::unavailable && code != core::Errc::unknown) co_return;
    co_await context_.ports.timers.sleep_until(context_.ports.timers.now() + kOpeningRetry);
  }
}

void StreamTransfers::start() {
  is_running_ = true;
  ports::spawn(context_.ports.executor, run());
}

/// Returns the streams with a pending transfer, and those whose release has an unknown outcome. A
/// delayed release could lose later appends, so such a stream is released again and then reopened.
std::vector<core::StreamId> StreamTransfers::leaving() const {
  std::vector<core::StreamId> found;
  for (const auto& [id, epoch] : releasing_) found.push_back(id);
  const stream::ViewPtr view = context_.view();
  for (const auto& [id, nothing] : view->transfers) {
    if (found.size() >= kStreamsPerCommand) break;
    const stream::StreamRow* row = view->find(id);
    if (row == nullptr || !context_.owns(*row) || is_releasing(id)) continue;
    found.push_back(id);
  }
  return found;
}

ports::Task<void> StreamTransfers::run() {
  std::string told;
  while (!context_.is_stopping) {
    const core::Index seen = context_.view()->applied;
    const auto opened = co_await idle_opener_.open_all();
    if (context_.is_stopping) break;
    std::vector<core::StreamId> streams = leaving();
    if (opened && streams.empty()) {
      co_await ports::first_of(wal_change_.wait(), context_.ports.proposer.changed(seen));
      continue;
    }
    core::Result<void> done = opened;
    if (opened) done = co_await hand_over(std::move(streams));
    if (done) {
      told.clear();
      continue;
    }
    if (told != done.error().context) {
      told = done.error().context;
      context_.log_line((opened ? "streams could not be handed over, will be tried again: "
                                : "opening idle streams failed and will be retried: ") +
                        told);
    }
    co_await ports::first_of(wal_change_.wait(), context_.ports.timers.sleep_until(
                                                     context_.ports.timers.now() + kTryAgain));
  }
  is_running_ = false;
  wal_change_.notify_all();
}

/// Uploads all records of the streams, and releases the streams.
ports::Task<core::Result<void>> StreamTransfers::hand_over(std::vector<core::StreamId> streams) {
  std::vector<core::StreamId> ready;
  for (const core::StreamId id : streams) {
    const auto stored = co_await store_all_of(id);
    if (stored) {
      if (is_leaving(id)) ready.push_back(id);
    } else if (stored.error().code == core::Errc::corrupt) {
      context_.log_line(
          "transfer canceled because records cannot be uploaded, so a stream stays here: " +
          stored.error().context);
      releasing_.erase(id);
      CO_TRY_VOID(co_await take_back(id));
    } else {
      co_return stored;
    }
  }
  CO_TRY_VOID(co_await uses_.save_all());
  co_await uploader_.trimmer().trim();
  // The command log rejects a release while an earlier WAL of this node is unrecovered (P02).
  if (ready.empty() || !needs_earlier_logs(context_)) co_return co_await release(std::move(ready));
  if (!is_damage_all_that_is_left(context_)) {
    CO_TRY_VOID(co_await uploader_.upload_now());
    co_return core::fail(core::Errc::unavailable,
                         "records from an earlier epoch of this node are not uploaded yet");
  }
  // Requests are routed to the destination, so the streams would be unavailable until an operator
  // acts.
  for (const core::StreamId id : ready) {
    releasing_.erase(id);
    CO_TRY_VOID(co_await take_back(id));
  }
  context_.log_line(
      "canceled the transfer of " + std::to_string(ready.size()) +
      " streams because a write-ahead log from an earlier epoch of this node is corrupt; restore "
      "that log or discard it with `clouduler admin abandon-wal` [this node lets go of none]");
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> StreamTransfers::store_all_of(core::StreamId id) {
  for (;;) {
    const ActiveStream* stream = context_.active.find(id);
    if (stream == nullptr) co_return core::Result<void>{};
    // A stream whose transfer was cancelled takes appends again, and may never be fully stored.
    if (!is_leaving(id)) co_return core::Result<void>{};
    if (stream->is_set_aside || stream->damage) {
      co_return core::fail(core::Errc::corrupt, *stream->damage);
    }
    if (stream->completed() < stream->submitted) {
      (void)co_await queue_.settled(id);
    } else if (stream->is_dirty()) {
      CO_TRY_VOID(co_await uploader_.upload_now());
    } else {
      co_return core::Result<void>{};
    }
  }
}

/// Cancels a transfer, because corrupt records exist only in this node's WAL.
ports::Task<core::Result<void>> StreamTransfers::take_back(core::StreamId id) {
  const stream::Command command =
      stream::TransferStream{.life = context_.life, .stream = id, .to = context_.life.node};
  CO_TRY_VOID(co_await context_.ports.proposer.propose(command));
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> StreamTransfers::release(std::vector<core::StreamId> streams) {
  stream::ReleaseStreams command{.life = context_.life, .of = context_.life, .streams = {}};
  const stream::ViewPtr before = context_.view();
  for (const core::StreamId id : streams) {
    forget_released(id);
    const stream::StreamRow* row = before->find(id);
    if (row == nullptr || !context_.owns(*row)) continue;
    if (!is_leaving(id) && !context_.is_stopping) continue;
    const ActiveStream* active = context_.active.find(id);
    if (active != nullptr && active->is_set_aside) continue;
    // The transfer was cancelled and requested again, and appends from between are in flight.
    if (active != nullptr && active->undo) continue;
    command.streams.push_back(release_of(id, *row, active));
  }
  if (command.streams.empty()) co_return core::Result<void>{};
  idle_opener_.note_release();
  const PendingReleases in_doubt = releasing_;
  for (const stream::StreamRelease& one : command.streams) releasing_[one.stream] = one.epoch;
  const stream::Command proposal = command;
  const auto outcome = co_await context_.ports.proposer.propose(proposal);
  // This outcome does not decide earlier releases whose outcomes are unknown.
  if (outcome || outcome.error().code != core::Errc::unknown) releasing_ = in_doubt;
  for (const core::StreamId id : streams) forget_released(id);
  if (!outcome) co_return std::unexpected<core::Error>(outcome.error());
  if (outcome->holds()) co_return core::Result<void>{};
  const bool is_over = outcome->verdict == cmdlog::Verdict::not_live;
  co_return command_rejected(is_over ? core::Errc::fenced : core::Errc::unavailable,
                             "release the streams", outcome->verdict);
}

/// Drops a released stream from memory. Its next owner starts from the command log's state.
void StreamTransfers::forget_released(core::StreamId id) {
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id);
  if (row != nullptr && context_.owns(*row)) {
    finder_.forget_if_stale(id, *row);
    if (stream::awaits_opening(*row)) idle_opener_.note_closed();
    if (is_releasing(id) && releasing_.at(id) < row->epoch) releasing_.erase(id);
    if (row->open || row->transfer) return;  // It was not released, or it is back.
  }
  releasing_.erase(id);
  if (row != nullptr) finder_.drop(id);
}

ports::Task<core::Result<void>> StreamTransfers::release_all() {
  const stream::ViewPtr view = context_.view();
  const auto owned = view->owned.find(context_.life);
  if (owned == view->owned.end() || owned->second.open == 0) co_return core::Result<void>{};
  if (uploader_.trimmer().earlier_lives() > 0) {
    context_.log_line(
        "streams are left open for recovery, because a write-ahead log from an earlier epoch of "
        "this node is still needed");
    co_return core::Result<void>{};
  }
  std::vector<core::StreamId> streams;
  std::size_t rows = 0;
  for (const auto& [id, row] : view->streams) {
    if (++rows % kRowsPerSlice == 0) {
      co_await ports::asio::post(context_.ports.executor, ports::asio::use_awaitable);
    }
    if (!row.open || !context_.owns(row)) continue;
    streams.push_back(id);
    if (streams.size() < kStreamsPerCommand) continue;
    std::vector<core::StreamId> some = std::exchange(streams, {});
    CO_TRY_VOID(co_await release(std::move(some)));
  }
  co_return co_await release(std::move(streams));
}

}  // namespace drivers
