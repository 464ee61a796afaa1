#include "containers/adapters/git/git_worker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include "base/adapters/clock/asio_timers.h"

namespace adapters {
namespace {

using testing::HasSubstr;

/// What becomes of a question to a process that does this.
core::Error ask(const std::string& script) {
  boost::asio::io_context loop;
  AsioTimers timers;
  GitWorker worker(loop.get_executor(), timers,
                   {.cache = "/nonexistent",
                    .start = {"/bin/sh", "-c", script},
                    .patience = std::chrono::milliseconds(300)});
  auto asked = boost::asio::co_spawn(loop, worker.newest({}, "a"), boost::asio::use_future);
  loop.run();
  const auto answer = asked.get();
  return answer ? core::Error{} : answer.error();
}

TEST(GitWorkerTest, AProcessThatHangsIsKilled) {  // Q51
  EXPECT_THAT(ask("exec sleep 1000").context, HasSubstr("timed out after"));
  EXPECT_THAT(ask("trap '' TERM; while :; do :; done").context, HasSubstr("timed out after"));
}

TEST(GitWorkerTest, AProcessThatFailsIsToldFromOneThatAnswers) {
  EXPECT_THAT(ask("exit 1").context, HasSubstr("exited without a result"));
  // Each script responds with a length and that many bytes: no response, and an empty reply.
  for (const std::string bytes : {R"(\1\0\0\0\0\0\0\0x)", R"(\3\0\0\0\0\0\0\0\202\1\100)"}) {
    EXPECT_EQ(ask("printf '" + bytes + "' >&0; exec sleep 1000").code, core::Errc::corrupt);
  }
}

}  // namespace
}  // namespace adapters
