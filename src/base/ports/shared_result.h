#pragma once

#include <optional>
#include <utility>

#include "base/ports/signal.h"

namespace ports {

/// The result of a running operation, for which several coroutines of one executor can wait.
template <class T>
class SharedResult {
 public:
  explicit SharedResult(asio::any_io_executor executor) : done_(std::move(executor)) {}

  void set(T value) {
    value_ = std::move(value);
    done_.notify_all();
  }

  /// Returns a copy of the result once it is set. The caller must keep this object alive.
  Task<T> wait() {
    while (!value_) co_await done_.wait();
    co_return *value_;
  }

 private:
  std::optional<T> value_;
  Signal done_;
};

}  // namespace ports
