#include "base/adapters/process/process.h"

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
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fstream>
#include <mutex>

#include "base/adapters/files/file.h"

namespace adapters {
namespace {

constexpr int kProgramPollMs = 50;
constexpr int kExitWaitMs = 500;  // A killed program that hangs on a drive never exits.
constexpr std::size_t kMaxErrorLineBytes = 1024;
/// A process that transfers less within a timeout only keeps its connections and locks alive.
constexpr std::uint64_t kMinProgressBytes = std::uint64_t{64} << 10;

std::mutex abandoned_mutex;
std::vector<pid_t> abandoned_children;

std::unexpected<core::Error> cannot_run(const std::string& program, int error) {
  auto failure = core::fail(core::Errc::unavailable,
                            fmt::format("cannot run {}: {}", program, std::strerror(error)));
  failure.error().status = static_cast<std::int16_t>(error);
  return failure;
}

/// A null-terminated array of `words`, followed by the null-terminated `more`.
std::vector<char*> exec_array(const std::vector<std::string>& words, char** more = nullptr) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (const std::string& word : words) pointers.push_back(const_cast<char*>(word.c_str()));
  for (; more != nullptr && *more != nullptr; ++more) pointers.push_back(*more);
  pointers.push_back(nullptr);
  return pointers;
}

void connect_stream(posix_spawn_file_actions_t& files, int source, int stream) {
  if (source == kNullStream) {
    ::posix_spawn_file_actions_addopen(&files, stream, "/dev/null", O_RDWR, 0);
  } else if (source != kInheritedStream) {
    ::posix_spawn_file_actions_adddup2(&files, source, stream);
  }
}

/// Unlike a pipe, such a file needs no reader, and background children can keep writing to it.
File stream_file() {
  return File(::memfd_create("program_stream", MFD_CLOEXEC));
}

std::string read_tail(int file, std::size_t max_bytes) {
  const auto size = static_cast<std::size_t>(std::max<off_t>(0, ::lseek(file, 0, SEEK_END)));
  std::string text(std::min(size, max_bytes), '\0');
  std::size_t count = 0;
  (void)read_at(file, text.data(), text.size(), size - text.size(), count);
  text.resize(count);
  return text;
}

std::string first_line_of(int file) {
  std::string text = read_tail(file, SIZE_MAX);
  text.erase(0, text.find_first_not_of('\n'));
  return text.substr(0, std::min(text.find('\n'), kMaxErrorLineBytes));
}

/// Appends the waiting bytes. Returns false above the limit.
bool drain_pipe(const File& pipe, std::size_t max_bytes, std::string& output) {
  std::array<char, 4096> buffer{};
  pollfd readable{.fd = pipe.fd(), .events = POLLIN, .revents = 0};
  while (pipe && output.size() <= max_bytes && ::poll(&readable, 1, 0) > 0) {
    const ssize_t count = ::read(pipe.fd(), buffer.data(), buffer.size());
    if (count <= 0) break;
    output.append(buffer.data(), static_cast<std::size_t>(count));
  }
  return output.size() <= max_bytes;
}

/// The bytes that the process has read and written, including direct I/O and sockets.
std::uint64_t transferred_bytes(pid_t pid) {
  std::ifstream file(fmt::format("/proc/{}/io", pid));
  std::uint64_t bytes = 0;
  std::string name;
  for (std::uint64_t count = 0; file >> name >> count;) {
    if (name == "rchar:" || name == "wchar:" || name == "read_bytes:" || name == "write_bytes:")
      bytes += count;
  }
  return bytes;
}

void await_program(pid_t child, const File& pipe, const RunOptions& options,
                   ProgramResult& result) {
  using End = ProgramResult::End;
  // Without pidfd_open, poll() ignores the descriptor and only sleeps.
  const File exit(static_cast<int>(::syscall(SYS_pidfd_open, child, 0)));
  auto deadline = std::chrono::steady_clock::now() + options.timeout;
  for (std::uint64_t transferred = 0;;) {
    int status = 0;
    const pid_t ended = ::waitpid(child, &status, WNOHANG);
    if (ended < 0) {  // The kernel discards the status if SIGCHLD is ignored.
      result.end = End::status_lost;
      return;
    }
    const bool fits = drain_pipe(pipe, options.max_output_bytes.value_or(0), result.output);
    if (!fits) result.end = End::output_limit;
    if (ended != 0) {
      if (fits && !WIFEXITED(status)) result.end = End::signal;
      result.status = WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status);
      return;
    }
    if (const std::uint64_t bytes = options.runs_while_busy ? transferred_bytes(child) : 0;
        bytes >= transferred + kMinProgressBytes) {
      transferred = bytes;
      deadline = std::chrono::steady_clock::now() + options.timeout;
    }
    const bool is_cancelled = options.cancel != nullptr && *options.cancel;
    if (fits && (is_cancelled || std::chrono::steady_clock::now() > deadline)) {
      result.end = End::timeout;
    }
    std::array<pollfd, 2> events{{{exit.fd(), POLLIN, 0}, {pipe.fd(), POLLIN, 0}}};
    if (result.end != End::exit) {
      ::kill(-child, SIGKILL);
      abandon_child(child);  // Also kills a program that has left its group.
      ::poll(events.data(), 1, kExitWaitMs);
      reap_abandoned_children();
      return;
    }
    ::poll(events.data(), events.size(), kProgramPollMs);
  }
}

}  // namespace

