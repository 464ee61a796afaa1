#pragma once

#include <atomic>
#include <chrono>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"

// Runs the programs that set up Ceph. All of these functions block.

namespace adapters {

/// Outlasts an election of the monitors.
inline constexpr core::Time kCephToolTimeout = std::chrono::seconds(90);

/// Returns the program's output. An error has the program's own message.
core::Result<std::string> run_ceph_tool(std::vector<std::string> command, std::string input = {},
                                        core::Time timeout = kCephToolTimeout);

/// Runs a program that formats a store, until it has made no progress for kCephToolTimeout.
core::Result<void> run_ceph_formatter(std::vector<std::string> command);

/// While this object exists, setting the flag kills the programs that its thread runs.
class CephToolCancellation {
 public:
  explicit CephToolCancellation(const std::atomic<bool>& flag);
  CephToolCancellation(const CephToolCancellation&) = delete;
  CephToolCancellation& operator=(const CephToolCancellation&) = delete;
  ~CephToolCancellation();

  static bool is_requested();
};

/// Runs `ceph WORDS` as the administrator.
core::Result<std::string> ceph_admin(std::vector<std::string> words, std::string input = {},
                                     core::Time timeout = kCephToolTimeout);

/// Runs each list of words with ceph_admin(), until one fails.
core::Result<void> ceph_admin_each(const std::vector<std::vector<std::string>>& commands);

}  // namespace adapters
