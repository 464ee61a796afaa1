#include "containers/model/placement/drives.h"

#include <gtest/gtest.h>

#include "containers/model/state/features.h"
#include "containers/model/state/format.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using cmdlog::Verdict;
using core::NodeId;

// Rule Q42: which storage a drive's name means.

class DrivesTest : public testing::Test {
 protected:
  /// What a node says of its drive `shared`; without an id it has none.
  DescribeNode with_drive(std::uint32_t node, const std::string& id, bool is_replicated = true) {
    NodeFacts facts = tests::ContainerWorld::facts(node);
    facts.newest_format = kNewestFormat;
    facts.drives.clear();
    if (!id.empty()) facts.drives["shared"] = {.is_replicated = is_replicated, .id = id};
    return {.life = world_.life(node), .facts = facts};
  }
  bool has_drive(std::uint32_t node) {
    return world_.state().nodes.at(NodeId{node}).facts.drives.contains("shared");
  }

  tests::ContainerWorld world_;
};

TEST_F(DrivesTest, OtherStorageNeverBecomesTheDriveWhileAllWhoHaveItAreWithoutIt) {
  world_.upgrade();
  world_.deploy("db", tests::stack({tests::writer("pg", "a")}));
  for (const std::uint32_t node : {1u, 2u}) world_.apply(with_drive(node, ""));
  world_.apply(with_drive(3, "another"));
  EXPECT_FALSE(has_drive(3));
  EXPECT_EQ(world_.run(with_drive(3, "another")).verdict, Verdict::redundant) << "fills no log";
  EXPECT_EQ(world_.run(world_.placing("db.pg.1", 3)).verdict, Verdict::changed_since);
  world_.apply(with_drive(1, "7"));
  EXPECT_TRUE(has_drive(1));
}

TEST_F(DrivesTest, WhatMostNodesHaveIsRightOnceItCounts) {
  world_.apply(with_drive(1, "another"));
  EXPECT_TRUE(has_drive(1));
  world_.upgrade();
  EXPECT_FALSE(has_drive(1));
  EXPECT_TRUE(has_drive(2) && has_drive(3));
}

// Its writers would have no claims, and others would write beside them.
TEST_F(DrivesTest, WhoCallsAReplicatedDriveItsOwnDoesNotHaveIt) {
  world_.upgrade();
  world_.apply(with_drive(3, "7", false));
  EXPECT_FALSE(has_drive(3));
}

TEST_F(DrivesTest, ADriveThatNodesHaveForThemselvesIsNotTakenFromThem) {
  for (const std::uint32_t node : {1u, 2u, 3u}) {
    world_.apply(with_drive(node, std::to_string(node), false));
  }
  world_.upgrade();
  world_.apply(with_drive(3, "3"));
  EXPECT_FALSE(has_drive(3));
  EXPECT_TRUE(has_drive(1) && has_drive(2));
}

// Q30.
TEST_F(DrivesTest, WhoCannotFenceADriveThatOthersCanIsKnown) {
  world_.upgrade(feature::kStorageFencing.level - 1);
  EXPECT_EQ(find_missing_fence(world_.state(), NodeId{1}), nullptr);
  DescribeNode able = with_drive(2, "7");
  able.facts.fences = {"shared"};
  world_.apply(able);
  ASSERT_NE(find_missing_fence(world_.state(), NodeId{1}), nullptr);
  EXPECT_EQ(*find_missing_fence(world_.state(), NodeId{1}), "shared");
  EXPECT_EQ(find_missing_fence(world_.state(), NodeId{2}), nullptr);
}

}  // namespace
}  // namespace container
