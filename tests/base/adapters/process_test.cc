#include "base/adapters/process/process.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>

#include "base/adapters/files/file.h"

namespace adapters {
namespace {
namespace process_test {

using End = ProgramResult::End;
constexpr core::Time kLong = std::chrono::minutes(1);

ProgramResult shell(const std::string& script, const RunOptions& options = {.timeout = kLong}) {
  return run_program({"sh", "-c", script}, options).value();
}

TEST(ProcessTest, AFailedProgramStillHasItsOutputAndStatus) {
  const auto result = shell("cat; echo $WORD; exit 3",
                            {.timeout = kLong, .input = "in ", .variables = {"WORD=out"}});
  EXPECT_EQ(result.output, "in out\n");
  EXPECT_EQ(result.status, 3);
  EXPECT_FALSE(result.succeeded());
  EXPECT_EQ(shell("kill -9 $$").end, End::signal);
  EXPECT_EQ(run_program({"/no/such/program"}, {.timeout = kLong}).error().status, ENOENT);
}

TEST(ProcessTest, TheCallerChoosesTheErrorLine) {
  const std::string script = "echo one >&2; echo two >&2; echo three";
  EXPECT_EQ(shell(script).error_line, "one");
  EXPECT_EQ(shell(script, {.timeout = kLong, .error_line = ErrorLine::last}).error_line, "three");
  EXPECT_EQ(shell(script, {.timeout = kLong, .error_line = ErrorLine::none}).error_line, "");
}

TEST(ProcessTest, OutputMayReachItsLimitButNotExceedIt) {
  const RunOptions options{.timeout = kLong, .max_output_bytes = 200'000};
  EXPECT_TRUE(shell("head -c 200000 /dev/zero", options).succeeded());
  EXPECT_EQ(shell("head -c 200001 /dev/zero", options).end, End::output_limit);
  EXPECT_EQ(shell("echo a; echo b >/dev/stdout", options).output, "a\nb\n");
}

TEST(ProcessTest, ABusyProgramCanOutlastItsTimeoutButAnIdleOneCannot) {
  const RunOptions options{.timeout = std::chrono::seconds(2), .runs_while_busy = true};
  EXPECT_TRUE(
      shell("for i in $(seq 30); do printf %100000s; sleep 0.1; done", options).succeeded());
  EXPECT_EQ(shell("exec sleep 60", options).end, End::timeout);
}

TEST(ProcessTest, ACancelledProgramHasAnUnknownOutcome) {
  const std::atomic<bool> cancel = true;
  EXPECT_EQ(shell("sleep 20", {.timeout = kLong, .cancel = &cancel}).error().code,
            core::Errc::unknown);
}

TEST(ProcessTest, ALostExitStatusIsNoSuccess) {
  const auto handler = std::signal(SIGCHLD, SIG_IGN);
  const auto output = program_output({"false"}, {.timeout = kLong});
  (void)std::signal(SIGCHLD, handler);
  ASSERT_FALSE(output);
  EXPECT_EQ(output.error().code, core::Errc::unknown);
}

TEST(ProcessTest, AProgramInheritsNoOtherDescriptor) {
  const File inheritable(::fcntl(STDERR_FILENO, F_DUPFD, 100));
  ASSERT_TRUE(inheritable);
  EXPECT_EQ(shell("test -e /proc/$$/fd/" + std::to_string(inheritable.fd())).status, 1);
}

TEST(ProcessTest, IsolationDecidesTheProcessGroupAndTheSession) {
  for (const Isolation isolation : {Isolation::none, Isolation::group, Isolation::session}) {
    const pid_t child = start_program({"true"}, {.isolation = isolation}).value();
    EXPECT_EQ(::getpgid(child) == child, isolation != Isolation::none);
    EXPECT_EQ(::getsid(child) == child, isolation == Isolation::session);
    EXPECT_TRUE(wait_for_success(child));
  }
}

}  // namespace process_test
}  // namespace
}  // namespace adapters
