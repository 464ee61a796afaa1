#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace app {

/// Turns the output of a one-off run into the lines that `service run --json` prints.
class RunJsonLines {
 public:
  /// A longer line is printed in several objects.
  static constexpr std::size_t kMaxLineBytes = std::size_t{1} << 20U;

  /// Returns one object for each line that `bytes` completes.
  std::string add(bool is_stderr, std::string_view bytes, const std::string& time);

  /// Returns the objects for last lines that have no line break.
  std::string finish(const std::string& time);

 private:
  std::string take_line(bool is_stderr, const std::string& time);

  std::array<std::string, 2> pending_;  // Of stdout and stderr.
};

}  // namespace app
