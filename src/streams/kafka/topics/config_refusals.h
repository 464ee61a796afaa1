#pragma once

#include <cstdint>
#include <string_view>

#include "base/core/result.h"
#include "base/core/time.h"

namespace drivers {

class LocalNode;

/// Writes refused topic configurations to the server log, because frameworks often hide the error
/// and continue with an auto-created topic. Lives on the logic thread.
class ConfigRefusals {
 public:
  static constexpr std::uint32_t kLinesPerMinute = 10;

  explicit ConfigRefusals(const LocalNode& local) : local_(local) {}

  /// Ignores errors other than `invalid` and `conflict`, which are not about the configuration.
  /// Refusals beyond the rate limit are counted in the next line.
  void log(std::string_view topic, const core::Error& error);

 private:
  const LocalNode& local_;
  core::Time minute_start_{};
  std::uint32_t lines_ = 0;  // Since minute_start_.
  std::uint64_t skipped_ = 0;
};

}  // namespace drivers
