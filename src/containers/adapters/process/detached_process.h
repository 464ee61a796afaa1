#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "base/core/result.h"

namespace adapters {

/// Starts a program in a new session with `/` as its working directory. The program inherits only
/// two descriptors: `input` (-1 for none), and `output` as its standard output and error.
core::Result<pid_t> start_detached(const std::vector<std::string>& command, int input, int output);

/// Kills a child process without waiting: a process that hangs in the kernel may never exit.
void abandon_child(pid_t child);

/// Collects the abandoned children that have exited. Thread-safe.
void reap_abandoned_children();

/// The last line of a program's output file, at most 1 KiB of it.
std::string last_line_of(int file);

}  // namespace adapters
