#include "containers/adapters/git/git_worker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

namespace adapters {
namespace {

using testing::HasSubstr;

/// What becomes of a question to a process that does this.
core::Error ask(const std::string& script) {
  boost::asio::io_context loop;
  GitWorker worker(loop.get_executor(), {.cache = "/nonexistent",
                                         .start = {"/bin/sh", "-c", script},
                                         .patience = std::chrono::milliseconds(300)});
  auto asked = boost::asio::co_spawn(loop, worker.newest({}, "a"), boost::asio::use_future);
  loop.run();
  const auto answer = asked.get();
  return answer ? core::Error{} : answer.error();
}

TEST(GitWorkerTest, AProcessThatHangsIsKilled) {  // Q51
  EXPECT_THAT(ask("exec sleep 1000").context, HasSubstr("timed out after"));
  EXPECT_THAT(ask("trap '' TERM; cat >/dev/null; while :; do :; done").context,
              HasSubstr("timed out after"));
}

TEST(GitWorkerTest, AProcessThatFailsIsToldFromOneThatAnswers) {
  EXPECT_THAT(ask("exit 1").context, HasSubstr("exited without a result"));
  EXPECT_EQ(ask("cat >/dev/null; echo nonsense").code, core::Errc::corrupt);
}

}  // namespace
}  // namespace adapters
