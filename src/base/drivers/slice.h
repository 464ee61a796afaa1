#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstddef>

#include "base/ports/task.h"

namespace drivers {

/// Work over many things on the logic thread, a slice at a time, so that others wait for a slice
/// and not for all of it. Whatever was looked at before a pause has to be looked at again.
class Slice {
 public:
  /// What fits into less than two milliseconds if a step is about what an append takes in memory.
  static constexpr std::size_t kSteps = 2'048;

  explicit Slice(ports::asio::any_io_executor executor) : executor_(std::move(executor)) {}

  /// Counts what was done. True: it is time to pause.
  bool is_full(std::size_t steps = 1) {
    taken_ += steps;
    return taken_ >= kSteps;
  }

  /// Lets the others go first.
  ports::Task<void> pause() {
    taken_ = 0;
    return ports::asio::post(executor_, ports::asio::use_awaitable);
  }

 private:
  ports::asio::any_io_executor executor_;
  std::size_t taken_ = 0;
};

}  // namespace drivers
