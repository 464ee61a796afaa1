#include "base/cluster/apply.h"

#include <gtest/gtest.h>

namespace cluster {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;
using core::Epoch;
using core::Life;
using core::NodeId;

constexpr NodeId kNode{1};
const Life kLife{.node = kNode, .epoch = Epoch{1}};

const Life kBy{.node = NodeId{5}, .epoch = Epoch{1}};  // Another node, which is live.
const core::WalPlace kPlace{
    .kind = core::StoreKind::local_wal, .url = "file:///wal", .store = {1, 2}};

Nodes founded() {
  Nodes nodes;
  nodes.cluster = {.identity = {3, 4}, .label = "c", .format_level = kNewestFormat};
  nodes.rows[kBy.node] = NodeRow{.epoch = Epoch{1}, .address = "http://by"};
  return nodes;
}

Nodes one_node() {
  Nodes nodes = founded();
  nodes.rows[kNode] = NodeRow{.epoch = Epoch{1}, .address = "http://a", .token = 7};
  return nodes;
}

TEST(ClusterApplyTest, ANewNodeBeginsAtEpochOne) {
  Nodes nodes = founded();
  const RegisterNode command{.node = kNode, .address = "http://a", .slots = 2, .token = 7};
  EXPECT_EQ(apply(nodes, command), (Outcome{Verdict::applied, 1}));
  EXPECT_EQ(*nodes.find(kNode), (NodeRow{.epoch = Epoch{1},
                                         .address = "http://a",
                                         .slots = 2,
                                         .token = 7,
                                         .oldest_format = kOldestFormat,
                                         .newest_format = kNewestFormat}));
}

TEST(ClusterApplyTest, ANewLifeStartsWithNothingOfTheLast) {
  Nodes nodes = one_node();
  nodes.rows[kNode].beats = 9;
  nodes.rows[kNode].fenced = true;
  const RegisterNode command{.node = kNode, .address = "http://b", .token = 8};
  EXPECT_EQ(apply(nodes, command), (Outcome{Verdict::applied, 2}));
  EXPECT_EQ(*nodes.find(kNode), (NodeRow{.epoch = Epoch{2},
                                         .address = "http://b",
                                         .token = 8,
                                         .oldest_format = kOldestFormat,
                                         .newest_format = kNewestFormat}));
  EXPECT_FALSE(nodes.is_live(kLife));
}

TEST(ClusterApplyTest, ARepeatedRegistrationIsAnsweredWithItsEpoch) {
  Nodes nodes = one_node();
  const RegisterNode command{.node = kNode, .address = "http://a", .token = 7};
  EXPECT_EQ(apply(nodes, command), (Outcome{Verdict::redundant, 1}));
  EXPECT_EQ(nodes, one_node());
}

TEST(ClusterApplyTest, ANodeWithoutSlotsIsInvalid) {
  Nodes nodes = one_node();
  const RegisterNode command{.node = kNode, .address = "http://a", .slots = 0, .token = 8};
  EXPECT_EQ(apply(nodes, command).verdict, Verdict::invalid);
  EXPECT_EQ(apply(nodes, SetSlots{.by = kBy, .node = kNode, .slots = 0}).verdict, Verdict::invalid);
  EXPECT_EQ(nodes, one_node());
}

TEST(ClusterApplyTest, ABeatIsCounted) {
  Nodes nodes = one_node();
  EXPECT_EQ(apply(nodes, Heartbeat{kLife}), (Outcome{Verdict::applied, 1}));
  EXPECT_EQ(apply(nodes, Heartbeat{kLife}), (Outcome{Verdict::applied, 2}));
  EXPECT_EQ(nodes.find(kNode)->beats, 2u);
}

TEST(ClusterApplyTest, WhoIsNotLiveDoesNotBeat) {
  Nodes nodes = one_node();
  EXPECT_EQ(apply(nodes, Heartbeat{{kNode, Epoch{2}}}).verdict, Verdict::not_live);
  EXPECT_EQ(apply(nodes, Heartbeat{{NodeId{2}, Epoch{1}}}).verdict, Verdict::not_live);
  nodes.rows[kNode].fenced = true;
  EXPECT_EQ(apply(nodes, Heartbeat{kLife}).verdict, Verdict::not_live);
  EXPECT_EQ(nodes.find(kNode)->beats, 0u);
}

TEST(ClusterApplyTest, ANodeIsFencedAsItWasSeen) {
  Nodes nodes = one_node();
  EXPECT_EQ(apply(nodes, FenceNode{.by = kBy, .life = kLife, .beats = 0}).verdict,
            Verdict::applied);
  EXPECT_TRUE(nodes.find(kNode)->fenced);
}

TEST(ClusterApplyTest, ANodeThatBeatOrRegisteredInBetweenIsLeftAlone) {
  Nodes nodes = one_node();
  nodes.rows[kNode].beats = 1;
  EXPECT_EQ(apply(nodes, FenceNode{.by = kBy, .life = kLife, .beats = 0}).verdict,
            Verdict::changed_since);
  const Life later{kNode, Epoch{2}};
  EXPECT_EQ(apply(nodes, FenceNode{.by = kBy, .life = later, .beats = 1}).verdict,
            Verdict::changed_since);
  const Life other{NodeId{2}, Epoch{1}};
  EXPECT_EQ(apply(nodes, FenceNode{.by = kBy, .life = other, .beats = 0}).verdict,
            Verdict::not_found);
  EXPECT_FALSE(nodes.find(kNode)->fenced);
}

TEST(ClusterApplyTest, ANodeFencesItselfWhateverItsBeats) {
  Nodes nodes = one_node();
  nodes.rows[kNode].beats = 5;
  EXPECT_EQ(apply(nodes, FenceSelf{kLife}).verdict, Verdict::applied);
  EXPECT_TRUE(nodes.find(kNode)->fenced);
  EXPECT_EQ(apply(nodes, FenceSelf{kLife}).verdict, Verdict::redundant);
  EXPECT_EQ(apply(nodes, FenceSelf{{kNode, Epoch{2}}}).verdict, Verdict::not_live);
}

TEST(ClusterApplyTest, SlotsAreSet) {
  Nodes nodes = one_node();
  EXPECT_EQ(apply(nodes, SetSlots{.by = kBy, .node = kNode, .slots = 4}).verdict, Verdict::applied);
  EXPECT_EQ(nodes.find(kNode)->slots, 4u);
  EXPECT_EQ(apply(nodes, SetSlots{.by = kBy, .node = kNode, .slots = 4}).verdict,
            Verdict::redundant);
  EXPECT_EQ(apply(nodes, SetSlots{.by = kBy, .node = NodeId{2}, .slots = 4}).verdict,
            Verdict::not_found);
}

TEST(ClusterApplyTest, WhoseLifeIsOverFencesNobody) {
  Nodes nodes = one_node();
  nodes.rows[kBy.node].fenced = true;
  EXPECT_EQ(apply(nodes, FenceNode{.by = kBy, .life = kLife, .beats = 0}).verdict,
            Verdict::not_live);
  EXPECT_EQ(apply(nodes, SetSlots{.by = kBy, .node = kNode, .slots = 4}).verdict,
            Verdict::not_live);
  EXPECT_FALSE(nodes.find(kNode)->fenced);
}

TEST(ClusterApplyTest, AClusterIsFoundedOnce) {
  Nodes nodes;
  const FoundCluster command{.identity = {3, 4}, .label = "c"};
  EXPECT_EQ(apply(nodes, FoundCluster{.identity = {0, 0}, .label = "c"}).verdict, Verdict::invalid);
  EXPECT_EQ(apply(nodes, command).verdict, Verdict::applied);
  EXPECT_EQ(apply(nodes, command).verdict, Verdict::redundant);
  EXPECT_EQ(apply(nodes, FoundCluster{.identity = {5, 6}, .label = "c"}).verdict, Verdict::exists);
  EXPECT_EQ(nodes.cluster.identity, command.identity);
}

// P10
TEST(ClusterApplyTest, ABuildThatCannotReadTheClustersFormatsIsRefused) {
  Nodes nodes = founded();
  nodes.cluster.format_level = 7;
  RegisterNode command{.node = kNode, .address = "http://a", .token = 7};
  command.oldest_format = 2;
  command.newest_format = 6;
  EXPECT_EQ(apply(nodes, command).verdict, Verdict::invalid);
  command.newest_format = 8;
  EXPECT_EQ(apply(nodes, command).verdict, Verdict::applied);
  command.token = 8;
  command.oldest_format = 8;
  EXPECT_EQ(apply(nodes, command).verdict, Verdict::invalid);
}

// P10
TEST(ClusterApplyTest, TheFormatLevelRisesOnlyAsFarAsEverybodyReads) {
  Nodes nodes = one_node();
  nodes.cluster.format_level = 2;
  nodes.rows[kNode].newest_format = nodes.rows[kBy.node].newest_format = 4;
  nodes.lives = {{.life = {NodeId{9}, Epoch{1}}, .wal = kPlace, .newest_format = 3}};
  const auto level = [&](std::uint32_t wanted) {
    return apply(nodes, SetFormatLevel{.by = kBy, .level = wanted}).verdict;
  };
  EXPECT_EQ(level(4), Verdict::changed_since) << "an unrecovered life cannot read it";
  EXPECT_EQ(level(3), Verdict::applied);
  EXPECT_EQ(level(2), Verdict::redundant) << "never lowered";
  nodes.lives.clear();
  EXPECT_EQ(level(4), Verdict::applied);
  nodes.rows[kNode].newest_format = 4;
  nodes.rows[kBy.node].newest_format = 5;
  EXPECT_EQ(level(5), Verdict::changed_since);
  nodes.rows[kNode].fenced = true;
  EXPECT_EQ(level(5), Verdict::applied);
}

// P02
TEST(ClusterApplyTest, ALifeIsKeptUntilItsLogIsRecovered) {
  Nodes nodes = one_node();
  EXPECT_EQ(apply(nodes, OpenWal{.life = kLife, .place = kPlace}).verdict, Verdict::applied);
  EXPECT_EQ(apply(nodes, OpenWal{.life = kLife, .place = kPlace}).verdict, Verdict::redundant);
  const core::WalPlace other{.kind = kPlace.kind, .url = "", .store = {8, 9}};
  EXPECT_EQ(apply(nodes, OpenWal{.life = kLife, .place = other}).verdict, Verdict::exists);
  EXPECT_EQ(apply(nodes, RecoverLife{.by = kBy, .ended = kLife}).verdict, Verdict::changed_since)
      << "it is not over";
  ASSERT_TRUE(apply(nodes, RegisterNode{.node = kNode, .address = "", .token = 8}).holds());
  const Life next{.node = kNode, .epoch = Epoch{2}};
  ASSERT_TRUE(apply(nodes, OpenWal{.life = next, .place = kPlace}).holds());
  EXPECT_EQ(nodes.find(kLife)->wal, kPlace);
  EXPECT_EQ(nodes.lives.size(), 2u);
  EXPECT_EQ(nodes.find(kNode)->opened, Epoch{2});
  EXPECT_EQ(apply(nodes, RecoverLife{.by = next, .ended = kLife}).verdict, Verdict::applied);
  EXPECT_EQ(apply(nodes, RecoverLife{.by = next, .ended = kLife}).verdict, Verdict::redundant);
  EXPECT_EQ(nodes.find(kLife), nullptr);
  EXPECT_EQ(apply(nodes, RecoverLife{.by = next, .ended = next}).verdict, Verdict::applied);
  EXPECT_TRUE(nodes.lives.empty());
}

// P02
TEST(ClusterApplyTest, OthersSpeakForANodeOnlyOnceItIsFencedAndUntilItRegistersAgain) {
  Nodes nodes = one_node();
  ASSERT_TRUE(apply(nodes, OpenWal{.life = kLife, .place = kPlace}).holds());
  ASSERT_TRUE(apply(nodes, RegisterNode{.node = kNode, .address = "", .token = 8}).holds());
  const Life next{.node = kNode, .epoch = Epoch{2}};
  ASSERT_TRUE(apply(nodes, OpenWal{.life = next, .place = kPlace}).holds());
  const auto recover = [&](Life ended, Life of) {
    return apply(nodes, RecoverLife{.by = kBy, .ended = ended, .of = of}).verdict;
  };
  EXPECT_EQ(recover(kLife, next), Verdict::changed_since) << "its next life does it";
  ASSERT_TRUE(apply(nodes, FenceSelf{next}).holds());
  EXPECT_FALSE(nodes.find(kNode)->left) << "its logs are there";
  EXPECT_EQ(recover(kLife, kLife), Verdict::changed_since) << "that is not its last life";
  EXPECT_EQ(recover(kLife, Life{kBy.node, Epoch{1}}), Verdict::changed_since);
  EXPECT_EQ(recover(next, next), Verdict::changed_since) << "an older one comes first";
  EXPECT_EQ(recover(kLife, next), Verdict::applied);
  EXPECT_FALSE(nodes.is_recovered(kNode));
  ASSERT_TRUE(apply(nodes, RegisterNode{.node = kNode, .address = "", .token = 9}).holds());
  EXPECT_EQ(recover(next, next), Verdict::changed_since) << "it speaks for itself again";
  const Life third{.node = kNode, .epoch = Epoch{3}};
  ASSERT_TRUE(apply(nodes, FenceSelf{third}).holds());
  EXPECT_EQ(recover(next, third), Verdict::applied);
  EXPECT_TRUE(nodes.is_recovered(kNode));
}

TEST(ClusterApplyTest, ANodeThatFencesItselfWithNothingLeftBehindHasLeft) {
  Nodes nodes = one_node();
  ASSERT_TRUE(apply(nodes, FenceSelf{kLife}).holds());
  EXPECT_TRUE(nodes.find(kNode)->left);
}

TEST(ClusterApplyTest, AHeartbeatTellsWhatTheNodeStillReads) {
  Nodes nodes = one_node();
  ASSERT_TRUE(
      apply(nodes, Heartbeat{.life = kLife, .used = core::Index{7}, .stuck_ms = 30}).holds());
  ASSERT_TRUE(apply(nodes, Heartbeat{.life = kLife, .used = core::Index{5}}).holds());
  EXPECT_EQ(nodes.find(kNode)->used, core::Index{7}) << "never backwards";
  EXPECT_EQ(nodes.find(kNode)->stuck_ms, 0u);
}

TEST(ClusterApplyTest, ALogIsAbandonedOnlyAsItWasShown) {
  Nodes nodes = one_node();
  ASSERT_TRUE(apply(nodes, OpenWal{.life = kLife, .place = kPlace}).holds());
  const core::Index now{40};
  const auto abandon = [&](Life ended, core::Index seen) {
    return apply(nodes, AbandonWal{.ended = ended, .seen = seen, .at_ms = 1}, now).verdict;
  };
  EXPECT_EQ(abandon(kLife, now), Verdict::not_live) << "it is not over";
  nodes.rows[kNode].fenced = true;
  EXPECT_EQ(abandon({kNode, Epoch{4}}, now), Verdict::not_found);
  EXPECT_EQ(abandon(kLife, core::Index{39}), Verdict::changed_since);
  EXPECT_EQ(abandon(kLife, now), Verdict::applied);
  EXPECT_EQ(abandon(kLife, now), Verdict::not_found);
}

}  // namespace
}  // namespace cluster
