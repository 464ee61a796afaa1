#include "streams/cli/server/descriptors.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>

#include "base/adapters/http/server.h"

namespace app {
namespace {

using testing::HasSubstr;

TEST(DescriptorsTest, ConnectionsOfClientsAreWhatIsLeft) {
  const auto small = plan_descriptors(256, 0);
  ASSERT_TRUE(small);
  EXPECT_EQ(small->admin, 32u);
  EXPECT_GE(small->streams, 64u);
  // Files, and the connections that are being turned away, of both listeners.
  const std::size_t turned_away = 2 * adapters::HttpServer::kTurningAway;
  EXPECT_LE(small->streams + small->admin + turned_away + 64, 256u);
  EXPECT_EQ(plan_descriptors(1256, 0)->streams, small->streams + 1000);
}

TEST(DescriptorsTest, EveryNetworkThreadTakesSome) {
  EXPECT_LT(plan_descriptors(1000, 100)->streams, plan_descriptors(1000, 0)->streams - 300);
}

TEST(DescriptorsTest, TheWalStoreGetsMoreConnectionsOnlyIfManyAreSpare) {
  const DescriptorPlan low = plan_descriptors(1024, 0).value();
  const DescriptorPlan high = plan_descriptors(11'024, 0).value();
  EXPECT_GT(high.wal_store, low.wal_store);
  EXPECT_EQ(high.streams + high.wal_store + high.object_store,
            low.streams + low.wal_store + low.object_store + 10'000);
}

TEST(DescriptorsTest, ThereIsAMost) {
  EXPECT_EQ(plan_descriptors(1 << 20, 4)->streams, 60'000u);
}

TEST(DescriptorsTest, ALimitThatIsTooLowIsRefusedWithTheNumbers) {
  const auto refused = plan_descriptors(100, 0);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, core::Errc::invalid);
  EXPECT_THAT(refused.error().context, HasSubstr("open file limit of 100 is too low"));
}

TEST(DescriptorsTest, TheLimitIsRaisedAsFarAsTheSystemLetsIt) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  rlimit low = before;
  low.rlim_cur = 200;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  EXPECT_EQ(raise_descriptor_limit(), before.rlim_max);
  rlimit after{};
  ::getrlimit(RLIMIT_NOFILE, &after);
  EXPECT_EQ(after.rlim_cur, before.rlim_max);
  ::setrlimit(RLIMIT_NOFILE, &before);
}

}  // namespace
}  // namespace app
