#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "streams/protocol/kafka/errors.h"

namespace drivers {

/// The request and error counts of one API.
struct KafkaApiMeter {
  static constexpr std::size_t kCodes = 160;

  void count(kafka::ErrorCode error) {
    const std::size_t index = static_cast<std::size_t>(error) + 1;
    if (index < kCodes) errors[index].fetch_add(1, std::memory_order_relaxed);
  }
  static kafka::ErrorCode code_at(std::size_t index) {
    return static_cast<kafka::ErrorCode>(static_cast<int>(index) - 1);
  }

  std::atomic<std::uint64_t> requests{0};
  std::atomic<std::uint64_t> malformed{0};
  /// By error code, starting at -1. One response may have several errors.
  std::array<std::atomic<std::uint64_t>, kCodes> errors{};
};

}  // namespace drivers
