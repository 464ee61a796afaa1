#include "containers/adapters/process/run_program.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>

#include "base/adapters/files/file.h"
#include "containers/adapters/process/detached_process.h"

namespace adapters {
namespace {

using core::Errc;
using core::fail;
using Words = std::vector<std::string>;

constexpr int kLookMs = 50;
constexpr int kExitWaitMs = 500;         // A killed program that hangs on a drive never exits.
constexpr std::size_t kMostTold = 1024;  // Of what a command writes.

/// As exec() takes them.
std::vector<char*> pointers_to(const Words& words) {
  std::vector<char*> pointers;
  for (const std::string& word : words) pointers.push_back(const_cast<char*>(word.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

/// A program's standard streams. They are files in memory, so nobody has to read or write them
/// while the program runs.
struct Streams {
  int input = -1;
  int output = -1;
  int errors = -1;
};

File memory_file() {
  return File(::memfd_create("program_stream", MFD_CLOEXEC));
}

/// Starts the program in its own process group with no signal blocked.
int spawn(const Words& command, const Words& environment, Streams streams, pid_t& process) {
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, streams.input, STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, streams.output, STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, streams.errors, STDERR_FILENO);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t none;
  ::sigemptyset(&none);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
  const int refused = ::posix_spawnp(&process, command[0].c_str(), &files, &attributes,
                                     pointers_to(command).data(), pointers_to(environment).data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  return refused;
}

std::string read_from(int file, off_t from) {
  std::string text(static_cast<std::size_t>(std::max<off_t>(0, ::lseek(file, 0, SEEK_END) - from)),
                   '\0');
  std::size_t count = 0;
  (void)read_at(file, text.data(), text.size(), static_cast<std::uint64_t>(from), count);
  text.resize(count);
  return text;
}

std::string first_line_of(int file) {
  std::string text = read_from(file, 0);
  text.erase(0, text.find_first_not_of('\n'));
  return text.substr(0, std::min(text.find('\n'), kMostTold));
}

/// `describe` extracts the reason for a failure from the program's standard error.
core::Result<void> run_to_end(const Words& command, Words variables, Streams streams,
                              core::Time timeout, const std::atomic<bool>& cancel,
                              std::string (*describe)(int)) {
  for (char** one = environ; *one != nullptr; ++one) variables.emplace_back(*one);
  pid_t process = -1;
  if (const int refused = spawn(command, variables, streams, process); refused != 0) {
    return fail(Errc::unavailable,
                fmt::format("cannot run {}: {}", command[0], std::strerror(refused)));
  }
  // Without pidfd_open, poll() ignores the descriptor and only sleeps.
  const File exit(static_cast<int>(::syscall(SYS_pidfd_open, process, 0)));
  const auto end = std::chrono::steady_clock::now() + timeout;
  int status = 0;
  while (::waitpid(process, &status, WNOHANG) == 0) {
    const bool is_late = cancel || std::chrono::steady_clock::now() > end;
    if (is_late) ::kill(-process, SIGKILL);
    pollfd ended{.fd = exit.fd(), .events = POLLIN, .revents = 0};
    ::poll(&ended, 1, is_late ? kExitWaitMs : kLookMs);
    if (!is_late) continue;
    abandon_child(process);
    reap_abandoned_children();
    return fail(Errc::unknown, fmt::format("{} timed out", command[0]));
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return {};
  const std::string line = describe(streams.errors);
  return fail(Errc::unavailable,
              fmt::format("{} failed{}", command[0], line.empty() ? "" : ": " + line));
}

}  // namespace

core::Result<void> run_program(const Words& command, Words variables, core::Time timeout,
                               const std::atomic<bool>& cancel) {
  const File input = memory_file();
  const File output = memory_file();
  if (!input || !output) return fail(Errc::unavailable, std::strerror(errno));
  return run_to_end(command, std::move(variables), {input.fd(), output.fd(), output.fd()}, timeout,
                    cancel, last_line_of);
}

core::Result<std::string> program_output(const Words& command, const std::string& input,
                                         core::Time timeout) {
  const File in = memory_file();
  const File out = memory_file();
  const File errors = memory_file();
  if (!in || !out || !errors) return fail(Errc::unavailable, std::strerror(errno));
  if (const int error = write_all_at(in.fd(), input, 0); error != 0) {
    return fail(Errc::unavailable, std::strerror(error));
  }
  const std::atomic<bool> never = false;
  TRY_VOID(run_to_end(command, {"LC_ALL=C"}, {in.fd(), out.fd(), errors.fd()}, timeout, never,
                      first_line_of));
  return read_from(out.fd(), 0);
}

}  // namespace adapters
