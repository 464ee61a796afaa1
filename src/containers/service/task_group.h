#pragma once

#include <cstddef>
#include <exception>
#include <memory>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "base/ports/concurrency.h"
#include "base/ports/signal.h"

namespace drivers {

/// Runs tasks concurrently on the caller's executor, and collects their results. The tasks continue
/// if the caller is cancelled. `Value` is a core::Result; a task that throws gives `unknown`.
template <class Key, class Value>
class TaskGroup {
 public:
  using Results = std::vector<std::pair<Key, Value>>;

  explicit TaskGroup(const ports::asio::any_io_executor& executor)
      : executor_(executor), shared_(std::make_shared<Shared>(executor)) {}

  void start(Key key, ports::Task<Value> task) {
    started_ += 1;
    ports::spawn(executor_, collect(shared_, std::move(key), std::move(task)));
  }

  /// Waits for all tasks, and returns their results in the order of completion. Call it once.
  ports::Task<Results> results() {
    while (shared_->results.size() < started_) co_await shared_->ended.wait();
    co_return std::move(shared_->results);
  }

 private:
  struct Shared {
    explicit Shared(const ports::asio::any_io_executor& executor) : ended(executor) {}

    Results results;
    ports::Signal ended;
  };

  static ports::Task<void> collect(std::shared_ptr<Shared> shared, Key key,
                                   ports::Task<Value> task) {
    try {
      Value value = co_await std::move(task);
      shared->results.emplace_back(key, std::move(value));
    } catch (const std::exception& error) {
      shared->results.emplace_back(key, core::fail(core::Errc::unknown, error.what()));
    }
    shared->ended.notify_all();
  }

  ports::asio::any_io_executor executor_;
  std::shared_ptr<Shared> shared_;
  std::size_t started_ = 0;
};

}  // namespace drivers
