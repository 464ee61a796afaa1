#include "containers/model/roster/stalled_joins.h"

#include <gtest/gtest.h>

#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using std::chrono::hours;

TEST(StalledJoinsTest, ANodeThatNeverStartsGoesAfterADay) {  // Q17
  tests::ContainerWorld world;
  world.apply(IssueToken{.hash = "t", .expires_ms = 9});
  world.apply(AddNode{.token_hash = "t", .name = "d", .address = "d:1", .key = "kd"});
  StalledJoins joins;
  EXPECT_TRUE(joins.look(world.state(), hours(100), 7).empty());
  EXPECT_TRUE(joins.look(world.state(), hours(124), 7).empty());
  const RemoveNode removal{.node = core::NodeId{4}, .at_ms = 7};
  EXPECT_EQ(joins.look(world.state(), hours(125), 7), std::vector<RemoveNode>{removal});
  EXPECT_TRUE(joins.look(world.state(), hours(126), 7).empty());
  world.apply(removal);
}

}  // namespace
}  // namespace container
