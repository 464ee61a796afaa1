#pragma once

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/any_io_executor.hpp>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/result.h"
#include "base/drivers/meters.h"
#include "base/drivers/phases.h"
#include "base/ports/signal.h"
#include "base/ports/timers.h"
#include "streams/engine/log/log_carrier.h"
#include "streams/model/wal/batch.h"
#include "streams/model/wal/flush_gather.h"
#include "streams/model/wal/flush_window.h"
#include "streams/ports/wal.h"

namespace drivers {

/// Where a WAL entry came to lie: the record, and the entry's own bytes inside it.
struct WalPlace {
  std::uint64_t sequence = 0;
  ports::WalLocation location;
};

/// Hears what became of entries, in the order in which they were submitted.
class WalWriterEvents {
 public:
  virtual ~WalWriterEvents() = default;
  virtual void on_durable(const stream::WalEntry& entry, const WalPlace& place) = 0;

  /// Follows the last `on_durable` of one flush, which is that record of the log.
  virtual void on_flushed(std::uint64_t sequence) = 0;

  /// The entry is not in the log and never will be. Called newest first for all that fell with it,
  /// so that what they assumed can be undone step by step.
  virtual void on_failed(const stream::WalEntry& entry) = 0;

  /// The log was taken over, or fails in a way that is no error of one append.
  virtual void on_wal_lost(const core::Error& error) = 0;
};

struct WalWriterOptions {
  /// Whoever has waited so long is told `unknown`; the write goes on, and may yet succeed. Rule
  /// P20.
  core::Time patience = std::chrono::seconds(30);
  Phases* phases = nullptr;
  LogCarrier* carrier = nullptr;  // Null: records carry no command log entries.
};

/// Group commit: entries that come while a flush is under way go with the next one; an entry that
/// finds nothing under way is flushed at once. No timer is involved.
class WalWriter {
 public:
  WalWriter(ports::asio::any_io_executor executor, ports::Timers& timers,
            std::unique_ptr<ports::Wal> wal, WalWriterEvents& events,
            WalWriterOptions options = {});
  ~WalWriter();

  /// Takes the entry in, in order, and returns once it is durable or has failed. The events come
  /// before any caller goes on. unknown: neither is known yet, and the caller has waited long
  /// enough.
  ports::Task<core::Result<void>> append(stream::WalEntry entry);

  /// Writes a record without entries, of its own. Success proves that the log had not been taken
  /// over when this was called.
  ports::Task<core::Result<void>> prove();

  /// Writes a record, or joins one. Unlike a proof, it does not affect TTLs after a crash.
  ports::Task<core::Result<void>> write_filler();

  /// Makes sure that a flush will carry the carrier's entries, also if nothing is appended.
  void carry();

  /// Bytes of batches that are neither durable nor failed.
  std::size_t waiting_bytes() const { return waiting_bytes_; }
  /// How long the oldest write that is under way has been.
  core::Time stuck_for() const;
  /// Whether the most recently finished write failed.
  bool is_failing() const { return failure_.has_value(); }
  const std::optional<core::Error>& failure() const { return failure_; }

  ports::Wal& wal() { return *wal_; }
  bool is_idle() const { return in_flight_.empty() && pending_.empty(); }
  /// Returns when nothing is under way.
  ports::Task<void> wait_until_idle();
  /// How long those took that succeeded, from the write to the sync.
  const Histogram& flush_times() const { return flush_times_; }

 private:
  using Waiter = ports::asio::any_completion_handler<void(core::Result<void>)>;
  struct Pending {
    std::optional<stream::WalEntry> entry;  // None: a proof, or a request to carry entries.
    Waiter waiter;                          // Null: it was told that the outcome is unknown.
    core::Time since{};
    bool is_proof = false;
  };
  /// Outlives this, for who looks after it.
  struct Life {
    explicit Life(ports::asio::any_io_executor executor) : ended(std::move(executor)) {}
    bool is_over = false;
    ports::Signal ended;
  };
  struct Flush {
    std::vector<Pending> entries;
    core::Time began{};
    core::Index carries{};   // The last command log entry in it; 0 if it has none.
    std::size_t peak = 0;    // The most flushes that were in flight during it.
    bool is_undone = false;  // An earlier one failed and took this one with it.
  };

  ports::Task<core::Result<void>> submit(std::optional<stream::WalEntry> entry,
                                         bool is_proof = false);
  void enqueue(Pending pending);
  void add_log_entries(Flush& flush, stream::WalBatchBuilder& builder);
  void start_flushes();
  ports::Task<void> ask_again(ports::Timers& timers, std::shared_ptr<Life> life);
  std::shared_ptr<Flush> next_flush();
  ports::Task<void> run_flush(std::shared_ptr<Flush> flush);
  void finish(Flush& flush, const core::Result<ports::WalRecord>& result,
              const std::vector<std::uint64_t>& positions);
  void fail_everything(const core::Error& error);
  void watch();
  ports::Task<void> watch_waiters(std::shared_ptr<Life> life);
  void lose_patience(Pending& pending, core::Time since);
  void answer(std::vector<Pending> entries, const core::Result<void>& result);

  ports::asio::any_io_executor executor_;
  ports::Timers& timers_;
  std::unique_ptr<ports::Wal> wal_;
  WalWriterEvents& events_;
  const WalWriterOptions options_;
  std::deque<Pending> pending_;
  std::deque<std::shared_ptr<Flush>> in_flight_;  // Oldest first.
  std::size_t waiting_bytes_ = 0;
  std::size_t pending_bytes_ = 0;  // The part of those that is in no flush yet.
  core::Index carried_{};          // The last command log entry in a durable flush...
  core::Index carrying_{};         // ...and in a flush that is durable or in flight.
  std::optional<core::Error> lost_;
  bool is_watched_ = false;
  bool is_asking_ = false;  // ask_again() is waiting.
  std::optional<core::Error> failure_;
  Histogram flush_times_;
  stream::FlushWindow window_;
  stream::FlushGather gather_;
  ports::Signal idle_;
  std::shared_ptr<Life> life_;
};

}  // namespace drivers
