#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"

namespace adapters {

/// Runs a program to its end, without a shell. Blocks. `variables` (NAME=VALUE) take precedence
/// over this process's environment. The program is killed after `timeout`, or once `cancel` is set.
///
/// unavailable: it failed; with the last line that it wrote. unknown: it was killed.
core::Result<void> run_program(const std::vector<std::string>& command,
                               std::vector<std::string> variables, core::Time timeout,
                               const std::atomic<bool>& cancel);

/// Runs a program in the same way, with `input` as its standard input, and returns its standard
/// output. The error has the first line that the program wrote to standard error.
core::Result<std::string> program_output(const std::vector<std::string>& command,
                                         const std::string& input, core::Time timeout);

}  // namespace adapters
