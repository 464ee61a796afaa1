#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "streams/engine/context.h"
#include "streams/ports/worker.h"

namespace drivers {

/// Consecutive verified blocks of one stream.
struct BlockChunk {
  std::vector<core::Bytes> blocks;
  // The records that were asked for.
  core::Offset from = 0;
  core::Offset end = 0;

  /// Returns the whole batches that hold those records.
  core::Result<core::Bytes> batches() const;
};

/// The reads and computations of one cleaner run, within its rate limit. Reads bypass the block
/// cache, so that they neither evict the blocks of consumers nor take its memory.
///
/// Every call fails with `conflict` once the node stops or no longer owns the stream.
class CleanerIo {
 public:
  CleanerIo(EngineContext& context, core::StreamId id);

  /// Reads some records from `from` on, before `until`, also from a fork's parents. conflict: they
  /// are in no data object.
  ports::Task<core::Result<BlockChunk>> read(core::Offset from, core::Offset until);

  /// Runs `work` on the worker thread. See ports::Worker for the lifetime of its captures.
  ports::Task<core::Result<void>> compute(ports::Worker::Work work) const;

  /// Reads like `read`, passes the batches to `use` on the worker thread, and returns their end.
  /// A gap batch stands for abandoned records.
  using BatchUse = std::function<core::Result<void>(const core::Bytes& batches, core::Offset end)>;
  ports::Task<core::Result<core::Offset>> process(core::Offset from, core::Offset until,
                                                  BatchUse use);

  /// The stream's last records that are known to be in a damaged object.
  struct Unreadable {
    core::Offset end = 0;  // 0 if there are none.
    stream::DataObject object{};
  };
  Unreadable last_unreadable() const;

  /// Rereads the stream's damaged objects from the last one back, until one is still damaged.
  ports::Task<void> notice_repairs();

  /// Waits until the rate limit allows `bytes` more.
  ports::Task<core::Result<void>> pace(std::uint64_t bytes);

 private:
  ports::Task<core::Result<BlockChunk>> read_once(core::Offset from, core::Offset until);

  EngineContext& context_;
  core::StreamId id_;
  core::Time next_at_;
};

}  // namespace drivers
