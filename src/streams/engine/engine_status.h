#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/cluster/attempts.h"
#include "base/ports/task.h"
#include "streams/engine/cleaner/cleaner_options.h"
#include "streams/model/state/view.h"

namespace drivers {

class AppendQueue;
class Histogram;
class WalTrimmer;
struct EngineContext;

/// Counters since the start of the process.
struct EngineStats {
  std::uint64_t appends = 0;  // Acknowledged.
  std::uint64_t append_records = 0;
  std::uint64_t append_bytes = 0;
  std::uint64_t append_failures = 0;
  std::uint64_t reads = 0;
  std::uint64_t read_slices = 0;
  std::uint64_t uploads = 0;
  std::uint64_t upload_bytes = 0;
  std::uint64_t linked_bytes = 0;  // The part of `upload_bytes` that was not written again.
  std::uint64_t upload_failures = 0;
  std::uint64_t wal_trim_failures = 0;
  std::uint64_t compactions = 0;
  std::uint64_t replayed_records = 0;
  std::uint64_t replayed_bytes = 0;
  std::uint64_t damaged_streams = 0;
};

struct BlockReaderStats {
  std::uint64_t block_hits = 0;
  std::uint64_t block_misses = 0;
  std::uint64_t bytes_fetched = 0;
  std::uint64_t requests = 0;  // For blocks or an index.
};

struct EngineGauges {
  std::size_t active_streams = 0;
  std::size_t backlog_streams = 0;  // Streams with something to upload.
  std::uint64_t backlog_bytes = 0;
  std::uint64_t backlog_cost_bytes = 0;  // As EngineOptions::backlog_bytes counts it.
  std::uint64_t log_cache_bytes = 0;
  std::uint64_t block_cache_bytes = 0;
  core::Time alive_at{};           // When the newest heartbeat in the command log was sent.
  core::WallMs clock_jump_ms = 0;  // A jump of the wall clock that is not accepted yet.
};

/// The write-ahead log (WAL) of this incarnation.
struct WalStatus {
  bool is_open = false;      // False before the start, after the stop, and while creating it fails.
  bool is_failing = false;   // The most recently finished write failed.
  core::Time stuck_for{};    // The age of the oldest unfinished write.
  std::uint64_t length = 0;  // The number of records that were ever durable.
  const Histogram* flush_times = nullptr;  // Null unless the WAL is open.
  std::optional<core::Error> error{};      // Of the failed write, or of the failed creation.
};

/// The end of a stream, including the records that are only in this node's WAL.
struct StreamTail {
  core::Offset end = 0;
  bool is_closed = false;
  std::uint64_t backlog_bytes = 0;
  bool has_appends = false;  // An append was submitted since this node loaded the stream.
};

/// Read-only access to the state of an engine, for metrics and reports.
class EngineStatus {
 public:
  struct ObjectDamage {
    std::string name;
    std::string reason;
  };

  EngineStatus(const EngineContext& context, const AppendQueue& queue, const WalTrimmer& trimmer)
      : context_(context), queue_(queue), trimmer_(trimmer) {}

  const EngineStats& stats() const;
  const BlockReaderStats& block_stats() const;
  const CleanerStats& cleaner_stats() const;
  /// The partitions whose last key compaction failed, with the reasons.
  const std::map<core::StreamId, std::string>& cleaner_errors() const;
  EngineGauges gauges() const;
  const cluster::Attempts& uploads() const;
  /// The nodes whose clocks differ from this node's.
  std::vector<core::NodeId> other_clocks() const;
  WalStatus wal() const;
  StreamTail tail(core::StreamId id, const stream::StreamRow& row) const;
  /// Counts the records that are not uploaded yet.
  ports::Task<std::uint64_t> backlog_records() const;

  /// The objects with live records that this node's reads found missing or corrupt.
  std::vector<ObjectDamage> damaged_objects() const;
  /// The streams with corrupt WAL records, with the reasons.
  std::map<core::StreamId, std::string> damaged_streams() const;
  /// Whether a record of the extent is known to be unreadable. False for an abandoned extent.
  bool is_damaged(core::StreamId id, const stream::Extent& extent) const;

 private:
  const EngineContext& context_;
  const AppendQueue& queue_;
  const WalTrimmer& trimmer_;
};

}  // namespace drivers
