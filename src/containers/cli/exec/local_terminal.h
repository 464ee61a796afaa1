#pragma once

#include <termios.h>

#include <optional>
#include <string>
#include <string_view>

#include "base/cli/flags.h"
#include "base/core/result.h"
#include "containers/model/exec/exec_options.h"

namespace app {

/// Switches the terminal on stdin to raw mode, so that every key reaches the remote command.
class RawTerminal {
 public:
  RawTerminal() = default;
  RawTerminal(const RawTerminal&) = delete;
  RawTerminal& operator=(const RawTerminal&) = delete;
  ~RawTerminal() { restore(); }

  void enable();
  void restore();

 private:
  std::optional<termios> saved_;
};

/// Zeros if no standard stream is a terminal.
container::TerminalSize local_terminal_size();

/// Sets the options of stdin and the terminal from the flags --interactive and --tty.
core::Result<void> read_stream_flags(const Flags& flags, container::ExecOptions& options);

/// Whether stdin is a file or a pipe with unread data.
bool has_redirected_input();

/// Blocks until stdin has data. Empty at its end.
core::Result<std::string> read_stdin_blocking(std::size_t max_bytes);

/// Blocks until everything is written. Returns 0 or an errno value.
int write_blocking(int descriptor, std::string_view bytes);

}  // namespace app
