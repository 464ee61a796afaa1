#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/drivers/rounds.h"
#include "streams/engine/context.h"
#include "streams/engine/storage/wal_writer.h"
#include "streams/model/producer/append_check.h"

namespace drivers {

class Uploader;

/// Holds accepted appends until the write-ahead log (WAL) has decided them. An append changes its
/// stream's offsets and producers at once, so that the next one can be checked against it. When it
/// is durable it becomes readable, and when it fails it is rolled back.
class AppendQueue final : private WalWriterEvents {
 public:
  /// One append on its way. Await `written` before any other suspension, then call count().
  struct Submission {
    core::StreamId stream{};
    std::uint64_t records = 0;
    std::size_t bytes = 0;
    ports::Task<core::Result<void>> written;
  };

  AppendQueue(EngineContext& context, Uploader& uploader);

  void open(std::unique_ptr<ports::Wal> wal);
  /// Makes can_write() fail with `why` until open() is called.
  void refuse(core::Error why) { refusal_ = std::move(why); }
  const std::optional<core::Error>& refusal() const { return refusal_; }
  /// Requires an idle writer.
  void close() { writer_.reset(); }
  /// Null before open() and after close().
  WalWriter* writer() const { return writer_.get(); }
  bool is_open() const { return writer_ != nullptr; }

  core::Result<void> can_write() const;
  /// Fails with `unavailable` while too many bytes wait for the WAL or for the object store.
  core::Result<void> check_room() const;

  /// Assigns the next offsets to the request's batch, and moves the batch out of the request.
  /// The producer's state is dated later than `after_ms`, unless that is 0.
  Submission submit(ActiveStream& stream, stream::AppendAction action,
                    stream::AppendRequest& request, core::WallMs after_ms = 0);
  void count(const Submission& submission, const core::Result<void>& written);

  /// Waits until all appends that were submitted to the stream are durable or have failed. Returns
  /// false if one failed or the stream is gone, so that decisions based on them are outdated.
  /// unknown: the WAL takes too long.
  ports::Task<core::Result<bool>> settled(core::StreamId id);

  /// Whether the WAL was written a moment ago, so that further appends are likely.
  bool is_busy() const { return context_.ports.timers.now() < busy_until_; }

  /// Whether no other node can have taken over from this one yet (rule P06).
  bool is_fresh() const;
  /// Writes to the WAL, at most once a second for all callers together. Success proves that no
  /// other node had taken over at the time of the call.
  ports::Task<core::Result<void>> prove() { return proof_.ask(); }
  /// Calls prove() unless is_fresh().
  ports::Task<core::Result<void>> confirm_ownership();

 private:
  void on_durable(const stream::WalEntry& entry, const WalPlace& place) override;
  void on_flushed(std::uint64_t sequence) override;
  void on_failed(const stream::WalEntry& entry) override;
  void on_wal_lost(const core::Error& error) override;

  ports::Task<core::Result<void>> write_proof();
  std::deque<Undo>& undo_of(ActiveStream& stream);
  void recycle_undo(ActiveStream& stream);

  EngineContext& context_;
  Uploader& uploader_;
  std::unique_ptr<WalWriter> writer_;
  std::optional<core::Error> refusal_;
  Rounds proof_;
  core::Time busy_until_ = core::Time::min();
  std::map<core::StreamId, std::shared_ptr<stream::TailUpdate>> updates_;  // Of this flush.
  std::vector<std::unique_ptr<std::deque<Undo>>> spare_undo_;  // Empty, to save allocations.
};

}  // namespace drivers
