#pragma once

#include <cstdint>
#include <string>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "streams/model/producer/producer_table.h"
#include "streams/model/record/marker.h"

namespace drivers {

class AppendQueue;
class StreamFinder;
class StreamOpener;
struct EngineContext;

/// Kafka's producers and transactions in the streams of this node. The command log has the state of
/// each transaction, and a stream's producer table has the offset of its first record.
class StreamTransactions {
 public:
  StreamTransactions(EngineContext& context, StreamFinder& finder, StreamOpener& opener,
                     AppendQueue& queue)
      : context_(context), finder_(finder), opener_(opener), queue_(queue) {}

  /// Returns the first of `count` producer IDs that are never assigned again.
  ports::Task<core::Result<std::uint64_t>> reserve_producers(std::uint32_t count);
  ports::Task<core::Result<stream::ProducerTable>> producers_of(std::string name);

  /// Appends the marker if its producer has an open transaction in the stream. Returns once the
  /// transaction's end is durable.
  ports::Task<core::Result<void>> end_transaction(core::StreamId id, stream::Marker marker);
  /// Returns the last stable offset: the first offset of the oldest open transaction, or the tail
  /// if none is open.
  ports::Task<core::Result<core::Offset>> decided_end(std::string name);
  /// Returns the last stable offset without waiting, or the stream's start if it is not loaded.
  core::Offset decided_end_of(core::StreamId id) const;

 private:
  EngineContext& context_;
  StreamFinder& finder_;
  StreamOpener& opener_;
  AppendQueue& queue_;
};

}  // namespace drivers
