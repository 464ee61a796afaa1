#include "base/adapters/memory/memory_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/crc64.h"

namespace adapters {

using core::Errc;
using ports::Task;

Task<core::Result<core::Index>> MemoryLog::append(std::vector<std::string> batch,
                                                  ports::LogSpace /*space*/) {
  const core::Index first = next(last());
  for (std::string& payload : batch) {
    checksum_ = core::extend_crc64(checksum_, payload);
    entries_.push_back({next(last()), std::move(payload), checksum_});
  }
  appended_.notify_all();
  co_return first;
}

Task<core::Result<std::vector<ports::LogEntry>>> MemoryLog::read(core::Index after,
                                                                 std::size_t limit) {
  if (core::raw(after) < truncated_) {
    co_return core::fail(
        Errc::not_found,
        fmt::format("command log entry {} was truncated; the oldest remaining entry is {}",
                    core::raw(after) + 1, truncated_ + 1));
  }
  std::vector<ports::LogEntry> entries;
  for (core::Index index = next(after); index <= last() && entries.size() < limit;
       index = next(index)) {
    entries.push_back(entries_[core::raw(index) - truncated_ - 1]);
  }
  co_return entries;
}

Task<core::Result<void>> MemoryLog::wait(core::Index after) {
  while (last() <= after) co_await appended_.wait();
  co_return core::Result<void>();
}

Task<core::Result<std::optional<ports::LogSnapshot>>> MemoryLog::load_snapshot() {
  co_return snapshot_;
}

Task<core::Result<void>> MemoryLog::store_snapshot(ports::LogSnapshot snapshot) {
  if (!snapshot_ || snapshot_->index < snapshot.index) snapshot_ = std::move(snapshot);
  co_return core::Result<void>();
}

Task<core::Result<void>> MemoryLog::truncate(core::Index upto) {
  if (!snapshot_ || upto > snapshot_->index) {
    co_return core::fail(Errc::invalid, fmt::format("cannot truncate the command log up to entry "
                                                    "{}: the entry is beyond the stored snapshot",
                                                    core::raw(upto)));
  }
  while (truncated_ < core::raw(upto) && !entries_.empty()) {
    entries_.pop_front();
    ++truncated_;
  }
  co_return core::Result<void>();
}

}  // namespace adapters
