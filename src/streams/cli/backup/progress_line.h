#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "streams/node/repository/transfer.h"

namespace app {

/// Shows a transfer's progress on stderr: on a terminal in one line that is redrawn, and otherwise
/// in one line every few seconds.
class ProgressLine {
 public:
  explicit ProgressLine(std::string verb) : verb_(std::move(verb)) {}

  void operator()(const drivers::TransferProgress& progress);

  /// Erases an unfinished line from the terminal, before other output.
  static void clear();

 private:
  std::string verb_;
  std::chrono::steady_clock::time_point began_{};
  std::chrono::steady_clock::time_point shown_{};
};

}  // namespace app
