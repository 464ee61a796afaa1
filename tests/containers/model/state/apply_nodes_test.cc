#include <gtest/gtest.h>

#include "containers/model/state/format.h"
#include "containers/model/state/voters.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;
using core::Index;
using core::NodeId;
using tests::ContainerWorld;

AddNode joining(const std::string& name) {
  return {.token_hash = "t", .name = name, .address = "x:1", .key = "key-" + name, .at_ms = 5};
}

FailoverSettings settings(std::uint64_t fence_ms, std::uint64_t grace_ms) {
  FailoverSettings settings;
  settings.fence_timeout_ms = fence_ms;
  settings.stop_grace_ms = grace_ms;
  return settings;
}

TEST(ContainerNodesTest, NothingAppliesBeforeTheClusterIsFounded) {
  State state;
  EXPECT_FALSE(state.cluster.identity.is_known());
  ContainerWorld world(1);
  const FoundCluster again{
      .identity = {1, 2}, .label = "x", .node = "x", .address = "x:1", .key = "x"};
  EXPECT_EQ(world.run(again), (Outcome{Verdict::redundant, 1}));
  FoundCluster other = again;
  other.identity = {3, 4};
  EXPECT_EQ(world.run(other).verdict, Verdict::exists);
}

TEST(ContainerNodesTest, ATokenLetsOneNodeInOnceAndNotForEver) {
  ContainerWorld world(1);
  EXPECT_EQ(world.run(joining("b")).verdict, Verdict::not_found);
  world.apply(IssueToken{.hash = "t", .role = NodeRole::learner, .expires_ms = 5});
  EXPECT_EQ(world.run(joining("b")).verdict, Verdict::not_found) << "it has expired";
  world.apply(RevokeToken{.hash = "t"});
  world.apply(IssueToken{.hash = "t", .role = NodeRole::learner, .expires_ms = 6});
  EXPECT_EQ(world.apply(joining("b")), 2u);
  EXPECT_EQ(world.state().nodes.at(NodeId{2}).role, NodeRole::learner);
  EXPECT_EQ(world.run(joining("b")), (Outcome{Verdict::redundant, 2})) << "its answer was lost";
  EXPECT_EQ(world.run(joining("c")).verdict, Verdict::not_found);
  AddNode taken = joining("b");
  taken.key = "another";
  EXPECT_EQ(world.run(taken).verdict, Verdict::exists);
}

// Q31
TEST(ContainerNodesTest, ANodesNumberIsNeverUsedAgain) {
  ContainerWorld world(3);
  world.apply(RemoveNode{.node = NodeId{3}});
  world.apply(IssueToken{.hash = "t", .expires_ms = 6});
  EXPECT_EQ(world.apply(joining("c")), 4u);
}

// Q31: a node that comes back with an old container must not take it for the new run.
TEST(ContainerNodesTest, AnEpochIsNeverUsedAgainEvenIfItsStackWasRemoved) {
  ContainerWorld world;
  world.deploy("web", tests::stack({tests::service("api")}));
  const auto run = world.place("web.api.1", 2);
  world.apply(RemoveStack{.name = "web"});
  world.deploy("web", tests::stack({tests::service("api")}));
  EXPECT_GT(world.place("web.api.1", 2).epoch, run.epoch);
}

TEST(ContainerNodesTest, AStartBeginsALifeAndEndsTheWordOfTheLastOne) {
  ContainerWorld world;
  const core::Life old = world.life(2);
  const StartNode start{.node = NodeId{2}, .token = 99, .facts = ContainerWorld::facts(2)};
  EXPECT_EQ(world.apply(start), 2u);
  EXPECT_EQ(world.run(start), (Outcome{Verdict::redundant, 2}));
  EXPECT_EQ(world.run(AcknowledgeSettings{.life = old}).verdict, Verdict::not_live);
  EXPECT_EQ(world.run(ReportInstances{.life = old, .reports = {}}).verdict, Verdict::not_live);

  StartNode newer = start;
  newer.token = 100;
  newer.facts.oldest_format = 2;
  newer.facts.newest_format = 3;
  EXPECT_EQ(world.run(newer).verdict, Verdict::invalid) << "it does not read this cluster's log";
}

TEST(ContainerNodesTest, ANodeTellsOfItselfOnlyWhatIsNew) {
  ContainerWorld world;
  NodeFacts facts = ContainerWorld::facts(2);
  facts.address.clear();  // It stays.
  EXPECT_EQ(world.run(DescribeNode{.life = world.life(2), .facts = facts}).verdict,
            Verdict::redundant);
  facts.has_engine = false;
  world.apply(DescribeNode{.life = world.life(2), .facts = facts});
  EXPECT_EQ(world.state().nodes.at(NodeId{2}).facts.address, "b:1");
}

