#include "streams/node/repository/transfer.h"

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <numeric>

#include "base/core/check.h"
#include "base/ports/concurrency.h"
#include "base/ports/signal.h"

namespace drivers {

struct ObjectTransfer::Batch {
  Batch(ports::asio::any_io_executor executor, Job work)
      : job(std::move(work)), job_ended(std::move(executor)) {}

  Job job;
  ports::Signal job_ended;
  TransferProgress progress;
  std::size_t running = 0;
  std::uint64_t running_bytes = 0;
  core::Result<void> result;
};

ports::Task<core::Result<void>> ObjectTransfer::run(std::vector<std::uint64_t> sizes, Job job) {
  const auto executor = co_await ports::asio::this_coro::executor;
  const auto batch = std::make_shared<Batch>(executor, std::move(job));
  batch->progress.objects = sizes.size();
  batch->progress.bytes = std::accumulate(sizes.begin(), sizes.end(), std::uint64_t{0});
  options_.on_progress(batch->progress);
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    while (batch->running >= options_.parallel ||
           (batch->running > 0 && batch->running_bytes + sizes[i] > options_.memory_bytes)) {
      co_await batch->job_ended.wait();
    }
    if (!batch->result) break;
    batch->running += 1;
    batch->running_bytes += sizes[i];
    ports::spawn(executor, run_job(batch, i, sizes[i]));
  }
  while (batch->running > 0) co_await batch->job_ended.wait();
  CHECK(batch->running_bytes == 0);
  CHECK(!batch->result || batch->progress.objects_done == sizes.size());
  co_return batch->result;
}

ports::Task<void> ObjectTransfer::run_job(std::shared_ptr<Batch> batch, std::size_t index,
                                          std::uint64_t size) {
  const core::Result<void> done = co_await batch->job(index);
  if (done) {
    batch->progress.objects_done += 1;
    batch->progress.bytes_done += size;
    options_.on_progress(batch->progress);
  } else if (batch->result) {
    batch->result = done;
  }
  batch->running -= 1;
  batch->running_bytes -= size;
  batch->job_ended.notify_all();
}

core::Time ObjectTransfer::time_for(std::uint64_t bytes) const {
  if (options_.bytes_per_s == 0) return core::Time(0);
  return core::Time(static_cast<core::Time::rep>(bytes * 1'000'000 / options_.bytes_per_s));
}

core::Time ObjectTransfer::reserve(std::uint64_t bytes) {
  const core::Time start = std::max(next_read_, timers_.now());
  next_read_ = start + time_for(bytes);
  return start;
}

ports::Task<void> ObjectTransfer::pace_range(core::Time reservation, std::uint64_t position) {
  const core::Time due = reservation + time_for(position);
  options_.on_read(std::max(due - timers_.now(), core::Time(0)));
  return timers_.sleep_until(due);
}

ports::Task<void> ObjectTransfer::pace(std::uint64_t bytes) {
  return pace_range(reserve(bytes), 0);
}

}  // namespace drivers
