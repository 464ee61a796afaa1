#include <gtest/gtest.h>
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>

#include "base/adapters/clock/asio_timers.h"

namespace adapters {
namespace {

constexpr int kNotAllowed = 77;
constexpr core::Time kDay = std::chrono::hours(24);

int status_of(pid_t child) {
  int status = 0;
  EXPECT_EQ(::waitpid(child, &status, 0), child);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/// In a process to which the machine has been suspended for a day more than to this one: of its
/// clocks only the one that counts that is ahead.
int run_after_a_day_of_suspension(const AsioTimers& timers, core::Time before) {
  if (::unshare(CLONE_NEWTIME) != 0) return kNotAllowed;
  std::ofstream offsets("/proc/self/timens_offsets");
  if (!(offsets << "boottime 86400 0\n" << std::flush)) return kNotAllowed;
  const pid_t child = ::fork();
  if (child == 0) ::_exit(timers.now() - before >= kDay ? 0 : 1);
  return status_of(child);
}

// P06
TEST(AsioTimersTest, TimeGoesOnWhileTheMachineIsSuspended) {
  const AsioTimers timers;
  const core::Time before = timers.now();
  const pid_t child = ::fork();
  if (child == 0) ::_exit(run_after_a_day_of_suspension(timers, before));
  const int status = status_of(child);
  if (status == kNotAllowed) GTEST_SKIP() << "needs a time namespace, so CAP_SYS_ADMIN";
  EXPECT_EQ(status, 0);
}

}  // namespace
}  // namespace adapters
