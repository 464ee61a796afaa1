#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/core/time.h"
#include "base/drivers/phases.h"
#include "streams/engine/cleaner/cleaner_options.h"
#include "streams/engine/storage/read_options.h"
#include "streams/ports/wal_segments.h"

namespace drivers {

/// Bounds the size of a command that releases or places streams (rule P05).
inline constexpr std::size_t kStreamsPerCommand = 1'000;
/// A search for those streams yields the logic thread after this many rows.
inline constexpr std::size_t kRowsPerSlice = 4'096;

/// Returns EngineOptions::cleanup_interval for a store that charges for requests.
inline core::Time cleanup_interval_in_bucket(core::Time upload_interval) {
  constexpr int kUploadsPerCleanup = 12;
  return std::min<core::Time>(kUploadsPerCleanup * upload_interval, std::chrono::minutes(1));
}

struct EngineOptions {
  /// Bytes of batches kept in memory for tail readers and for the next upload.
  std::size_t log_cache_bytes = 256u << 20;
  /// Bytes of data blocks kept in memory for catch-up readers.
  std::size_t block_cache_bytes = 256u << 20;
  ReadOptions reads{};
  /// An upload starts when so much waits for it, when the write-ahead log has grown by so many
  /// records, each of which a takeover reads (rule P19), or when the oldest has waited so long.
  std::size_t upload_bytes = 16u << 20;
  std::uint64_t upload_records = 10'000;
  std::chrono::milliseconds upload_interval{5'000};
  /// Appends are refused while so much is only in write-ahead logs.
  std::uint64_t backlog_bytes = std::uint64_t{4} << 30;
  /// Appends are refused while so much waits for the write-ahead log...
  std::size_t wal_queue_bytes = 256u << 20;
  /// ...and who has waited so long for it is told that the outcome is unknown.
  core::Time wal_patience = std::chrono::seconds(30);
  /// No data object grows beyond about this.
  std::size_t object_bytes = 64u << 20;
  /// Objects below this size are merged once there are `compact_count` of them.
  std::size_t small_object_bytes = 16u << 20;
  std::size_t compact_count = 8;
  /// A producer that has not appended to a stream for so long is forgotten there.
  std::chrono::milliseconds producer_expiry{std::chrono::hours(7 * 24)};
  /// By so much, or by a tenth of its TTL, a stream may outlive that after a crash. Nobody minds a
  /// minute, and it saves the command log from hearing of each use. The same on all nodes.
  std::uint32_t least_slack_ms = 60'000;
  std::chrono::milliseconds sweep_interval{1'000};
  /// While there is little to delete, WAL records and data objects are deleted only this often,
  /// because each round costs several requests to the store. 0: at once.
  core::Time cleanup_interval{0};
  /// How often the store is searched for objects that nothing refers to: a request may arrive there
  /// long after its sender gave it up.
  std::chrono::milliseconds orphan_interval{600'000};
  /// Removed records leave the data objects and WALs within this time.
  core::Time erase_within = std::chrono::hours(24);
  /// Nothing is deleted by age, and no stream is trimmed by size.
  bool is_retention_paused = false;
  /// Other nodes write to the command log too: what this node's view lacks may be there.
  bool is_log_shared = false;
  /// After so long without a heartbeat in the log, others may have taken over: reads then ask the
  /// write-ahead log first (rule P06). 0: nobody can take over.
  core::Time fresh_for{0};
  /// How long a request waits for a stream that is being handed over to this node.
  core::Time transfer_patience = std::chrono::seconds(10);
  /// Told what is under way; outlives the engine. Null: nobody wants to know.
  Phases* phases = nullptr;
  CleanerOptions cleaner{};
  /// Outlives the engine. Null: all records are copied from the write-ahead log to data objects.
  ports::WalSegments* segments = nullptr;
  /// A segment becomes a data object only if its batches are at least this large on average.
  std::size_t segment_batch_bytes = 4u << 10;
  /// They must also fill this much of it, because the rest is wasted while the object exists.
  std::uint64_t segment_fill_percent = 75;
};

}  // namespace drivers
