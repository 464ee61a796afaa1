#include "base/cli/server/stop_guard.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <future>

#include "tests/base/support/wait_until.h"

namespace app {
namespace {

using namespace std::chrono_literals;
using testing::ExitedWithCode;

constexpr int kEndedByItself = 7;

[[noreturn]] void hang() {
  for (;;) ::pause();
}

// Each in a process of its own, which the guard ends or not.

TEST(StopGuardDeathTest, BeforeItIsArmedASignalEndsTheProcessAtOnce) {
  const auto start = [] {
    StopGuard guard;
    ::kill(::getpid(), SIGTERM);
    hang();
  };
  EXPECT_EXIT(start(), ExitedWithCode(0), "stopped during startup");
}

TEST(StopGuardDeathTest, AStopThatHangsEndsWhenItsTimeIsOverAndSaysInWhat) {
  const auto stop = [] {
    StopGuard guard("Writes are recovered at the next start");
    guard.arm([](int) {}, 50ms);
    guard.enter("the stores");
    ::kill(::getpid(), SIGTERM);
    hang();
  };
  EXPECT_EXIT(stop(), ExitedWithCode(1), "waiting for the stores.*recovered at the next start");
}

TEST(StopGuardDeathTest, TheSecondSignalEndsAStopAtOnce) {
  const auto stop = [] {
    StopGuard guard;
    guard.arm([](int) { ::kill(::getpid(), SIGINT); }, 1h);
    guard.enter("requests in flight");
    ::kill(::getpid(), SIGTERM);
    hang();
  };
  EXPECT_EXIT(stop(), ExitedWithCode(1),
              "second stop signal \\(2\\) while waiting for requests in flight");
}

TEST(StopGuardDeathTest, AStopInTimeEndsByItself) {
  const auto stop = [] {
    {
      std::promise<int> asked;
      StopGuard guard;
      guard.arm([&asked](int signal) { asked.set_value(signal); }, 1h);
      ::kill(::getpid(), SIGTERM);
      if (asked.get_future().get() != SIGTERM) std::_Exit(1);
    }
    std::_Exit(kEndedByItself);
  };
  EXPECT_EXIT(stop(), ExitedWithCode(kEndedByItself), "");
}

TEST(StopGuardDeathTest, WithoutASignalThereIsNoEndToItsPatience) {
  const auto stop = [] {
    {
      StopGuard guard;
      guard.arm([](int) {}, 0ms);
    }
    std::_Exit(kEndedByItself);
  };
  EXPECT_EXIT(stop(), ExitedWithCode(kEndedByItself), "");
}

/// Asks for a stop by `first`, then sends `second`, and ends by itself unless the guard does it.
[[noreturn]] void stop_by(int first, int second) {
  std::signal(SIGHUP, SIG_DFL);  // Whatever these tests were started under.
  {
    std::promise<int> asked;
    StopGuard guard;
    guard.arm([&asked](int signal) { asked.set_value(signal); }, 1h);
    ::kill(::getpid(), first);
    if (asked.get_future().get() != first) std::_Exit(1);
    ::kill(::getpid(), second);
    // Signals are read one by one: once this one is gone, it was heard.
    tests::wait_until([second] {
      sigset_t pending;
      sigpending(&pending);
      return sigismember(&pending, second) != 1;
    });
  }
  std::_Exit(kEndedByItself);
}

// A terminal that goes away is told by the kernel, by the shell, and by who ends the session.
TEST(StopGuardDeathTest, ATerminalThatIsGoneAsksForAStopAndNeverCutsItShort) {
  EXPECT_EXIT(stop_by(SIGHUP, SIGHUP), ExitedWithCode(kEndedByItself), "");
  EXPECT_EXIT(stop_by(SIGHUP, SIGTERM), ExitedWithCode(kEndedByItself), "");
  EXPECT_EXIT(stop_by(SIGTERM, SIGHUP), ExitedWithCode(kEndedByItself), "");
}

TEST(StopGuardDeathTest, WhoWasStartedUnderNohupDoesNotHearThatTheTerminalIsGone) {
  const auto start = [] {
    std::signal(SIGHUP, SIG_IGN);
    {
      StopGuard guard;  // Not armed: whatever it hears ends the process.
      ::kill(::getpid(), SIGHUP);
      ::raise(SIGHUP);
    }
    std::_Exit(kEndedByItself);
  };
  EXPECT_EXIT(start(), ExitedWithCode(kEndedByItself), "");
}

// A full pipe behind stderr blocks whoever logs, with the log's lock in hand.
TEST(StopGuardDeathTest, AFullPipeForTheLogDoesNotHoldItUp) {
  const auto stop = [] {
    int ends[2];
    if (::pipe2(ends, O_NONBLOCK) != 0) std::_Exit(kEndedByItself);
    const char bytes[4096] = {};
    while (::write(ends[1], bytes, sizeof bytes) > 0) {
    }
    ::fcntl(ends[1], F_SETFL, 0);
    ::dup2(ends[1], STDERR_FILENO);
    StopGuard guard;
    guard.arm([](int) {}, 50ms);
    ::kill(::getpid(), SIGTERM);
    hang();
  };
  EXPECT_EXIT(stop(), ExitedWithCode(1), "");
}

}  // namespace
}  // namespace app
