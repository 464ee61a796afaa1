#pragma once

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <thread>

namespace tests {

/// Polls until `condition` holds. After a minute it prints the caller's position and aborts the
/// test process: the rest of the test depends on the condition, and might hang without it.
inline void wait_until(const std::function<bool()>& condition, const char* file = __builtin_FILE(),
                       int line = __builtin_LINE()) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) {
      std::fprintf(stderr, "%s:%d: the condition did not hold within a minute\n", file, line);
      std::abort();
    }
    std::this_thread::sleep_for(std::chrono::microseconds(200));
  }
}

}  // namespace tests
