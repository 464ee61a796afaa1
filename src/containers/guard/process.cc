#include "containers/guard/process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <optional>

#include "containers/guard/board_file.h"
#include "containers/guard/cgroups.h"
#include "containers/guard/freezes.h"
#include "containers/guard/watchdog.h"
#include "containers/guard/wire.h"

namespace guard {
namespace {

// Daemons that are connected at once: one, and one that is about to be replaced by it.
constexpr std::size_t kMostClients = 8;
// How often a run that was killed is looked at again: something may start in it late.
constexpr core::Time kLookAgain = std::chrono::milliseconds(100);
// Without a daemon and without anything that runs, it ends after this time.
constexpr core::Time kIdle = std::chrono::seconds(60);

core::Time now() {
  timespec time{};
  ::clock_gettime(CLOCK_BOOTTIME, &time);
  return std::chrono::seconds(time.tv_sec) +
         std::chrono::duration_cast<core::Time>(std::chrono::nanoseconds(time.tv_nsec));
}

core::Result<void> failed(const char* what) {
  return core::fail(core::Errc::unavailable,
                    fmt::format("the guard cannot {}: {}", what, std::strerror(errno)));
}

/// Blocks SIGTERM, and returns a descriptor that receives it.
int receive_sigterm() {
  sigset_t set;
  ::sigemptyset(&set);
  ::sigaddset(&set, SIGTERM);
  ::sigprocmask(SIG_BLOCK, &set, nullptr);
  return ::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

/// One daemon, and what it has sent of its next request.
struct Client {
  int socket = -1;
  std::size_t size = 0;
  Request request;
};

/// The loop. What it does when a deadline has passed neither allocates nor waits for anybody.
class Process {
 public:
  Process(Board& board, const Cgroups& cgroups, const Watchdog& watchdog, int listener, int timer)
      : board_(board), cgroups_(cgroups), watchdog_(watchdog), listener_(listener), timer_(timer) {}

  void run() {
    idle_since_ = now();
    // An earlier guard may have died during a freeze.
    board_.each([this](const Watched& run) { resume(run.run()); });
    while (!is_idle()) {
      enforce();
      freezes_.pass(now(), [this](std::string_view run) { resume(run); });
      watchdog_.kick();
      wait();
    }
    watchdog_.disarm();
  }

 private:
  /// Kills what is doomed, as often as something is in it; and once in any case, which freezes what
  /// is started in it later.
  void enforce() {
    const core::Time time = now();
    const bool is_news = board_.pass(time) || has_news_;
    if (!is_news && time < look_again_) return;
    look_again_ = time + kLookAgain;
    has_news_ = false;
    has_doomed_ = false;
    board_.each([this](const Watched& run) { has_doomed_ = has_doomed_ || run.is_doomed != 0; });
    if (!has_doomed_ || (!is_news && !cgroups_.is_populated({}))) return;
    board_.each([&](const Watched& run) {
      if (run.is_doomed == 0) return;
      if (is_news || cgroups_.is_populated(run.run())) cgroups_.kill(run.run());
    });
  }

  /// A run that was killed stays frozen.
  void resume(std::string_view run) {
    const Watched* entry = board_.find(run);
    if (entry != nullptr && entry->is_doomed == 0) cgroups_.set_frozen(run, false);
  }

  void wait() {
    core::Time wake = has_doomed_ ? look_again_ : now() + kIdle;
    if (const auto due = board_.next_due()) wake = std::min(wake, *due);
    if (const auto due = freezes_.next_due()) wake = std::min(wake, *due);
    if (watchdog_.is_open()) wake = std::min(wake, now() + Watchdog::kInterval);
    // On the clock that goes on while the machine is suspended.
    itimerspec when{};
    when.it_value.tv_sec = wake.count() / 1'000'000;
    when.it_value.tv_nsec = wake.count() % 1'000'000 * 1000 + 1;
    ::timerfd_settime(timer_, TFD_TIMER_ABSTIME, &when, nullptr);

    std::array<pollfd, kMostClients + 3> all{};
    all.back() = {.fd = sigterm_, .events = POLLIN, .revents = 0};
    all[0] = {.fd = timer_, .events = POLLIN, .revents = 0};
    all[1] = {.fd = listener_, .events = POLLIN, .revents = 0};
    for (std::size_t i = 0; i < kMostClients; ++i) {
      all[i + 2] = {.fd = clients_[i].socket, .events = POLLIN, .revents = 0};
    }
    if (::poll(all.data(), all.size(), -1) <= 0) return;
    std::uint64_t expirations = 0;
    if (all[0].revents != 0) (void)!::read(timer_, &expirations, sizeof expirations);
    for (std::size_t i = 0; i < kMostClients; ++i) {
      if (all[i + 2].revents != 0) receive(clients_[i]);
    }
    if (all[1].revents != 0) accept();
    signalfd_siginfo signal{};
    if (all.back().revents != 0) should_exit_ = ::read(sigterm_, &signal, sizeof signal) > 0;
  }

  void accept() {
    const int socket = ::accept4(listener_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (socket < 0) return;
    // The one that has been there for longest is the one that nobody misses.
    Client* place = &clients_[next_client_++ % kMostClients];
    for (Client& client : clients_) {
      if (client.socket < 0) place = &client;
    }
    close(*place);
    place->socket = socket;
  }

  void close(Client& client) {
    if (client.socket >= 0) ::close(client.socket);
    client = Client{};
    idle_since_ = now();
  }

  void receive(Client& client) {
    char* into = reinterpret_cast<char*>(&client.request) + client.size;
    const ssize_t count = ::read(client.socket, into, sizeof(Request) - client.size);
    if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (count <= 0) return close(client);
    client.size += static_cast<std::size_t>(count);
    if (client.size < sizeof(Request)) return;
    client.size = 0;
    client.request.run.back() = '\0';
    text_size_ = 0;
    AnswerHead head;
    head.verdict = answer(client.request, head);
    head.deadline_us = board_.deadline().count();
    head.size = static_cast<std::uint32_t>(text_size_);
    std::memcpy(answer_.data(), &head, sizeof head);
    const std::size_t size = sizeof head + text_size_;
    // It waits for each answer, so that there is room for one.
    if (::send(client.socket, answer_.data(), size, MSG_NOSIGNAL) != static_cast<ssize_t>(size)) {
      close(client);
    }
  }

  Verdict answer(const Request& request, AnswerHead& head) {
    const std::string_view run = request.run.data();
    const core::Time time(request.time_us);
    if (request.version != kWireVersion) return Verdict::invalid;
    switch (request.deed) {
      case Deed::watch: return watch(run, time);
      case Deed::release: return release(run);
      case Deed::kill: {
        const Verdict verdict = board_.doom(run);
        if (verdict != Verdict::done) return verdict;
        has_doomed_ = true;
        cgroups_.kill(run);
        return verdict;
      }
      case Deed::renew:
        should_exit_ = false;
        has_news_ = board_.pass(now()) || has_news_;  // What was due before it came.
        return board_.renew(time, request.flag != 0, now());
      case Deed::look: {
        const Watched* entry = board_.find(run);
        if (entry == nullptr) return Verdict::not_found;
        say(*entry);
        return Verdict::done;
      }
      case Deed::list: list(request.flag, head); return Verdict::done;
      case Deed::freeze: return freeze(run, time, std::chrono::seconds(request.flag));
      case Deed::watchdog: head.next = watchdog_.timeout_sec(); return Verdict::done;
      case Deed::thaw: {
        const Verdict verdict = freezes_.thaw(run, now());
        resume(run);
        return verdict;
      }
    }
    return Verdict::invalid;
  }

  Verdict watch(std::string_view run, core::Time grace) {
    const Verdict verdict = board_.watch(run, grace, now());
    if (verdict != Verdict::done) return verdict;
    if (!cgroups_.make(run)) {
      board_.release(run);
      return Verdict::failed;
    }
    add(cgroups_.parent_of(run));
    return Verdict::done;
  }

  Verdict freeze(std::string_view run, core::Time thaw_at, core::Time recovery) {
    const Watched* entry = board_.find(run);
    if (entry == nullptr) return Verdict::not_found;
    if (entry->is_doomed != 0) return Verdict::killed;
    const Verdict verdict = freezes_.freeze(run, thaw_at, recovery, now());
    if (verdict == Verdict::done) cgroups_.set_frozen(run, true);
    return verdict;
  }

  Verdict release(std::string_view run) {
    if (board_.find(run) == nullptr) return Verdict::not_found;
    if (!cgroups_.remove(run)) return Verdict::busy;
    return board_.release(run);
  }

  void list(std::uint32_t from, AnswerHead& head) {
    std::uint32_t number = 0;
    board_.each([&](const Watched& run) {
      if (number++ < from || head.next != 0) return;
      if (text_size_ + kLongestRun + 2 > kLongestAnswer) {
        head.next = number - 1;
      } else {
        say(run);
      }
    });
  }

  void say(const Watched& run) {
    const std::string_view name = run.run();
    const bool is_frozen = freezes_.is_frozen(name) && cgroups_.is_frozen(name);
    const int flags = (cgroups_.is_populated(name) ? kPopulated : 0) |
                      (run.is_doomed != 0 ? kKilled : 0) | (is_frozen ? kFrozen : 0) |
                      (freezes_.is_recovering(name, now()) ? kRecovering : 0);
    const std::array<char, 2> head{static_cast<char>(flags), static_cast<char>(name.size())};
    add(std::string_view(head.data(), head.size()));
    add(name);
  }

  void add(std::string_view text) {
    std::memcpy(answer_.data() + sizeof(AnswerHead) + text_size_, text.data(), text.size());
    text_size_ += text.size();
  }

  bool is_idle() const {
    const bool has_client = std::any_of(clients_.begin(), clients_.end(),
                                        [](const Client& client) { return client.socket >= 0; });
    const bool is_early = now() < idle_since_ + kIdle;
    if (has_client || (is_early && !should_exit_)) return false;
    // Docker can still start a container in an empty cgroup, until a kill has frozen it.
    bool may_run = false;
    board_.each([&](const Watched& run) {
      may_run = may_run || (is_early && run.is_doomed == 0) || cgroups_.is_populated(run.run());
    });
    return !may_run;
  }

  Board& board_;
  const Cgroups& cgroups_;
  const Watchdog& watchdog_;
  const int listener_;
  const int timer_;
  const int sigterm_ = receive_sigterm();
  bool should_exit_ = false;  // SIGTERM has arrived since the last renewal.
  Freezes freezes_;
  std::array<Client, kMostClients> clients_{};
  std::size_t next_client_ = 0;
  core::Time idle_since_{0};
  bool has_news_ = true;  // Runs were doomed and not killed yet; by the guard before this one, say.
  bool has_doomed_ = false;
  core::Time look_again_{0};  // When what was killed is looked at next.
  std::array<char, sizeof(AnswerHead) + kLongestAnswer> answer_{};
  std::size_t text_size_ = 0;
};

/// Nobody asks it to end: what it watches would be left alone. It is the last that the system kills
/// for want of memory, and never waits for any of its own.
void become_hard_to_stop() {
  for (const int number : {SIGINT, SIGHUP, SIGPIPE, SIGQUIT, SIGUSR1, SIGUSR2}) {
    ::signal(number, SIG_IGN);
  }
  std::ofstream("/proc/self/oom_score_adj") << "-1000";
  ::prctl(PR_SET_NAME, "container-guard");  // `pkill clouduler` must not match it.
  ::setpriority(PRIO_PROCESS, 0, -20);
  // Only what it has used, which is all that it needs: proving cgroups went the same way.
  ::mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
}

core::Result<int> listen_at(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) {
    return core::fail(core::Errc::invalid, fmt::format("the socket path {} is too long", path));
  }
  std::memcpy(address.sun_path, path.data(), path.size());
  ::unlink(path.c_str());  // Of a guard that is gone: this one has the board.
  const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  const mode_t mask = ::umask(0077);
  const bool is_bound =
      ::bind(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  ::umask(mask);
  if (!is_bound || ::listen(socket, kMostClients) != 0) {
    return core::fail(core::Errc::unavailable,
                      fmt::format("cannot listen at {}: {}", path, std::strerror(errno)));
  }
  return socket;
}

/// `ready` hears when the socket answers.
core::Result<void> guard_until_idle(const ProcessOptions& options,
                                    const std::function<void()>& ready) {
  if (options.group.find_first_of("-/.") != std::string::npos || !Board::is_name(options.group)) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("the group name '{}' may contain only letters and digits", options.group));
  }
  std::error_code ignored;  // Opening a file in it says what is wrong.
  std::filesystem::create_directories(options.directory, ignored);
  TRY(const BoardFile file, BoardFile::open(options.directory + "/guard.board"));
  TRY(const Cgroups cgroups, Cgroups::open(options.group, options.has_slices));
  cgroups.leave_the_daemon();
  TRY_VOID(cgroups.prove());
  if (file.is_new) {
    for (const std::string& run : cgroups.found()) file.board->adopt(run);
  }
  TRY(const int listener, listen_at(options.directory + "/" + kSocketName));
  Watchdog watchdog;
  if (!options.watchdog.empty()) {
    TRY(watchdog, Watchdog::open(options.watchdog));
  }
  const int timer = ::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
  if (timer < 0) return failed("create a timer");
  const auto process = std::make_unique<Process>(*file.board, cgroups, watchdog, listener, timer);
  become_hard_to_stop();
  ready();
  process->run();
  return {};
}

}  // namespace

core::Result<void> run(const ProcessOptions& options) {
  return guard_until_idle(options, [] {});
}

core::Result<void> start(const ProcessOptions& options) {
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return failed("be started");
  const pid_t child = ::fork();
  if (child < 0) return failed("be started");
  if (child == 0) {
    ::close(pipe[0]);
    // Of its own session, and nobody's child once this process's parent is gone.
    ::setsid();
    if (::chdir("/") != 0) ::_exit(1);
    const int nothing = ::open("/dev/null", O_RDWR);
    for (const int file : {0, 1, 2}) ::dup2(nothing, file);
    const auto ended = guard_until_idle(options, [&] {
      (void)!::write(pipe[1], "", 1);
      ::close(pipe[1]);
    });
    if (!ended) {
      std::string why(1, static_cast<char>(ended.error().code));
      why += ended.error().context;
      // The first byte: 0 is ready, and codes begin at 0.
      ++why[0];
      (void)!::write(pipe[1], why.data(), why.size());
    }
    ::_exit(ended ? 0 : 1);
  }
  ::close(pipe[1]);
  std::string said;
  std::array<char, 512> bytes;
  for (ssize_t count = 0; (count = ::read(pipe[0], bytes.data(), bytes.size())) > 0;) {
    said.append(bytes.data(), static_cast<std::size_t>(count));
  }
  ::close(pipe[0]);
  if (said.size() == 1 && said[0] == '\0') return {};
  if (said.empty()) return core::fail(core::Errc::unavailable, "the guard exited during startup");
  return core::fail(static_cast<core::Errc>(said[0] - 1), said.substr(1));
}

}  // namespace guard
