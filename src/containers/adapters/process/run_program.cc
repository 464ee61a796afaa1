#include "containers/adapters/process/run_program.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <thread>

namespace adapters {
namespace {

using core::Errc;
using core::fail;
using Words = std::vector<std::string>;

constexpr auto kLook = std::chrono::milliseconds(50);
constexpr std::size_t kMostTold = 1024;  // Of what a command writes.

/// As exec() takes them.
std::vector<char*> pointers_to(const Words& words) {
  std::vector<char*> pointers;
  for (const std::string& word : words) pointers.push_back(const_cast<char*>(word.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

/// Starts the program in its own process group with no signal blocked. stdout and stderr go to
/// `output`.
int spawn(const Words& command, const Words& environment, int output, pid_t& process) {
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  ::posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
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

std::string last_line_of(int file) {
  std::array<char, kMostTold> end{};
  const off_t size = ::lseek(file, 0, SEEK_END);
  const off_t from = std::max<off_t>(0, size - static_cast<off_t>(end.size()));
  const ssize_t count = ::pread(file, end.data(), end.size(), from);
  std::string text(end.data(), count > 0 ? static_cast<std::size_t>(count) : 0);
  while (!text.empty() && (text.back() == '\n' || text.back() == ' ')) text.pop_back();
  return text.substr(text.rfind('\n') + 1);
}

}  // namespace

core::Result<void> run_program(const Words& command, Words variables, core::Time timeout,
                               const std::atomic<bool>& cancel) {
  for (char** one = environ; *one != nullptr; ++one) variables.emplace_back(*one);
  // In memory, and gone with this: nobody has to read along while the command runs.
  const int output = ::memfd_create("program_output", MFD_CLOEXEC);
  if (output < 0) return fail(Errc::unavailable, std::strerror(errno));
  pid_t process = -1;
  const int refused = spawn(command, variables, output, process);
  const auto end = std::chrono::steady_clock::now() + timeout;
  int status = 0;
  bool is_late = false;
  while (refused == 0 && ::waitpid(process, &status, WNOHANG) == 0) {
    is_late = cancel || std::chrono::steady_clock::now() > end;
    if (is_late) ::kill(-process, SIGKILL);
    std::this_thread::sleep_for(kLook);
  }
  const std::string line = last_line_of(output);
  ::close(output);
  if (refused != 0) {
    return fail(Errc::unavailable,
                fmt::format("cannot run {}: {}", command[0], std::strerror(refused)));
  }
  if (is_late) return fail(Errc::unknown, fmt::format("{} timed out", command[0]));
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return {};
  return fail(Errc::unavailable,
              fmt::format("{} failed{}", command[0], line.empty() ? "" : ": " + line));
}

}  // namespace adapters
