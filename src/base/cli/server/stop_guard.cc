#include "base/cli/server/stop_guard.h"

#include <fmt/format.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <limits>
#include <string>
#include <utility>

#include "base/cli/command.h"
#include "base/core/check.h"

namespace app {
namespace {

/// A signal that is ignored is heard all the same once it is blocked, so it must not be.
bool is_ignored(int signal) {
  struct sigaction now {};
  return ::sigaction(signal, nullptr, &now) == 0 && now.sa_handler == SIG_IGN;
}

sigset_t stop_signals() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGINT);
  sigaddset(&set, SIGTERM);
  if (!is_ignored(SIGHUP)) sigaddset(&set, SIGHUP);
  return set;
}

core::Time now() {
  return std::chrono::duration_cast<core::Time>(
      std::chrono::steady_clock::now().time_since_epoch());
}

/// Not through the log: whoever hangs may hang in there, with its lock.
void say(const char* level, const std::string& line) {
  const std::time_t seconds = std::time(nullptr);
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 64> at{};
  std::strftime(at.data(), at.size(), "%Y-%m-%dT%H:%M:%SZ", &parts);
  const std::string text = fmt::format("{} {} {}\n", at.data(), level, line);
  pollfd out{STDERR_FILENO, POLLOUT, 0};
  constexpr int kPatienceMs = 100;
  if (::poll(&out, 1, kPatienceMs) == 1) (void)!::write(STDERR_FILENO, text.data(), text.size());
}

}  // namespace

StopGuard::StopGuard(const char* consequence) : consequence_(consequence) {
  const sigset_t set = stop_signals();
  CHECK(::pthread_sigmask(SIG_BLOCK, &set, nullptr) == 0);
  signals_ = ::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
  done_ = ::eventfd(0, EFD_CLOEXEC);
  CHECK(signals_ >= 0 && done_ >= 0);
  thread_ = std::thread([this] { run(); });
}

StopGuard::~StopGuard() {
  ::eventfd_write(done_, 1);
  thread_.join();
  ::close(done_);
  ::close(signals_);
}

void StopGuard::arm(std::function<void(int signal)> ask, core::Time at_most) {
  const std::scoped_lock lock(mutex_);
  ask_ = std::move(ask);
  at_most_ = at_most;
}

void StopGuard::allow(core::Time at_most) {
  deadline_ = now() + at_most;
}

void StopGuard::run() {
  std::array<pollfd, 2> waits{pollfd{done_, POLLIN, 0}, pollfd{signals_, POLLIN, 0}};
  for (;;) {
    int wait_ms = -1;
    if (is_stopping_) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline_ - now());
      wait_ms = static_cast<int>(
          std::clamp<std::int64_t>(left.count(), 0, std::numeric_limits<int>::max()));
    }
    const int ready = ::poll(waits.data(), waits.size(), wait_ms);
    if (ready < 0 && errno == EINTR) continue;
    if (waits[0].revents != 0) return;
    signalfd_siginfo heard{};
    if (::read(signals_, &heard, sizeof heard) == sizeof heard) {
      hear(static_cast<int>(heard.ssi_signo));
    } else if (is_stopping_ && now() >= deadline_) {
      end_at_once(fmt::format("shutdown timed out while waiting for {}", phase_.load()), kFailed);
    }
  }
}

void StopGuard::hear(int signal) {
  const bool is_order = signal != SIGHUP;
  if (is_stopping_ && is_order && is_told_to_) {
    end_at_once(fmt::format("received a second stop signal ({}) while waiting for {}", signal,
                            phase_.load()),
                kFailed);
  }
  is_told_to_ = is_told_to_ || is_order;
  if (is_stopping_) return;
  std::function<void(int)> ask;
  {
    const std::scoped_lock lock(mutex_);
    ask = ask_;
    deadline_ = now() + at_most_;
  }
  if (!ask) end_at_once("stopped during startup", kDone);
  is_stopping_ = true;
  ask(signal);
}

void StopGuard::end_at_once(const std::string& why, int status) {
  if (status == kDone) {
    say("info", why);
  } else {
    say("error", fmt::format("exiting immediately: {}. {}", why, consequence_));
  }
  std::_Exit(status);
}

}  // namespace app
