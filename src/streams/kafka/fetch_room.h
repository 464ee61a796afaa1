#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/bytes.h"

namespace drivers {

/// What was fetched and is not sent yet, of all clients together. As long as they are slow to take
/// their answers, new ones are smaller: else each that does not read holds as much as it asked for.
/// From any thread.
class FetchRoom {
 public:
  explicit FetchRoom(std::size_t most) : most_(most) {}

  /// How large the next answer may be.
  std::int32_t allow(std::int32_t wanted) const {
    constexpr std::size_t kLeast = 64 * 1024;
    const std::size_t left = most_ - std::min(most_, held());
    const std::size_t share = std::max(left / 4, kLeast);
    return static_cast<std::int32_t>(
        std::min(share, static_cast<std::size_t>(std::max(wanted, 0))));
  }

  /// Counts an answer until it is sent, by a part without bytes that knows when it is dropped.
  void charge(std::vector<core::Bytes>& parts) {
    std::size_t size = 0;
    for (const core::Bytes& part : parts) size += part.size();
    *held_ += size;
    std::shared_ptr<const void> token(nullptr,
                                      [count = held_, size](const void*) { *count -= size; });
    parts.emplace_back(std::move(token), std::string_view());
  }

  std::size_t held() const { return *held_; }

 private:
  const std::size_t most_;
  std::shared_ptr<std::atomic<std::size_t>> held_ = std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace drivers
