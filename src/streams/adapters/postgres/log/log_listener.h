#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <thread>

#include "streams/adapters/postgres/log/log_end.h"
#include "streams/adapters/postgres/session.h"

namespace adapters {

/// A thread that hears of appends: by LISTEN and NOTIFY, or by looking now and then where a pooler
/// stands between, which swallows notifications.
class LogListener {
 public:
  /// `heard` is called on the thread, with the log's last index whenever it has changed, first
  /// soon.
  LogListener(SqlSession session, std::function<void(core::Index)> heard);
  LogListener(const LogListener&) = delete;
  LogListener& operator=(const LogListener&) = delete;
  ~LogListener();

 private:
  void run();
  bool look();
  void rest();

  SqlSession session_;
  std::function<void(core::Index)> heard_;
  core::Index last_{0};
  bool is_listening_ = false;
  std::atomic<bool> is_stopping_ = false;
  int wake_;  // An event descriptor.
  std::thread thread_;
};

}  // namespace adapters
