#include "containers/cli/exec/local_terminal.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "base/cli/client/endpoints.h"

namespace app {
namespace {

/// Whether the failed call should be repeated. Another process may have made the descriptor
/// non-blocking.
bool wait_after_error(int descriptor, short event) {
  if (errno != EAGAIN) return errno == EINTR;
  pollfd waiting{.fd = descriptor, .events = event, .revents = 0};
  ::poll(&waiting, 1, -1);
  return true;
}

}  // namespace

void RawTerminal::enable() {
  termios settings{};
  if (::tcgetattr(STDIN_FILENO, &settings) != 0) return;
  saved_ = settings;
  ::cfmakeraw(&settings);
  ::tcsetattr(STDIN_FILENO, TCSANOW, &settings);
}

void RawTerminal::restore() {
  if (saved_) ::tcsetattr(STDIN_FILENO, TCSANOW, &*saved_);
  saved_.reset();
}

container::TerminalSize local_terminal_size() {
  for (const int descriptor : {STDOUT_FILENO, STDIN_FILENO, STDERR_FILENO}) {
    winsize size{};
    if (::ioctl(descriptor, TIOCGWINSZ, &size) == 0) return {size.ws_row, size.ws_col};
  }
  return {};
}

core::Result<void> read_stream_flags(const Flags& flags, container::ExecOptions& options) {
  TRY(options.has_stdin, flags.on("interactive"));
  TRY(options.has_terminal, flags.on("tty"));
  if (options.has_stdin) TRY_VOID(keep_stdin(flags));
  if (!options.has_terminal) return {};
  TRY(const bool is_json, flags.on("json"));
  if (is_json) return flags.refuse("tty", "cannot be combined with --json");
  if (options.has_stdin && ::isatty(STDIN_FILENO) == 0) {
    return flags.refuse("tty", "stdin is not a terminal; use -i without -t for piped input");
  }
  options.size = local_terminal_size();
  return {};
}

bool has_redirected_input() {
  int bytes = 0;
  return ::isatty(STDIN_FILENO) == 0 && ::ioctl(STDIN_FILENO, FIONREAD, &bytes) == 0 && bytes != 0;
}

core::Result<std::string> read_stdin_blocking(std::size_t max_bytes) {
  std::string bytes(max_bytes, '\0');
  for (;;) {
    const ssize_t size = ::read(STDIN_FILENO, bytes.data(), bytes.size());
    if (size >= 0) return bytes.substr(0, static_cast<std::size_t>(size));
    if (wait_after_error(STDIN_FILENO, POLLIN)) continue;
    return core::fail(core::Errc::unknown,
                      "cannot read stdin: " + std::generic_category().message(errno));
  }
}

int write_blocking(int descriptor, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t size = ::write(descriptor, bytes.data(), bytes.size());
    if (size >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(size));
    } else if (!wait_after_error(descriptor, POLLOUT)) {
      return errno;
    }
  }
  return 0;
}

}  // namespace app
