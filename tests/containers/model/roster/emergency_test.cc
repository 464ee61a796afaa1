#include "containers/model/roster/emergency.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using core::Errc;
using core::Index;
using core::NodeId;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using tests::ContainerWorld;

Witness there(std::uint32_t node, std::uint64_t applied = 0) {
  return {.node = NodeId{node}, .answers = true, .applied = Index{applied}, .problem = {}};
}
Witness gone(std::uint32_t node) {
  return {.node = NodeId{node}, .answers = false, .applied = {}, .problem = "no route"};
}

// C18
TEST(EmergencyTest, ItIsRefusedWhileAMajorityIsThere) {
  const ContainerWorld world;
  const NodeId self{1};
  EXPECT_EQ(check_emergency(world.state(), self, {there(2), gone(3)}).error().code, Errc::conflict);
  EXPECT_TRUE(check_emergency(world.state(), self, {gone(2), gone(3)}));
}

TEST(EmergencyTest, ALearnerIsNoPartOfAMajority) {
  ContainerWorld world(5);
  world.apply(SetRole{.node = NodeId{5}, .role = NodeRole::learner});
  EXPECT_EQ(other_voters(world.state(), NodeId{5}),
            (std::vector{NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}}));
  // Two of four.
  EXPECT_TRUE(check_emergency(world.state(), NodeId{5}, {there(1), there(2), gone(3), gone(4)}));
  EXPECT_FALSE(check_emergency(world.state(), NodeId{5}, {there(1), there(2), there(3), gone(4)}));
}

TEST(EmergencyTest, TheOnlyVoterNeedsNone) {
  const ContainerWorld world(1);
  EXPECT_EQ(check_emergency(world.state(), NodeId{1}, {}).error().code, Errc::conflict);
}

TEST(EmergencyTest, ANodeThatWasRemovedCannotTakeOver) {
  const ContainerWorld world;
  EXPECT_EQ(check_emergency(world.state(), NodeId{9}, {}).error().code, Errc::not_found);
}

TEST(EmergencyTest, AnEmptyClusterIsBegunOnlyIfNobodyHasAnythingLeft) {  // Q50
  EXPECT_TRUE(check_loss({gone(2), there(3)}));
  const auto refused = check_loss({gone(2), there(3, 70)});
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context,
              HasSubstr("node 3 has it up to entry 70. Run this command on that node"));
}

TEST(EmergencyTest, TheOperatorIsToldWhatHappensToWhom) {
  ContainerWorld world(4);
  world.apply(SetRole{.node = NodeId{4}, .role = NodeRole::learner});
  const std::vector<Witness> witnesses{gone(2), there(3, core::raw(world.state().applied) + 5)};
  const std::string text = describe_emergency(world.state(), NodeId{1}, witnesses, true);
  EXPECT_THAT(text,
              AllOf(HasSubstr("Cluster test has 3 voters, of which 2 are reachable"),
                    HasSubstr("b at b:1 does not respond: no route"),
                    HasSubstr("c at c:1 responds, and its command log is ahead, at entry"),
                    HasSubstr("b and c: must rejoin"), HasSubstr("d: will rejoin automatically"),
                    HasSubstr("after 6 min 28 s")));
  EXPECT_THAT(describe_emergency(world.state(), NodeId{1}, witnesses, false),
              AllOf(HasSubstr("d: must also rejoin"), HasSubstr("creates a new CA"),
                    Not(HasSubstr("automatically"))));
}

}  // namespace
}  // namespace container
