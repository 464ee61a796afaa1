#pragma once

#include <sys/types.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"

// Runs other programs. A program is looked up in PATH, runs without a shell, and inherits no
// descriptor besides its standard streams.

namespace adapters {

inline constexpr int kNullStream = -1;
inline constexpr int kInheritedStream = -2;

enum class Isolation : std::uint8_t {
  none,     // The caller's process group and signal mask, so that Ctrl-C reaches the program.
  group,    // A new process group, with no signal blocked.
  session,  // A new session in the directory `/`, with no signal blocked.
};

struct StartOptions {
  int input = kInheritedStream;
  int output = kInheritedStream;
  int errors = kInheritedStream;
  Isolation isolation = Isolation::none;
  bool restores_sigpipe = false;            // Otherwise it is ignored, as in this process.
  std::vector<std::string> variables = {};  // NAME=VALUE, placed before the inherited variables.
};

/// The caller must wait for the process or abandon it. The `status` of an error is the errno.
core::Result<pid_t> start_program(const std::vector<std::string>& command,
                                  const StartOptions& options);

/// Blocks until the child has ended, and returns whether it exited with status 0.
bool wait_for_success(pid_t child);

/// Kills a child process without waiting: a process that hangs in the kernel may never exit.
void abandon_child(pid_t child);

/// Collects the abandoned children that have exited. Thread-safe.
void reap_abandoned_children();

/// The last line of a program's output file, at most 1 KiB of it.
std::string last_line_of(int file);

/// The line that explains a program's failure.
enum class ErrorLine : std::uint8_t {
  first,  // The first line of standard error.
  last,   // The last line of both streams. The result then has no `output`.
  none,   // Standard error is discarded.
  all,    // All of standard error.
};

struct RunOptions {
  core::Time timeout;
  const std::atomic<bool>* cancel = nullptr;  // Setting it has the effect of the timeout.
  std::string input = {};
  std::vector<std::string> variables = {};
  ErrorLine error_line = ErrorLine::first;
  std::optional<std::size_t> max_output_bytes = {};
  bool runs_while_busy = false;  // The timeout starts again while the program reads or writes.
};

/// Options for a system tool whose output the caller parses, so it runs in the C locale.
RunOptions tool_options(core::Time timeout, std::string input = {});

struct ProgramResult {
  enum class End : std::uint8_t { exit, signal, timeout, output_limit, status_lost };
  std::string program;
  End end = End::exit;
  int status = 0;  // The exit status or the signal.
  std::string output = {};
  std::string error_line = {};

  bool succeeded() const { return end == End::exit && status == 0; }

  /// Describes a failure: `unknown` after a timeout or a lost status, and otherwise `unavailable`.
  core::Error error() const;
};

/// Blocks until the program ends, or kills its process group at a limit. Does not wait for the
/// program's background children. Fails only if the program cannot be started.
core::Result<ProgramResult> run_program(const std::vector<std::string>& command,
                                        const RunOptions& options);

/// Like run_program(), but also fails unless the program succeeds.
core::Result<std::string> program_output(const std::vector<std::string>& command,
                                         const RunOptions& options);

}  // namespace adapters
