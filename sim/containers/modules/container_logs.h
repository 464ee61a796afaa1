#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/ports/timers.h"
#include "containers/ports/container_logs.h"

namespace sim {

/// Container logs in memory. Like Docker 20.10, a followed log that waits for records ends without
/// the ones that the container wrote just before its exit.
class FakeContainerLogs final : public ports::ContainerLogs {
 public:
  struct File {
    std::vector<container::LogRecord> records;
    bool has_ended = false;
    bool is_readable = true;
    std::size_t records_read = 0;
    int open_count = 0;
  };

  explicit FakeContainerLogs(ports::Timers& timers) : timers_(timers) {}

  ports::Task<core::Result<std::unique_ptr<ports::OpenLog>>> open_log(
      std::string id, ports::LogRange range) override {
    const auto file = files.find(id);
    if (file == files.end()) co_return core::fail(core::Errc::not_found, "no such container");
    if (!file->second->is_readable) co_return core::fail(core::Errc::invalid, "unreadable driver");
    co_return std::unique_ptr<ports::OpenLog>(std::make_unique<Open>(timers_, file->second, range));
  }

  std::map<std::string, std::shared_ptr<File>> files;  // By container ID.

 private:
  class Open final : public ports::OpenLog {
   public:
    Open(ports::Timers& timers, std::shared_ptr<File> file, ports::LogRange range)
        : timers_(timers), file_(std::move(file)), range_(range), end_(file_->records.size()) {
      if (range.tail) next_ = end_ - std::min<std::size_t>(*range.tail, end_);
      file_->open_count += 1;
    }
    Open(const Open&) = delete;
    Open& operator=(const Open&) = delete;
    ~Open() override { file_->open_count -= 1; }

    ports::Task<core::Result<std::vector<container::LogRecord>>> read() override {
      constexpr std::size_t kRecordsPerRead = 50;
      std::vector<container::LogRecord> records;
      for (;;) {
        co_await timers_.sleep_until(timers_.now() + std::chrono::milliseconds(1));
        const bool is_live = range_.follows && !file_->has_ended;
        if (is_live) end_ = file_->records.size();
        for (; next_ < end_ && records.size() < kRecordsPerRead; ++next_) {
          const container::LogRecord& record = file_->records[next_];
          if (record.time_ns < range_.since_ns) continue;
          records.push_back(record);
          if (range_.keeps_line_breaks && !record.is_partial) records.back().text += '\n';
        }
        file_->records_read += records.size();
        if (!records.empty() || !is_live) co_return records;
        co_await timers_.sleep_until(timers_.now() + std::chrono::milliseconds(50));
      }
    }

   private:
    ports::Timers& timers_;
    std::shared_ptr<File> file_;
    ports::LogRange range_;
    std::size_t end_;
    std::size_t next_ = 0;
  };

  ports::Timers& timers_;
};

}  // namespace sim
