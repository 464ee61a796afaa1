#include "containers/model/apply/generation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/apply/check_state.h"
#include "containers/model/roster/membership.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/schedule/schedule.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using cmdlog::Verdict;
using core::Index;
using core::NodeId;
using testing::HasSubstr;
using tests::ContainerWorld;

// Q33: two emergencies in two places are told apart, and the later one wins.
TEST(GenerationTest, NoTwoNodesBeginTheSame) {
  EXPECT_EQ(next_generation(1, NodeId{3}), 1'000'003u);
  EXPECT_EQ(next_generation(1, NodeId{4}), 1'000'004u);
  EXPECT_EQ(next_generation(1'000'004, NodeId{1}), 2'000'001u);
}

TEST(GenerationTest, ItsEntriesLieBeyondAllOfEarlierOnes) {
  EXPECT_EQ(first_entry(1), Index{1});
  EXPECT_EQ(first_entry(1'000'003), Index{1'000'003'000'000'000});
  EXPECT_LT(first_entry(1'000'003), first_entry(1'000'004));
}

TEST(GenerationTest, TheSurvivorVotesAloneAndLeadsOn) {
  ContainerWorld world;
  world.deploy("web", tests::stack({tests::service("api")}));
  world.place("web.api.1", 3);
  world.apply(SetRole{.node = NodeId{3}, .role = NodeRole::learner});
  world.set_reachable(2, false);
  world.fall_back_to(2);

  const State& state = world.state();
  const NodeRow& survivor = state.nodes.at(NodeId{2});
  EXPECT_EQ(survivor.role, NodeRole::voter);
  EXPECT_TRUE(survivor.is_reachable);
  EXPECT_FALSE(is_left_behind(state, survivor));
  EXPECT_FALSE(is_left_behind(state, state.nodes.at(NodeId{3})));
  EXPECT_TRUE(is_left_behind(state, state.nodes.at(NodeId{1})));
  EXPECT_EQ(state.nodes.at(NodeId{1}).role, NodeRole::learner);
  EXPECT_EQ(state.lead.life, world.life(2));
  EXPECT_EQ(world.row("web.api.1").node, NodeId{3});  // What runs stays.
  EXPECT_EQ(state.events.back().what, "generation-begun");

  // The log's group gets those who follow, and nobody else.
  const auto change = plan_membership(state, {{NodeId{2}, true, 0}}, NodeId{2});
  ASSERT_TRUE(change);
  EXPECT_EQ(change->node, NodeId{3});
  EXPECT_FALSE(plan_membership(state, {{NodeId{2}, true, 0}, {NodeId{3}, false, 0}}, NodeId{2}));
}

TEST(GenerationTest, WhereNothingIsLeftOneNodeBeginsWithNothing) {  // Q50
  const FoundCluster founding{.identity = {1, 2},
                              .label = "shop",
                              .node = "c",
                              .address = "c:1",
                              .key = "kc",
                              .at_ms = 5,
                              .format_level = 2};
  const State empty = begin_empty(founding, NodeId{3}, NodeId{5}, 1);
  const State begun = begin_generation(empty, {.survivor = NodeId{3}, .at_ms = 6});
  EXPECT_EQ(begun.cluster.generation, 1'000'003u);
  ASSERT_EQ(begun.nodes.size(), 1u);
  EXPECT_EQ(begun.nodes.at(NodeId{3}).role, NodeRole::voter);
  EXPECT_FALSE(is_left_behind(begun, begun.nodes.at(NodeId{3})));
  EXPECT_EQ(begun.last_node, 5u) << "somebody may still be node 5";
  EXPECT_EQ(check_state(begun), "");
}

TEST(GenerationTest, WithoutTheClustersKeyLearnersAreLeftBehindAsWell) {
  ContainerWorld world;
  world.apply(SetRole{.node = NodeId{3}, .role = NodeRole::learner});
  world.fall_back_to(2, false);
  EXPECT_TRUE(is_left_behind(world.state(), world.state().nodes.at(NodeId{3})));
}

// Q17, Q48: it is the machine that it was, with its volumes.
TEST(GenerationTest, WhoWasLeftBehindGetsItsNumberBackForANewToken) {
  ContainerWorld world;
  world.fall_back_to(2);
  AddNode again{.token_hash = "t", .name = "a", .address = "a:2", .key = "key-a", .at_ms = 5};
  EXPECT_EQ(world.run(again).verdict, Verdict::not_found);
  world.apply(IssueToken{.hash = "t", .role = NodeRole::voter, .expires_ms = 10});
  EXPECT_EQ(world.apply(again), 1u);
  const NodeRow& node = world.state().nodes.at(NodeId{1});
  EXPECT_FALSE(is_left_behind(world.state(), node));
  EXPECT_EQ(node.role, NodeRole::voter);
  EXPECT_EQ(node.facts.address, "a:2");
  EXPECT_TRUE(world.state().tokens.empty());
  // Its answer was lost.
  EXPECT_EQ(world.run(again).verdict, Verdict::redundant);
}

/// A writer that ran on node c, and the cluster after an emergency on node b.
struct Contested {
  Contested() {
    world.deploy("db", tests::stack({tests::writer("pg", "data"), tests::service("web")}));
    world.apply(SetRole{.node = NodeId{3}, .role = NodeRole::learner});
    world.fall_back_to(2);
  }
  ContainerWorld world;
};

// Q33
TEST(GenerationTest, NobodyWritesToAReplicatedDriveBeforeItIsReclaimed) {
  Contested contested;
  ContainerWorld& world = contested.world;
  EXPECT_EQ(world.run(world.placing("db.pg.1", 2)).verdict, Verdict::changed_since);
  for (const Command& command : plan_schedule(world.state(), 0)) {
    EXPECT_EQ(std::get<PlaceInstance>(command).instance.service, "web");
  }
  EXPECT_THAT(explain(world.state(), {"db", "pg", 1}),
              HasSubstr("forced quorum recovery to stop writing to drive shared"));

  const ReclaimDrive reclaim{.lead = world.lead(), .drive = "shared", .waited_ms = 60'000};
  world.apply(reclaim);
  EXPECT_EQ(world.run(reclaim).verdict, Verdict::redundant);
  world.place("db.pg.1", 2);
}

TEST(GenerationTest, InTheFirstOneNoDriveIsContested) {
  ContainerWorld world;
  EXPECT_EQ(find_contested_drive(world.state(), {{"shared", "a"}}), nullptr);
  const ReclaimDrive reclaim{.lead = world.lead(), .drive = "shared"};
  EXPECT_EQ(world.run(reclaim).verdict, Verdict::redundant);
}

}  // namespace
}  // namespace container
