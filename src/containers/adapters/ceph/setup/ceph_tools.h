#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"

// Runs the programs that set up Ceph. All of these functions block.

namespace adapters {

/// Outlasts an election of the monitors, and the formatting of a slow disk.
inline constexpr core::Time kCephToolTimeout = std::chrono::seconds(90);

/// Returns the program's output. An error has the program's own message.
core::Result<std::string> run_ceph_tool(std::vector<std::string> command, std::string input = {},
                                        core::Time timeout = kCephToolTimeout);

/// Runs `ceph WORDS` as the administrator.
core::Result<std::string> ceph_admin(std::vector<std::string> words, std::string input = {},
                                     core::Time timeout = kCephToolTimeout);

/// Runs each list of words with ceph_admin(), until one fails.
core::Result<void> ceph_admin_each(const std::vector<std::vector<std::string>>& commands);

}  // namespace adapters
