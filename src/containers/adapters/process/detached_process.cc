#include "containers/adapters/process/detached_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <mutex>

#include "base/adapters/files/file.h"

namespace adapters {
namespace {

std::mutex abandoned_mutex;
std::vector<pid_t> abandoned_children;

}  // namespace

core::Result<pid_t> start_detached(const std::vector<std::string>& command, int input, int output) {
  std::vector<char*> words(command.size() + 1);
  std::ranges::transform(command, words.begin(),
                         [](const std::string& word) { return const_cast<char*>(word.c_str()); });
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  if (input < 0) {
    ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  } else {
    ::posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
  }
  ::posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  ::posix_spawn_file_actions_addchdir_np(&files, "/");
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t none;
  ::sigemptyset(&none);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
  pid_t child = -1;
  const int error =
      ::posix_spawnp(&child, command[0].c_str(), &files, &attributes, words.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  if (error == 0) return child;
  return core::fail(core::Errc::unavailable,
                    fmt::format("cannot run {}: {}", command[0], std::strerror(error)));
}

void abandon_child(pid_t child) {
  ::kill(child, SIGKILL);
  const std::lock_guard lock(abandoned_mutex);
  abandoned_children.push_back(child);
}

void reap_abandoned_children() {
  const std::lock_guard lock(abandoned_mutex);
  std::erase_if(abandoned_children,
                [](pid_t child) { return ::waitpid(child, nullptr, WNOHANG) != 0; });
}

std::string last_line_of(int file) {
  constexpr off_t kMaxBytes = 1024;
  std::string text(kMaxBytes, '\0');
  const off_t from = std::max<off_t>(0, ::lseek(file, 0, SEEK_END) - kMaxBytes);
  std::size_t count = 0;
  (void)read_at(file, text.data(), text.size(), static_cast<std::uint64_t>(from), count);
  text.resize(count);
  text.erase(text.find_last_not_of("\n ") + 1);
  return text.substr(text.rfind('\n') + 1);
}

}  // namespace adapters
