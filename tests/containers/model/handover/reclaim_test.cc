#include "containers/model/handover/reclaim.h"

#include <gtest/gtest.h>

#include "containers/model/quorum/timing.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using tests::ContainerWorld;

// Q33
TEST(ReclaimTest, ADriveIsReclaimedOnceAllWhoHadItMustHaveStopped) {
  ContainerWorld world;
  DriveWatch watch;
  EXPECT_TRUE(watch.look(world.state(), seconds(1), 0).empty());  // No emergency, nothing to do.
  world.fall_back_to(2);
  const core::Time marked = seconds(100);
  const core::Time hold = kMarkSeen + seconds(330) + longest_afterlife(seconds(15), seconds(30));
  EXPECT_EQ(longest_hold(world.state()), hold);
  EXPECT_TRUE(watch.look(world.state(), marked, 0).empty());
  EXPECT_TRUE(watch.look(world.state(), marked + hold, 0).empty());
  const auto commands = watch.look(world.state(), marked + hold + milliseconds(1), 7);
  ASSERT_EQ(commands.size(), 1u);
  const auto& reclaim = std::get<ReclaimDrive>(commands.front());
  EXPECT_EQ(reclaim.drive, "shared");
  EXPECT_EQ(reclaim.lead, world.lead());
  world.apply(reclaim);
  EXPECT_TRUE(watch.look(world.state(), marked + 3 * hold, 0).empty());
}

TEST(ReclaimTest, TheLongestGraceCounts) {
  ContainerWorld world;
  ServiceSpec slow = tests::service("slow");
  slow.stop_grace_ms = 90'000;
  world.deploy("web", tests::stack({slow}));
  world.fall_back_to(2);
  EXPECT_EQ(longest_hold(world.state()),
            kMarkSeen + seconds(390) + longest_afterlife(seconds(15), seconds(90)));
}

}  // namespace
}  // namespace container
