#include "streams/engine/storage/wal_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <iterator>
#include <utility>

#include "base/core/check.h"
#include "base/ports/concurrency.h"

namespace drivers {
namespace {

namespace asio = ports::asio;

// One flush is one record, which is read back whole after a crash.
constexpr std::size_t kFlushBytes = 8u << 20;
constexpr std::size_t kFlushEntries = 8192;
// Between two looks at who has waited too long.
constexpr core::Time kShortestLook = std::chrono::milliseconds(10);
// How soon a log that takes nothing at the moment, to save requests, is asked again.
constexpr core::Time kAskAgain = std::chrono::milliseconds(1);

std::size_t batch_bytes_of(const std::optional<stream::WalEntry>& entry) {
  return entry ? entry->batch.size() : 0;
}

}  // namespace

WalWriter::WalWriter(asio::any_io_executor executor, ports::Timers& timers,
                     std::unique_ptr<ports::Wal> wal, WalWriterEvents& events,
                     WalWriterOptions options)
    : executor_(std::move(executor)),
      timers_(timers),
      wal_(std::move(wal)),
      events_(events),
      options_(options),
      idle_(executor_),
      life_(std::make_shared<Life>(executor_)) {}

WalWriter::~WalWriter() {
  life_->is_over = true;
  life_->ended.notify_all();
}

ports::Task<void> WalWriter::wait_until_idle() {
  while (!is_idle()) co_await idle_.wait();
}

ports::Task<core::Result<void>> WalWriter::append(stream::WalEntry entry) {
  return submit(std::move(entry));
}

ports::Task<core::Result<void>> WalWriter::prove() {
  return submit(std::nullopt, true);
}

ports::Task<core::Result<void>> WalWriter::write_filler() {
  return submit(std::nullopt);
}

core::Time WalWriter::stuck_for() const {
  if (!in_flight_.empty()) return timers_.now() - in_flight_.front()->began;
  return is_asking_ && !pending_.empty() ? timers_.now() - pending_.front().since
                                         : core::Time::zero();
}

ports::Task<core::Result<void>> WalWriter::submit(std::optional<stream::WalEntry> entry,
                                                  bool is_proof) {
  using Signature = void(core::Result<void>);
  return asio::async_initiate<const asio::use_awaitable_t<>, Signature>(
      [this, is_proof](auto handler, std::optional<stream::WalEntry> taken) {
        enqueue(Pending{std::move(taken), Waiter(std::move(handler)), timers_.now(), is_proof});
      },
      asio::use_awaitable, std::move(entry));
}

void WalWriter::carry() {
  if (options_.carrier == nullptr || !options_.carrier->has_entries_after(carrying_)) return;
  if (!pending_.empty() && !pending_.back().is_proof) return;  // That flush will carry them.
  enqueue(Pending{std::nullopt, nullptr, timers_.now()});
}

void WalWriter::enqueue(Pending pending) {
  // Not at once: what else is ready now (the other batches of a request, the appends of other
  // connections) would have to wait for the flush that began with the first of them.
  if (pending_.empty()) {
    asio::post(executor_, [this, life = life_] {
      if (life->is_over) return;
      start_flushes();
      if (is_idle()) idle_.notify_all();  // The log is lost, and so was what came.
    });
  }
  const std::size_t bytes = batch_bytes_of(pending.entry);
  waiting_bytes_ += bytes;
  pending_bytes_ += bytes;
  pending_.push_back(std::move(pending));
  watch();
}

/// Only a proof may be a record without rows, so a flush without appends always gets a segment,
/// even an empty one.
void WalWriter::add_log_entries(Flush& flush, stream::WalBatchBuilder& builder) {
  if (options_.carrier == nullptr || flush.entries.empty() || flush.entries.front().is_proof)
    return;
  if (!builder.empty() && !options_.carrier->has_entries_after(carrying_)) return;
  const stream::LogSegment segment = options_.carrier->entries_after(carrying_);
  flush.carries = carrying_ = segment.end();
  builder.add_log_segment(encode_segment(segment));
}

void WalWriter::start_flushes() {
  if (lost_) {
    fail_everything(*lost_);
    return;
  }
  // After a failure the port takes nothing new until all that was under way has come back.
  if (!in_flight_.empty() && in_flight_.front()->is_undone) return;
  const bool is_held = !pending_.empty() &&
                       waiting_bytes_ < stream::FlushWindow::kLargeWriteBytes &&
                       gather_.holds(timers_.now(), pending_.size());
  const std::size_t most = is_held ? 0 : wal_->max_in_flight();
  if (most == 0 && !pending_.empty() && !std::exchange(is_asking_, true)) {
    ports::spawn(executor_, ask_again(timers_, life_));
  }
  while (!pending_.empty() &&
         in_flight_.size() < std::min(most, window_.limit_for(pending_bytes_))) {
    std::shared_ptr<Flush> flush = next_flush();
    flush->began = timers_.now();
    in_flight_.push_back(flush);
    for (const auto& one : in_flight_) one->peak = std::max(one->peak, in_flight_.size());
    ports::spawn(executor_, run_flush(std::move(flush)));
  }
}

/// The entries that arrive until the log takes another record share that record.
ports::Task<void> WalWriter::ask_again(ports::Timers& timers, std::shared_ptr<Life> life) {
  co_await timers.sleep_until(timers.now() + kAskAgain);
  if (life->is_over) co_return;
  is_asking_ = false;
  start_flushes();
  if (is_idle()) idle_.notify_all();
}

std::shared_ptr<WalWriter::Flush> WalWriter::next_flush() {
  auto flush = std::make_shared<Flush>();
  flush->entries.reserve(std::min(pending_.size(), kFlushEntries));
  std::size_t bytes = 0;
  while (!pending_.empty() && flush->entries.size() < kFlushEntries) {
    const std::size_t entry_bytes = batch_bytes_of(pending_.front().entry);
    bytes += entry_bytes;
    if (bytes > kFlushBytes && !flush->entries.empty()) break;
    // A proof is a record without entries, also to who reads it back.
    const bool is_alike =
        flush->entries.empty() || flush->entries.back().is_proof == pending_.front().is_proof;
    if (!is_alike) break;
    pending_bytes_ -= entry_bytes;
    flush->entries.push_back(std::move(pending_.front()));
    pending_.pop_front();
  }
  CHECK(!pending_.empty() || pending_bytes_ == 0);
  return flush;
}

ports::Task<void> WalWriter::run_flush(std::shared_ptr<Flush> flush) {
  stream::WalBatchBuilder builder;
  for (const Pending& pending : flush->entries) {
    if (pending.entry) builder.add(*pending.entry);
  }
  add_log_entries(*flush, builder);
  stream::WalPayload built = builder.finish();
  std::vector<std::uint64_t> positions = std::move(built.positions);
  flush->began = timers_.now();
  std::optional<PhaseHold> writing(std::in_place, options_.phases, Phase::wal_write);
  const auto result = co_await wal_->append(std::move(built.parts));
  writing.reset();
  if (result) {
    const core::Time latency = timers_.now() - flush->began;
    flush_times_.add(latency);
    window_.note(latency, flush->peak);
    if (flush->peak == 1)
      gather_.note(timers_.now(), latency, flush->entries.size(), pending_.size());
  }
  finish(*flush, result, positions);
  start_flushes();
  if (is_idle()) idle_.notify_all();
}

void WalWriter::finish(Flush& flush, const core::Result<ports::WalRecord>& result,
                       const std::vector<std::uint64_t>& positions) {
  CHECK(!in_flight_.empty() && in_flight_.front().get() == &flush);
  const std::shared_ptr<Flush> held = std::move(in_flight_.front());
  in_flight_.pop_front();
  failure_ = result ? std::nullopt : std::optional(result.error());
  if (flush.is_undone) {
    CHECK(!result);  // The port promised that what follows a failed append fails too.
    return;
  }
  if (!result) {
    in_flight_.push_front(held);
    fail_everything(result.error());
    in_flight_.pop_front();
    return;
  }
  auto position = positions.begin();
  for (const Pending& pending : flush.entries) {
    if (!pending.entry) continue;
    ports::WalLocation location = result->location;
    location.position += *position++;
    location.length = pending.entry->batch.size();
    events_.on_durable(*pending.entry, WalPlace{result->sequence, location});
  }
  events_.on_flushed(result->sequence);
  if (flush.carries > carried_) {
    carried_ = flush.carries;
    options_.carrier->on_carried(carried_);
  }
  answer(std::move(flush.entries), {});
}

void WalWriter::fail_everything(const core::Error& error) {
  std::vector<Pending> fallen;
  for (const std::shared_ptr<Flush>& flush : in_flight_) {
    if (flush->is_undone) continue;
    flush->is_undone = true;
    std::move(flush->entries.begin(), flush->entries.end(), std::back_inserter(fallen));
    flush->entries.clear();
  }
  std::move(pending_.begin(), pending_.end(), std::back_inserter(fallen));
  pending_.clear();
  pending_bytes_ = 0;
  carrying_ = carried_;
  if (options_.carrier != nullptr) options_.carrier->on_carry_failed();
  for (auto pending = fallen.rbegin(); pending != fallen.rend(); ++pending) {
    if (pending->entry) events_.on_failed(*pending->entry);
  }
  if (!lost_ && error.code != core::Errc::full && error.code != core::Errc::unavailable) {
    lost_ = error;
    events_.on_wal_lost(error);
  }
  answer(std::move(fallen), std::unexpected<core::Error>(error));
}

/// Sees to it that somebody looks at who waits, as long as somebody does.
void WalWriter::watch() {
  if (is_watched_ || is_idle()) return;
  is_watched_ = true;
  ports::spawn(executor_, watch_waiters(life_));
}

ports::Task<void> WalWriter::watch_waiters(std::shared_ptr<Life> life) {
  ports::Timers& timers = timers_;
  const core::Time interval = std::max(options_.patience / 8, kShortestLook);
  while (!life->is_over && !is_idle()) {
    const core::Time wake = timers.now() + interval;
    co_await ports::first_of(life->ended.wait(), timers.sleep_until(wake));
    if (life->is_over) co_return;
    const core::Time since = timers.now() - options_.patience;
    for (const std::shared_ptr<Flush>& flush : in_flight_) {
      for (Pending& pending : flush->entries) lose_patience(pending, since);
    }
    for (Pending& pending : pending_) lose_patience(pending, since);
  }
  if (!life->is_over) is_watched_ = false;
}

void WalWriter::lose_patience(Pending& pending, core::Time since) {
  if (pending.since > since || !pending.waiter) return;
  core::Error late{
      core::Errc::unknown,
      fmt::format(
          "the write-ahead log did not confirm the write within {} s; the write may still succeed",
          std::chrono::duration<double>(options_.patience).count())};
  asio::post(executor_, [waiter = std::move(pending.waiter), late = std::move(late)]() mutable {
    std::move(waiter)(std::unexpected<core::Error>(std::move(late)));
  });
  pending.waiter = nullptr;
}

/// One handler resumes all callers, after the next flush has started.
void WalWriter::answer(std::vector<Pending> entries, const core::Result<void>& result) {
  for (const Pending& pending : entries) {
    waiting_bytes_ -= batch_bytes_of(pending.entry);
  }
  asio::post(executor_, [entries = std::move(entries), result]() mutable {
    for (Pending& pending : entries) {
      pending.entry.reset();
      if (pending.waiter) std::move(pending.waiter)(result);
    }
  });
}

}  // namespace drivers
