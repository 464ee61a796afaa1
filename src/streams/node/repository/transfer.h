#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "base/ports/timers.h"

namespace drivers {

struct TransferProgress {
  std::uint64_t objects_done = 0;
  std::uint64_t objects = 0;
  std::uint64_t bytes_done = 0;
  std::uint64_t bytes = 0;
};

struct ObjectTransferOptions {
  std::size_t parallel = 4;
  /// No further object starts while it would exceed this. A larger object runs alone.
  std::uint64_t memory_bytes = 128u << 20;
  std::uint64_t bytes_per_s = 0;  // 0: no limit.
  std::function<void(const TransferProgress&)> on_progress = [](const TransferProgress&) {};
  /// Called before each read, with the time for which the rate limit delays it.
  std::function<void(core::Time)> on_read = [](core::Time) {};
};

/// Works through data objects with limits on parallelism, memory and rate.
class ObjectTransfer {
 public:
  using Job = std::function<ports::Task<core::Result<void>>(std::size_t)>;

  ObjectTransfer(ports::Timers& timers, ObjectTransferOptions options)
      : timers_(timers), options_(std::move(options)) {}

  /// Runs `job(i)` for each object of `sizes[i]` bytes. After a failure it starts no further job,
  /// waits for the running ones and returns the first error. Must not be cancelled.
  ports::Task<core::Result<void>> run(std::vector<std::uint64_t> sizes, Job job);

  /// Waits until the rate limit allows a job to read `bytes`.
  ports::Task<void> pace(std::uint64_t bytes);

  /// The same for an object that is read in ranges: reserves the time for all its `bytes`, so that
  /// objects complete one after the other and their writes are spread out.
  core::Time reserve(std::uint64_t bytes);

  /// Waits until the range at `position` of the object with that reservation may be read.
  ports::Task<void> pace_range(core::Time reservation, std::uint64_t position);

 private:
  core::Time time_for(std::uint64_t bytes) const;

  struct Batch;
  ports::Task<void> run_job(std::shared_ptr<Batch> batch, std::size_t index, std::uint64_t size);

  ports::Timers& timers_;
  const ObjectTransferOptions options_;
  core::Time next_read_{0};
};

}  // namespace drivers
