#include "containers/adapters/drives/fence_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

namespace adapters {
namespace {

using core::Errc;
using testing::HasSubstr;

core::Result<void> run(const std::string& script, core::Time patience = std::chrono::seconds(60)) {
  ports::asio::io_context loop{1};
  FenceCommands commands({{"shared", {"/bin/sh", "-c", script, "nfs1"}}}, patience);
  EXPECT_TRUE(commands.covers("shared"));
  EXPECT_FALSE(commands.covers("fast"));
  auto asked = ports::asio::co_spawn(loop,
                                     commands.shut_out("shared", {.id = core::NodeId{2},
                                                                  .name = "b",
                                                                  .address = "10.0.0.2:8421",
                                                                  .hostname = "b.example"}),
                                     ports::asio::use_future);
  loop.run();
  return asked.get();
}

// Q30.
TEST(FenceCommandTest, ItTellsWhomToShutOut) {
  EXPECT_TRUE(
      run("[ \"$0 $CLOUDULER_DRIVE $CLOUDULER_NODE $CLOUDULER_NODE_ADDRESS "
          "$CLOUDULER_NODE_HOSTNAME\" = 'nfs1 shared b 10.0.0.2:8421 b.example' ]"));
}

TEST(FenceCommandTest, AFailureIsToldByItsLastLine) {
  const auto failed = run("echo trying; echo 'no such export' >&2; exit 3");
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().code, Errc::unavailable);
  EXPECT_THAT(failed.error().context, HasSubstr("failed: no such export"));
}

TEST(FenceCommandTest, OneThatHangsIsKilledWithAllThatItStarted) {
  const auto failed = run("sleep 1000 & wait", std::chrono::milliseconds(50));
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().code, Errc::unknown);
}

TEST(FenceCommandTest, AProgramThatIsNotThereIsAFailure) {
  ports::asio::io_context loop{1};
  FenceCommands commands({{"shared", FenceCommands::Words{"/nowhere/shut-out"}}});
  auto asked =
      ports::asio::co_spawn(loop, commands.shut_out("shared", {}), ports::asio::use_future);
  loop.run();
  EXPECT_THAT(asked.get().error().context, HasSubstr("cannot run /nowhere/shut-out"));
}

}  // namespace
}  // namespace adapters
