#pragma once

#include <gtest/gtest.h>
#include <sched.h>

#include <functional>
#include <thread>

namespace tests {

/// Runs `body` on a thread in a new network namespace, so that its changes and the programs that it
/// starts cannot affect this machine's network. Skips the test without the right to create one.
inline void in_private_namespace(const std::function<void()>& body) {
  bool is_allowed = false;
  std::thread([&] {
    is_allowed = ::unshare(CLONE_NEWNET) == 0;
    if (is_allowed) body();
  }).join();
  if (!is_allowed) GTEST_SKIP() << "creating a network namespace needs CAP_SYS_ADMIN";
}

}  // namespace tests
