#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "base/adapters/files/worker_pool.h"
#include "streams/adapters/postgres/session.h"

namespace adapters {

/// Several connections to one place, each with a thread, for calls that need not wait for one
/// another.
class SessionPool {
 public:
  SessionPool(const PostgresPlace& place, std::chrono::milliseconds patience, std::size_t sessions)
      : threads_(sessions) {
    for (std::size_t i = 0; i < sessions; ++i) {
      idle_.push_back(std::make_unique<SqlSession>(place, patience));
    }
  }

  /// Runs `work`, which takes a session and gives a core::Result, on one of the threads.
  template <class Function>
  auto run(Function work) {
    return threads_.run([this, work = std::move(work)]() mutable {
      std::unique_ptr<SqlSession> session = take();  // As many as there are threads.
      auto result = work(*session);
      give_back(std::move(session));
      return result;
    });
  }

 private:
  std::unique_ptr<SqlSession> take() {
    const std::lock_guard lock(mutex_);
    std::unique_ptr<SqlSession> session = std::move(idle_.back());
    idle_.pop_back();
    return session;
  }
  void give_back(std::unique_ptr<SqlSession> session) {
    const std::lock_guard lock(mutex_);
    idle_.push_back(std::move(session));
  }

  std::mutex mutex_;
  std::vector<std::unique_ptr<SqlSession>> idle_;
  WorkerPool threads_;  // Last: it waits for who uses the rest.
};

}  // namespace adapters