// Q12, Q29
TEST(ContainerNodesTest, TheLongestTimeoutAndGraceThatANodeMayStillKeepToCount) {
  ContainerWorld world;
  const auto& node = world.state().nodes.at(NodeId{2});
  const Index longer{world.apply(SetFailoverSettings{.settings = settings(20'000, 60'000)})};
  const Index shorter{world.apply(SetFailoverSettings{.settings = settings(6'000, 1'000)})};
  EXPECT_EQ(node.fence_timeout_ms, 20'000u);
  EXPECT_EQ(node.stop_grace_ms, 60'000u);

  // It may have seen the newer ones by now, or not.
  EXPECT_EQ(world.run(AcknowledgeSettings{.life = world.life(2), .settings = longer}).verdict,
            Verdict::changed_since);
  EXPECT_EQ(node.fence_timeout_ms, 20'000u);
  world.apply(AcknowledgeSettings{.life = world.life(2), .settings = shorter});
  EXPECT_EQ(node.fence_timeout_ms, 6'000u);
  EXPECT_EQ(node.stop_grace_ms, 1'000u);
  EXPECT_EQ(world.state().nodes.at(NodeId{3}).fence_timeout_ms, 20'000u);

  world.apply(SetFailoverSettings{.settings = settings(25'000, 1'000)});
  EXPECT_EQ(node.fence_timeout_ms, 25'000u) << "cut off before it acknowledged: Q29";
}

// Q12
TEST(ContainerNodesTest, ALeavingRunHasTheGraceThatItsNodeMayGiveIt) {
  ContainerWorld world;
  ServiceSpec own = tests::service("own");
  own.stop_grace_ms = 2'000;
  world.deploy("web", tests::stack({tests::service("api"), own}));
  const auto api = world.place("web.api.1", 2);
  const auto brief = world.place("web.own.1", 2);
  world.apply(SetFailoverSettings{.settings = settings(15'000, 1'000)});
  world.withdraw("web.api.1");
  world.withdraw("web.own.1");
  EXPECT_EQ(world.state().leaving.at(api).grace_ms, 30'000u) << "it was not told of less";
  EXPECT_EQ(world.state().leaving.at(brief).grace_ms, 2'000u);
}

// Q21: what a node's fence looks at.
TEST(ContainerNodesTest, ANodeIsFlaggedAndClearedByEntriesThatSawItsFlag) {
  ContainerWorld world;
  const Index flagged = world.set_reachable(2, false);
  EXPECT_FALSE(world.state().nodes.at(NodeId{2}).is_reachable);
  EXPECT_EQ(world.state().nodes.at(NodeId{2}).flagged, flagged);
  const SetReachable stale{
      .lead = world.lead(), .node = NodeId{2}, .reachable = true, .seen = Index{}};
  EXPECT_EQ(world.run(stale).verdict, Verdict::changed_since);
  world.set_reachable(2, true);
  EXPECT_TRUE(world.state().nodes.at(NodeId{2}).is_reachable);
}

// Q47
// Q39.
TEST(ContainerNodesTest, AMachineThatGoesOffIsGivenUpAtOnceAndByItsOwnWordAlone) {
  ContainerWorld world;
  world.deploy("web", tests::stack({tests::service("api")}));
  world.place("web.api.1", 2);
  core::Life over = world.life(2);
  over.epoch = core::Epoch{core::raw(over.epoch) - 1};
  EXPECT_EQ(world.run(StopNode{.life = over}).verdict, Verdict::not_live);
  EXPECT_EQ(world.run(StopNode{.life = world.life(2), .at_ms = 7}).verdict, Verdict::applied);
  const NodeRow& row = world.state().nodes.at(NodeId{2});
  EXPECT_FALSE(row.is_reachable);
  EXPECT_EQ(row.flagged, world.state().applied);
  EXPECT_EQ(world.state().failovers.back().withdrawn, 1u);
  EXPECT_EQ(world.run(StopNode{.life = world.life(2)}).verdict, Verdict::redundant);
}

// Q18.
TEST(ContainerNodesTest, TheFormatRisesOnceAllNodesReadIt) {
  ContainerWorld world(2);
  const SetFormatLevel newest{.level = kNewestFormat};
  EXPECT_EQ(world.run(newest).verdict, Verdict::changed_since);
  for (std::uint32_t node = 1; node <= 2; ++node) {
    NodeFacts facts = ContainerWorld::facts(node);
    facts.newest_format = kNewestFormat;
    world.apply(DescribeNode{.life = world.life(node), .facts = facts});
  }
  world.apply(newest);
  EXPECT_EQ(world.state().cluster.format_level, kNewestFormat);
  EXPECT_EQ(world.run(newest).verdict, Verdict::redundant);
  const StartNode old{.node = NodeId{2}, .token = 9, .facts = ContainerWorld::facts(2)};
  EXPECT_EQ(world.run(old).verdict, Verdict::invalid) << "a build that cannot read what comes";
}

TEST(ContainerNodesTest, SoManyVotersStayThatMoreThanHalfAnswer) {
  ContainerWorld world;
  world.set_reachable(3, false);
  EXPECT_EQ(world.run(RemoveNode{.node = NodeId{2}}).verdict, Verdict::invalid);
  const SetRole demotion{.node = NodeId{2}, .role = NodeRole::learner};
  EXPECT_EQ(world.run(demotion).verdict, Verdict::invalid);
  world.apply(RemoveNode{.node = NodeId{3}});
  world.apply(demotion);
  EXPECT_EQ(world.run(RemoveNode{.node = NodeId{1}}).verdict, Verdict::invalid);
}

TEST(ContainerNodesTest, AnEvenNumberOfVotersIsWarnedOf) {  // Q47
  ContainerWorld world;
  EXPECT_TRUE(warnings_of(voter_problems(world.state())).empty());
  world.apply(SetRole{.node = NodeId{3}, .role = NodeRole::learner});
  EXPECT_EQ(warnings_of(voter_problems(world.state())),
            std::vector<std::string>{
                "the cluster has an even number of voters (2). Losing 1 of them breaks the quorum "
                "and stops all containers, just as with 1; add a voter or demote one"});
  world.apply(RemoveNode{.node = NodeId{2}});
  EXPECT_TRUE(warnings_of(voter_problems(world.state())).empty());
}

}  // namespace
}  // namespace container
