#include "containers/model/schedule/standby.h"

#include <gtest/gtest.h>

#include <set>

#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using core::NodeId;

TEST(StandbyTest, EachServiceHasOneThatStaysTheSameWhenItsNodeFails) {
  tests::ContainerWorld world(5);
  std::set<NodeId> all;
  for (int i = 0; i < 20; ++i) {
    const std::string stack = "s" + std::to_string(i);
    world.deploy(stack, tests::stack({tests::service("api")}));
    const auto standby = standby_of(world.state(), {stack, "api", 1}, NodeId{1});
    ASSERT_TRUE(standby);
    EXPECT_NE(*standby, NodeId{1});
    all.insert(*standby);
  }
  EXPECT_EQ(all.size(), 4u) << "what one node ran does not all go to the same";
  const auto before = standby_of(world.state(), {"s0", "api", 1}, NodeId{1});
  world.set_reachable(1, false);
  EXPECT_EQ(standby_of(world.state(), {"s0", "api", 1}, NodeId{1}), before);
}

TEST(StandbyTest, WhatStaysWithItsDataHasNone) {
  tests::ContainerWorld world;
  ServiceSpec tied = tests::service("db");
  tied.mounts.push_back(
      {.kind = MountKind::volume, .source = "data", .path = "", .target = "/d", .content = {}});
  StackSpec stack = tests::stack({tied});
  stack.volumes["data"] = {};
  world.deploy("shop", stack);
  EXPECT_FALSE(standby_of(world.state(), {"shop", "db", 1}, NodeId{1}));
}

}  // namespace
}  // namespace container
