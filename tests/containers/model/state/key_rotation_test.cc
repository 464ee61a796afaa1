#include "containers/model/state/key_rotation.h"

#include <gtest/gtest.h>

#include "containers/model/secret/secret_box.h"
#include "containers/model/state/format.h"
#include "tests/containers/support/container_world.h"

// Rule Q32.

namespace container {
namespace {

using cmdlog::Verdict;
using core::NodeId;

class KeyRotationTest : public ::testing::Test {
 protected:
  KeyRotationTest() { world.apply(RotateKeys{"new"}); }

  Verdict report(std::uint32_t node, RotationStep step, RecoveryKey sealed = {}) {
    return world.run(ReportRotation{NodeId{node}, "new", step, std::move(sealed)}).verdict;
  }
  void all_take(RotationStep step) {
    for (const std::uint32_t node : {1u, 2u, 3u}) EXPECT_EQ(report(node, step), Verdict::applied);
  }
  RotationStep due() const { return world.state().rotation.step; }

  tests::ContainerWorld world;
};

TEST_F(KeyRotationTest, ItEndsAfterThreeStepsOfAllAndTakesJoinTokensAlong) {
  world.apply(IssueToken{.hash = "t", .expires_ms = 5});
  for (const auto step : {RotationStep::trust, RotationStep::use, RotationStep::retire}) {
    EXPECT_EQ(due(), step);
    all_take(step);
  }
  EXPECT_EQ(world.state().rotation, KeyRotation());
  EXPECT_TRUE(world.state().tokens.empty());
  EXPECT_EQ(format_of(RotateKeys{"new"}), 3u);
}

TEST_F(KeyRotationTest, ANodeThatIsAwayHoldsItUpUntilItIsRemoved) {
  report(1, RotationStep::trust);
  report(2, RotationStep::trust);
  EXPECT_EQ(report(2, RotationStep::trust), Verdict::redundant);
  EXPECT_EQ(report(1, RotationStep::use), Verdict::changed_since);
  EXPECT_EQ(awaited_by_rotation(world.state()), std::vector{NodeId{3}});
  world.apply(RemoveNode{.node = NodeId{3}});
  EXPECT_EQ(report(3, RotationStep::trust), Verdict::not_found);
  report(2, RotationStep::trust);
  EXPECT_EQ(due(), RotationStep::use);
}

TEST_F(KeyRotationTest, OtherKeysTakeItsPlaceOnlyWhileNobodyUsesItsOwn) {
  report(1, RotationStep::trust);
  world.apply(RotateKeys{"newer"});
  EXPECT_EQ(report(2, RotationStep::trust), Verdict::changed_since);
  world.apply(RotateKeys{"new"});
  all_take(RotationStep::trust);
  EXPECT_EQ(world.run(RotateKeys{"newer"}).verdict, Verdict::exists);
  world.fall_back_to(1);
  EXPECT_EQ(due(), RotationStep::none) << "an emergency ends it";
}

TEST_F(KeyRotationTest, TheRecoveryKeyOpensTheNewKeys) {
  world.apply(SetRecoveryKey{{"p", "s1", "a1", 7}});
  report(1, RotationStep::trust, {"p", "s2", "a2"});
  report(2, RotationStep::trust, {"an earlier one", "s3", "a3"});
  report(3, RotationStep::trust);
  EXPECT_EQ(world.state().recovery, (RecoveryKey{"p", "s2", "a2", 7}));
}

TEST_F(KeyRotationTest, TheFirstKeySealsAndEachOneOpens) {
  const std::string sealed = SecretBox("new\nold").seal("place", "text");
  EXPECT_EQ(SecretBox("old\nnew").open("place", sealed).value(), "text");
  EXPECT_FALSE(SecretBox("old").open("place", sealed));
}

}  // namespace
}  // namespace container
