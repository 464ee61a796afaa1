#pragma once

#include <chrono>
#include <cstdint>

namespace core {

/// Time since some fixed moment of this process. Only differences mean anything.
using Time = std::chrono::microseconds;

/// Converts a number of milliseconds, as stored in settings and commands.
constexpr Time from_ms(std::uint64_t ms) {
  return std::chrono::milliseconds(static_cast<std::int64_t>(ms));
}

/// Milliseconds since 1970-01-01T00:00:00Z, as somebody's clock said. Data that people and
/// protocols asked for (timestamps, expiry); never decides who owns what or how a thing is named.
using WallMs = std::int64_t;

}  // namespace core
