#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "containers/cli/logs/log_reader.h"

namespace app {

struct LogStyle {
  bool is_json = false;
  bool has_prefix = false;  // Each line starts with its instance and node.
  bool has_timestamps = false;
};

/// Turns log records into a command's output, and joins the pieces of long lines.
class LogFormatter {
 public:
  explicit LogFormatter(LogStyle style) : style_(style) {}

  std::string format(const api::LogRecord& entry);

  /// Returns a line break if the output ends in the middle of a line.
  std::string finish();

 private:
  LogStyle style_;
  std::size_t prefix_width_ = 0;  // Of the longest prefix so far.
  /// The instance and stream of an unfinished line.
  std::optional<std::pair<std::string, std::string>> open_line_;
};

}  // namespace app
