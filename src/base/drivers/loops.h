#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <cstddef>
#include <memory>
#include <vector>

#include "base/ports/signal.h"
#include "base/ports/task.h"

namespace drivers {

/// The coroutines that a node runs from its start to its end. They may outlive this: whoever does
/// not wait for end() must keep what they use until the executor is gone.
class Loops {
 public:
  explicit Loops(ports::asio::any_io_executor executor);

  void spawn(ports::Task<void> loop);

  /// Cancels all, and waits until each has ended.
  ports::Task<void> end();

 private:
  ports::asio::any_io_executor executor_;
  std::vector<std::unique_ptr<ports::asio::cancellation_signal>> signals_;
  std::size_t running_ = 0;
  ports::Signal ended_;
  std::shared_ptr<void> alive_ = std::make_shared<int>();
};

}  // namespace drivers
