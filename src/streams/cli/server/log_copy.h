#pragma once

#include <string>

#include "base/core/result.h"

namespace app {

/// A copy of a command log's files in a folder of its own, removed with this. SQLite brings a log
/// that was not closed into order as it opens it, which must not happen to what is only looked at.
class LogCopy {
 public:
  /// invalid: there is no such log. unavailable: it cannot be copied, and why.
  static core::Result<LogCopy> make(const std::string& path);

  LogCopy(LogCopy&& other) noexcept : folder_(std::move(other.folder_)) { other.folder_.clear(); }
  LogCopy& operator=(LogCopy&&) = delete;
  ~LogCopy();

  std::string path() const { return folder_ + "/meta.db"; }

 private:
  explicit LogCopy(std::string folder) : folder_(std::move(folder)) {}

  std::string folder_;
};

}  // namespace app
