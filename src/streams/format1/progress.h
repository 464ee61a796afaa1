#pragma once

#include <spdlog/spdlog.h>

#include <chrono>
#include <cstdint>

namespace format1 {

/// Logs how far a long step has come, every few seconds.
class Progress {
 public:
  /// `verb` is a literal such as "copied".
  Progress(const char* verb, std::uint64_t total_bytes) : verb_(verb), total_(total_bytes) {}

  void add(std::uint64_t bytes) {
    done_ += bytes;
    const auto now = std::chrono::steady_clock::now();
    if (now - logged_ < kInterval) return;
    logged_ = now;
    spdlog::info("format 1: {} {} of {} MiB", verb_, done_ >> 20, total_ >> 20);
  }

 private:
  static constexpr std::chrono::seconds kInterval{2};

  const char* verb_;
  std::uint64_t total_;
  std::uint64_t done_ = 0;
  std::chrono::steady_clock::time_point logged_ = std::chrono::steady_clock::now();
};

}  // namespace format1
