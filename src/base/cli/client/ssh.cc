#include "base/cli/client/ssh.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <map>
#include <ranges>
#include <vector>

#include "base/adapters/files/file_start.h"
#include "base/adapters/process/process.h"
#include "base/cli/command.h"
#include "base/core/encoding/ascii.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/number.h"
#include "base/core/url.h"

namespace app {
namespace {

using SshWords = std::vector<std::string>;

/// For the start of a session, including the login shell's files.
constexpr std::chrono::seconds kSshSessionTimeout{30};
/// A machine that is down then delays one command in this period, instead of each.
constexpr std::time_t kSshFailureMemorySec = 300;
constexpr std::size_t kMaxSshNoiseBytes = std::size_t{1} << 20;  // Far more than a shell prints.
constexpr std::size_t kMaxSshErrorBytes = 1024;  // Holds the warning about a changed host key.
/// Of the 107 bytes of a socket's path, the name takes 17 and ssh's temporary suffix 17 more.
constexpr std::size_t kMaxSshDirectoryBytes = 73;
constexpr int kSshOwnFailure = 255;
constexpr int kShellCommandNotFound = 127;

bool is_ssh_word(std::string_view text, std::string_view punctuation) {
  return core::is_plain_word(text, punctuation) && !text.starts_with('-');
}

/// Holds the control sockets and the records of failures. Only this user can enter it.
core::Result<std::string> ssh_directory() {
  std::string path;
  for (const std::string& parent : {process_variable("XDG_RUNTIME_DIR").value_or(""), {"/tmp"}}) {
    path = fmt::format("{}/clouduler-ssh-{}", parent, ::geteuid());
    // ssh expands some characters in the path.
    const bool is_usable = parent.starts_with('/') && is_ssh_word(path, "/._-");
    if (!is_usable || path.size() > kMaxSshDirectoryBytes) continue;
    ::mkdir(path.c_str(), S_IRWXU);
    struct stat status {};
    const bool is_own = ::lstat(path.c_str(), &status) == 0 && status.st_uid == ::geteuid();
    if (is_own && S_ISDIR(status.st_mode) && (status.st_mode & (S_IRWXG | S_IRWXO)) == 0) {
      return path;
    }
  }
  return core::fail(core::Errc::unavailable,
                    path + " must be a directory that only you can access, for ssh's sockets",
                    "remove it, or set XDG_RUNTIME_DIR");
}

std::string ssh_failure_file(const SshAddress& address) {
  const auto directory = ssh_directory();
  return directory ? fmt::format("{}/failed-{:08x}", *directory, core::crc32c(address.url())) : "";
}

/// ssh uses the first value of an option, so these override the user's configuration.
SshWords ssh_command(const SshAddress& address, const SshWords& options, const char* command = "") {
  SshWords words{"ssh", "-Tax", "-oRemoteCommand=none", "-oClearAllForwardings=yes",
                 "-oPermitLocalCommand=no"};
  words.append_range(options);
  if (!address.user.empty()) words.push_back("-l" + address.user);
  if (address.port != 0) words.push_back(fmt::format("-p{}", address.port));
  words.insert(words.end(), {"--", address.host});
  if (*command != '\0') words.push_back(fmt::format("clouduler {}", command));
  return words;
}

/// The end of the standard error of ssh and of the remote command, as one line.
std::string ssh_error_text(std::string_view errors) {
  std::string text;
  for (const auto part : std::views::split(errors, '\n')) {
    const std::string_view line = core::trimmed(std::string_view(part), "@ \r");
    if (!line.empty()) text += fmt::format("{}{}", text.empty() ? "" : " ", line);
  }
  return text.substr(text.size() - std::min(text.size(), kMaxSshErrorBytes));
}

std::string ssh_errors_in(const adapters::File& file) {
  const auto text =
      adapters::read_file_start(fmt::format("/proc/self/fd/{}", file.fd()), kMaxSshNoiseBytes);
  return ssh_error_text(text.value_or(std::nullopt).value_or(""));
}

/// Explains why `clouduler COMMAND` ended with this exit status.
std::string remote_failure(int status, const std::string& errors) {
  if (status == kShellCommandNotFound) {
    return fmt::format("clouduler is not in the remote user's PATH ({}); install the package",
                       errors);
  }
  if (status == kUsage) {
    return fmt::format(
        "the machine's clouduler is too old for SSH access ({}); upgrade the package", errors);
  }
  return errors.empty() ? fmt::format("ssh exited with status {}", status) : errors;
}

/// A connection to a master's control socket. The master stays until this is closed, which the
/// kernel does however this process ends.
adapters::File hold_ssh_master(const std::string& path) {
  adapters::File socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un name{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(name.sun_path, sizeof name.sun_path - 1);
  if (::connect(socket.fd(), reinterpret_cast<const sockaddr*>(&name), sizeof name) != 0) return {};
  return socket;
}

/// Timeouts that notice a dead machine, unless the user has configured others.
SshWords ssh_timeouts(const std::string& configuration) {
  SshWords options;
  if (configuration.contains("\nconnecttimeout none\n")) options.emplace_back("-oConnectTimeout=5");
  if (configuration.contains("\nserveraliveinterval 0\n")) {
    options.emplace_back("-oServerAliveInterval=5");
  }
  return options;
}

struct SshLogin {
  SshWords session_options{};
  adapters::File master{};
  bool has_tried = false;
};

/// Runs ssh in the foreground, where it can prompt and Ctrl-C ends it. After the authentication,
/// ssh moves the master to the background, where it survives a Ctrl-C that this process handles.
core::Result<void> start_ssh_master(const SshAddress& address, SshWords options, bool is_first) {
  options.insert(options.end(), {"-fN", "-oControlMaster=yes", "-oControlPersist=2"});
  const adapters::File errors(::memfd_create("ssh_errors", MFD_CLOEXEC));
  // Some logins ask on stderr to touch a security key or to open a URL.
  const bool shows_errors = is_first && ::isatty(STDERR_FILENO) != 0;
  const auto child =
      adapters::start_program(ssh_command(address, options),
                              {.input = adapters::kNullStream,
                               .output = adapters::kNullStream,
                               .errors = shows_errors ? adapters::kInheritedStream : errors.fd()});
  if (!child) return std::unexpected(child.error());
  if (adapters::wait_for_success(*child)) return {};
  const std::string text = shows_errors ? "its message is above" : ssh_errors_in(errors);
  return core::fail(core::Errc::unavailable, "ssh failed: " + text);
}

/// Logs in unless a master is running, and returns the options for a session on that master.
core::Result<SshWords> ssh_log_in(const SshAddress& address) {
  static std::map<std::string, SshLogin> logins;
  SshLogin& login = logins[address.url()];
  pollfd closed{.fd = login.master.fd(), .events = POLLRDHUP, .revents = 0};
  if (login.master && ::poll(&closed, 1, 0) == 0) return login.session_options;

  const adapters::RunOptions query{.timeout = kSshSessionTimeout};
  const auto configuration = adapters::program_output(ssh_command(address, {"-G"}), query);
  if (!configuration && configuration.error().status == ENOENT) {
    return core::fail(core::Errc::unavailable, "ssh is not installed", "install openssh-client");
  }
  TRY_VOID(configuration);
  SshWords options = ssh_timeouts(*configuration);
  const bool has_users_master = configuration->contains("\ncontrolpath ") &&
                                adapters::program_output(ssh_command(address, {"-Ocheck"}), query);
  if (!has_users_master) {
    TRY(const std::string directory, ssh_directory());
    const std::string socket = fmt::format("{}/{:016x}", directory, system_random_number());
    options.push_back("-S" + socket);
    TRY_VOID(start_ssh_master(address, options, !std::exchange(login.has_tried, true)));
    login.master = hold_ssh_master(socket);
  }
  // A session that the master refuses makes its own connection, but has no terminal for prompts.
  options.insert(options.end(), {"-oControlMaster=no", "-oBatchMode=yes"});
  login.session_options = options;
  return options;
}

/// unavailable: the output ended without the greeting. limit: the greeting did not arrive in time.
core::Result<void> await_dial_greeting(const adapters::File& socket) {
  const auto deadline = std::chrono::steady_clock::now() + kSshSessionTimeout;
  std::array<char, 4096> buffer{};
  for (std::string text; !text.contains(kDialGreeting);) {
    if (std::chrono::steady_clock::now() > deadline || text.size() > kMaxSshNoiseBytes) {
      return core::fail(core::Errc::limit, "the remote shell did not start clouduler");
    }
    pollfd readable{.fd = socket.fd(), .events = POLLIN, .revents = 0};
    if (::poll(&readable, 1, 1000) <= 0) continue;
    const ssize_t count = ::read(socket.fd(), buffer.data(), buffer.size());
    if (count <= 0) return core::fail(core::Errc::unavailable, "");
    text.append(buffer.data(), static_cast<std::size_t>(count));
  }
  return {};
}

core::Result<adapters::File> open_ssh_session(const SshAddress& address) {
  // A session ends by itself once its socket is closed.
  static std::vector<pid_t> sessions;
  std::erase_if(sessions, [](pid_t child) { return ::waitpid(child, nullptr, WNOHANG) != 0; });
  TRY(const SshWords options, ssh_log_in(address));
  std::array<int, 2> ends{-1, -1};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return adapters::disk_failure("cannot create", "a socket");
  }
  adapters::File ours(ends[0]);
  adapters::File theirs(ends[1]);
  const adapters::File errors(::memfd_create("ssh_errors", MFD_CLOEXEC));
  TRY(const pid_t child, adapters::start_program(ssh_command(address, options, kDialCommand),
                                                 {.input = theirs.fd(),
                                                  .output = theirs.fd(),
                                                  .errors = errors.fd(),
                                                  .isolation = adapters::Isolation::session}));
  theirs.close();
  const auto greeted = await_dial_greeting(ours);
  if (greeted) {
    sessions.push_back(child);
    return ours;
  }
  if (greeted.error().code == core::Errc::limit) {
    adapters::abandon_child(child);
    return std::unexpected(greeted.error());
  }
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  const int code = WIFEXITED(status) ? WEXITSTATUS(status) : kSshOwnFailure;
  return core::fail(core::Errc::unavailable, remote_failure(code, ssh_errors_in(errors)));
}

}  // namespace

std::string SshAddress::url() const {
  return fmt::format("ssh://{}{}{}", user.empty() ? "" : user + "@",
                     host.contains(':') ? "[" + host + "]" : host,
                     port == 0 ? "" : fmt::format(":{}", port));
}

core::Result<SshAddress> parse_ssh_address(std::string_view text) {
  const auto refuse = [](const char* rule) { return core::fail(core::Errc::invalid, rule); };
  const core::UrlParts parts = core::split_url(text);
  const bool is_ssh = !text.contains("://") || core::equal_without_case(parts.scheme, "ssh");
  if (!is_ssh || parts.path.size() > 1) {
    return refuse("must have the form ssh://[USER@]HOST[:PORT]");
  }
  if (parts.user && !is_ssh_word(*parts.user, "._-@")) {
    return refuse("the user must consist of letters, digits and ._-@, and must not start with -");
  }
  const auto [host, port_text] = core::split_address(parts.address);
  if (!is_ssh_word(host, parts.address.starts_with('[') ? ".:" : "._-")) {
    return refuse(
        "the host must consist of letters, digits and ._-, and must not start with -; put an IPv6 "
        "address in brackets");
  }
  const auto port = core::parse_number<std::uint16_t>(port_text.value_or("")).value_or(0);
  if (port_text && port == 0) return refuse("the port must be a number from 1 to 65535");
  return SshAddress{std::string(parts.user.value_or("")), std::string(host), port};
}

core::Result<adapters::File> dial_ssh_api(const SshAddress& address) {
  auto socket = open_ssh_session(address);
  const std::string record = ssh_failure_file(address);
  ::unlink(record.c_str());
  if (socket) return socket;
  (void)adapters::File::open(record, O_WRONLY | O_CREAT, S_IRUSR | S_IWUSR);
  return core::fail(core::Errc::unavailable,
                    fmt::format("cannot connect to {}: {}", address.url(), socket.error().context));
}

bool has_failed_recently(const SshAddress& address) {
  struct stat status {};
  return ::stat(ssh_failure_file(address).c_str(), &status) == 0 &&
         std::abs(std::time(nullptr) - status.st_mtime) < kSshFailureMemorySec;
}

core::Result<std::string> run_over_ssh(const SshAddress& address, const char* command,
                                       std::string input, core::Time timeout) {
  TRY(const SshWords options, ssh_log_in(address));
  TRY(adapters::ProgramResult result,
      adapters::run_program(
          ssh_command(address, options, command),
          {.timeout = timeout, .input = std::move(input), .error_line = adapters::ErrorLine::all}));
  if (result.succeeded()) return std::move(result.output);
  result.error_line = ssh_error_text(result.error_line);
  if (result.end != adapters::ProgramResult::End::exit || result.status == kSshOwnFailure) {
    return core::fail(core::Errc::unknown, result.error().context);
  }
  return core::fail(core::Errc::conflict, remote_failure(result.status, result.error_line));
}

}  // namespace app
