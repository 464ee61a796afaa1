#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/ids.h"
#include "base/core/rare.h"
#include "base/ports/signal.h"
#include "streams/engine/storage/wal_writer.h"
#include "streams/engine/stream_service.h"
#include "streams/model/producer/producer_table.h"
#include "streams/model/state/command.h"
#include "streams/model/wal/batch.h"

namespace drivers {

/// One stored batch that is in the write-ahead log, and perhaps in memory.
struct CachedBatch {
  stream::WalEntryKind kind = stream::WalEntryKind::append;
  core::Offset base = 0;
  core::Offset end = 0;  // == base for a close without content.
  core::Bytes bytes;     // Empty if dropped; `place` then says where to read it.
  core::Life life;       // Whose write-ahead log `place` speaks of.
  WalPlace place;
  /// Rolls the producer table back to before this batch, for an object that ends there. Null if the
  /// batch has neither a producer nor a Stream-Seq.
  std::shared_ptr<stream::ProducerUndo> undo;

  void set_undo(stream::ProducerUndo change) {
    if (change.id.empty() && !change.sets_stream_seq) return;
    undo = std::make_shared<stream::ProducerUndo>(std::move(change));
  }
};

/// What an append changed before it was durable, to take back if it fails.
struct Undo {
  stream::ProducerUndo producers;
  core::Rare<stream::StreamEnd> ended;
};

/// What the owner keeps in memory of a stream that was touched. An idle one costs little: the
/// optional parts are allocated when there is something in them.
struct ActiveStream {
  explicit ActiveStream(core::StreamId which) : id(which) {}

  core::StreamId id;
  /// The row's when this was made, or when this life opened or adopted the stream since.
  core::Epoch known{};
  core::Epoch epoch{};            // At which this life opened it; 0: not opened for writing yet.
  core::Offset assigned = 0;      // End of what was handed to the write-ahead log.
  core::Offset durable = 0;       // End of what is acknowledged and readable: the tail.
  core::Offset uploaded = 0;      // End of what data objects hold, as committed.
  std::uint64_t dirty_bytes = 0;  // Of batches that are nowhere else.
  core::Rare<stream::StreamEnd> assigned_end;        // It ends there once all is durable.
  core::Rare<stream::StreamEnd> ended;               // It has ended.
  stream::ProducerTable producers;                   // After everything assigned.
  std::unique_ptr<std::deque<CachedBatch>> batches;  // Durable ones, consecutive, up to `durable`.
  std::unique_ptr<std::deque<Undo>> undo;            // One for each entry that is not durable yet.
  std::unique_ptr<std::vector<std::weak_ptr<TailListener>>> listeners;
  std::unique_ptr<ports::Signal> opened;  // While somebody opens it: the others wait here.
  std::unique_ptr<ports::Signal> moved;   // Waited on for entries to become durable, or to fail.
  core::Rare<std::string> damage;         // Why some records cannot be told, and no more are taken.
  std::uint64_t submitted = 0;            // Entries ever handed to the write-ahead log...
  std::uint32_t failures = 0;             // ...and how often some of them failed.
  bool has_producers = false;    // `producers` is complete; before, what the logs say of them.
  bool end_committed = false;    // The log knows that the stream has ended.
  bool is_set_aside = false;     // See ActiveStreams::set_aside.
  std::uint8_t passed_over = 0;  // Uploads that went by while its few new records waited.

  /// Entries that are in the log but not in data objects or, for an end, not in the command log.
  bool is_dirty() const { return uploaded < durable || (ended && !end_committed); }
  std::uint64_t completed() const { return submitted - (undo ? undo->size() : 0); }

  /// Passes the update to the stream's live readers, and forgets those that are gone.
  void publish(const std::shared_ptr<const stream::TailUpdate>& update);
};

static_assert(sizeof(ActiveStream) <= 144, "a million idle streams are to fit into a GiB");

}  // namespace drivers