core::Result<pid_t> start_program(const std::vector<std::string>& command,
                                  const StartOptions& options) {
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  connect_stream(files, options.input, STDIN_FILENO);
  connect_stream(files, options.output, STDOUT_FILENO);
  connect_stream(files, options.errors, STDERR_FILENO);
  // A child that outlives this process must not keep its listeners and locks.
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  int flags = options.restores_sigpipe ? POSIX_SPAWN_SETSIGDEF : 0;
  if (options.isolation == Isolation::group) {
    flags |= POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK;
  } else if (options.isolation == Isolation::session) {
    flags |= POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK;
    ::posix_spawn_file_actions_addchdir_np(&files, "/");
  }
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t signals;
  ::sigemptyset(&signals);
  ::posix_spawnattr_setsigmask(&attributes, &signals);
  ::sigaddset(&signals, SIGPIPE);
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  ::posix_spawnattr_setflags(&attributes, static_cast<short>(flags));
  pid_t child = -1;
  const int error =
      ::posix_spawnp(&child, command[0].c_str(), &files, &attributes, exec_array(command).data(),
                     exec_array(options.variables, environ).data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  if (error != 0) return cannot_run(command[0], error);
  return child;
}

bool wait_for_success(pid_t child) {
  int status = -1;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return status == 0;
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
  std::string text = read_tail(file, kMaxErrorLineBytes);
  text.erase(text.find_last_not_of("\n ") + 1);
  return text.substr(text.rfind('\n') + 1);
}

RunOptions tool_options(core::Time timeout, std::string input) {
  return {.timeout = timeout, .input = std::move(input), .variables = {"LC_ALL=C"}};
}

core::Error ProgramResult::error() const {
  if (end == End::timeout) return {core::Errc::unknown, program + " timed out"};
  if (end == End::status_lost)
    return {core::Errc::unknown, "cannot read the exit status of " + program};
  return {core::Errc::unavailable,
          program + " failed" + (error_line.empty() ? "" : ": " + error_line)};
}

core::Result<ProgramResult> run_program(const std::vector<std::string>& command,
                                        const RunOptions& options) {
  const File input = stream_file();
  // Only a pipe keeps a program from writing more than the limit.
  const bool is_piped = options.max_output_bytes.has_value();
  std::array<int, 2> ends{-1, -1};
  if (is_piped && ::pipe2(ends.data(), O_CLOEXEC) != 0) return cannot_run(command[0], errno);
  const File pipe(ends[0]);
  const File output = is_piped ? File(ends[1]) : stream_file();
  const File errors = stream_file();
  const int error = input && output && errors ? write_all_at(input.fd(), options.input, 0) : errno;
  if (error != 0) return cannot_run(command[0], error);

  const bool is_merged = options.error_line == ErrorLine::last;
  const StartOptions start{
      .input = input.fd(),
      .output = is_merged ? errors.fd() : output.fd(),
      .errors = options.error_line == ErrorLine::none ? kNullStream : errors.fd(),
      .isolation = Isolation::group,
      .restores_sigpipe = is_piped,
      .variables = options.variables};
  TRY(const pid_t child, start_program(command, start));
  ProgramResult result{.program = command[0]};
  await_program(child, pipe, options, result);
  if (options.error_line == ErrorLine::all) result.error_line = read_tail(errors.fd(), SIZE_MAX);
  if (result.end == ProgramResult::End::timeout) return result;
  if (!is_piped) result.output = read_tail(output.fd(), SIZE_MAX);
  if (options.error_line == ErrorLine::first) result.error_line = first_line_of(errors.fd());
  if (is_merged) result.error_line = last_line_of(errors.fd());
  return result;
}

core::Result<std::string> program_output(const std::vector<std::string>& command,
                                         const RunOptions& options) {
  TRY(ProgramResult result, run_program(command, options));
  if (!result.succeeded()) return std::unexpected(result.error());
  return std::move(result.output);
}

}  // namespace adapters
