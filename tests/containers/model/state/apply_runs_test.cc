// Who may run what, and when somebody else may: the rules that keep two writers apart.

#include <gtest/gtest.h>

#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using cmdlog::Verdict;
using core::Index;
using core::NodeId;
using tests::ContainerWorld;

ContainerWorld with_writer() {
  ContainerWorld world;
  world.deploy("db", tests::stack({tests::writer("pg", "pg/data")}));
  return world;
}

GiveUpRun giving_up(const ContainerWorld& world, const Run& run, Index flagged) {
  return {.lead = world.lead(), .run = run, .flagged = flagged, .waited_ms = 60'000};
}

// Q11
TEST(ContainerRunsTest, ACommandForAnOlderEpochIsRefused) {
  ContainerWorld world = with_writer();
  const PlaceInstance first = world.placing("db.pg.1", 1);
  const auto run = world.place("db.pg.1", 1);
  EXPECT_EQ(world.run(first).verdict, Verdict::changed_since);

  const Index withdrawn = world.withdraw("db.pg.1");
  world.apply(ConfirmStopped{.life = world.life(1), .run = run, .withdrawn = withdrawn});
  EXPECT_EQ(world.run(first).verdict, Verdict::changed_since) << "it had no epoch then";
  EXPECT_GT(world.place("db.pg.1", 2).epoch, run.epoch);
  const WithdrawInstance late{.lead = world.lead(), .instance = run.instance, .epoch = run.epoch};
  EXPECT_EQ(world.run(late).verdict, Verdict::changed_since);
}

// Q11
TEST(ContainerRunsTest, OnlyTheNewestEpochIsReportedOn) {
  ContainerWorld world = with_writer();
  const auto old = world.place("db.pg.1", 1);
  const Index withdrawn = world.withdraw("db.pg.1");
  world.apply(ConfirmStopped{.life = world.life(1), .run = old, .withdrawn = withdrawn});
  const auto run = world.place("db.pg.1", 1);

  Seen seen;
  seen.state = RunState::running;
  EXPECT_EQ(world.run(ReportInstances{.life = world.life(1), .reports = {{old, seen}}}).verdict,
            Verdict::redundant);
  EXPECT_EQ(world.row("db.pg.1").seen.state, RunState::pending);
  world.apply(ReportInstances{.life = world.life(1), .reports = {{old, {}}, {run, seen}}});
  EXPECT_EQ(world.row("db.pg.1").seen.state, RunState::running);
}

// Q28
TEST(ContainerRunsTest, AWriterIsPlacedElsewhereOnlyOnceTheOldOneIsGone) {
  ContainerWorld world = with_writer();
  const auto run = world.place("db.pg.1", 1);
  const Index withdrawn = world.withdraw("db.pg.1");
  EXPECT_EQ(world.run(world.placing("db.pg.1", 2)).verdict, Verdict::changed_since);
  EXPECT_EQ(world.run(world.placing("db.pg.1", 1)).verdict, Verdict::changed_since);

  world.apply(ConfirmStopped{.life = world.life(1), .run = run, .withdrawn = withdrawn});
  world.place("db.pg.1", 2);
}

TEST(ContainerRunsTest, WhoWritesToNothingSharedIsPlacedElsewhereAtOnce) {
  ContainerWorld world;
  world.deploy("web", tests::stack({tests::service("api")}));
  world.place("web.api.1", 1);
  world.withdraw("web.api.1");
  world.place("web.api.1", 2);
  EXPECT_EQ(world.state().leaving.size(), 1u);
}

// Q28
TEST(ContainerRunsTest, AClaimOutlivesInstanceStackAndNode) {
  ContainerWorld world = with_writer();
  const auto run = world.place("db.pg.1", 3);
  world.apply(RemoveStack{.name = "db"});
  world.apply(RemoveNode{.node = NodeId{3}});
  const Index removed = world.state().applied;
  EXPECT_TRUE(world.state().leaving.contains(run));

  world.deploy("other", tests::stack({tests::writer("copy", "pg")}));
  EXPECT_EQ(world.run(world.placing("other.copy.1", 1)).verdict, Verdict::changed_since);
  world.apply(giving_up(world, run, removed));
  world.place("other.copy.1", 1);
  EXPECT_TRUE(world.state().removed.empty());
}

// Q28
TEST(ContainerRunsTest, ClaimsOverlapByPath) {
  const auto claim = [](const char* path) { return Claim{"shared", path}; };
  EXPECT_TRUE(overlaps(claim("a"), claim("a")));
  EXPECT_TRUE(overlaps(claim("a/b"), claim("a")));
  EXPECT_TRUE(overlaps(claim(""), claim("a/b")));
  EXPECT_FALSE(overlaps(claim("a"), claim("ab")));
  EXPECT_FALSE(overlaps(claim("a/b"), claim("a/c")));
  EXPECT_FALSE(overlaps(claim("a"), Claim{"other", "a"}));

  const container::Run run{{"s", "x", 1}, 1};
  const std::set<Writer> writers = {{claim("a-b"), run}, {claim("a/b/c"), run}, {claim("b"), run}};
  EXPECT_TRUE(find_writer(writers, {claim("a")})) << "a-b lies between a and a/b/c";
  EXPECT_TRUE(find_writer(writers, {claim("a/b/c/d")}));
  EXPECT_TRUE(find_writer(writers, {claim("")}));
  EXPECT_TRUE(find_writer(writers, {claim("c"), claim("b")}));
  EXPECT_FALSE(find_writer(writers, {claim("a/b/d"), claim("c")}));
  EXPECT_FALSE(find_writer(writers, {Claim{"other", "a"}}));
}

// Q28
TEST(ContainerRunsTest, WritersThatSaySoMayWriteTogether) {
  ContainerWorld world;
  ServiceSpec many = tests::writer("many", "logs");
  many.replicas = 2;
  many.may_share_writers = true;
  world.deploy("s", tests::stack({many}));
  world.place("s.many.1", 1);
  world.place("s.many.2", 2);
}

// Q40
TEST(ContainerRunsTest, OnlyAConfirmationThatSawTheWithdrawalCounts) {
  ContainerWorld world = with_writer();
  const auto run = world.place("db.pg.1", 1);
  ConfirmStopped confirm{.life = world.life(1), .run = run, .withdrawn = world.state().applied};
  EXPECT_EQ(world.run(confirm).verdict, Verdict::changed_since) << "a fence's stop, say";

  const Index withdrawn = world.withdraw("db.pg.1");
  EXPECT_EQ(world.run(confirm).verdict, Verdict::changed_since);
  confirm.withdrawn = withdrawn;
  confirm.life = world.life(2);
  EXPECT_EQ(world.run(confirm).verdict, Verdict::changed_since) << "another node's word";
  confirm.life = world.life(1);
  world.apply(confirm);
  EXPECT_EQ(world.run(confirm).verdict, Verdict::redundant);
}

// Q27
TEST(ContainerRunsTest, ARunIsGivenUpOnlyWhileItsNodeIsFlaggedByExactlyThatEntry) {
  ContainerWorld world = with_writer();
  const auto run = world.place("db.pg.1", 2);
  const Index withdrawn = world.withdraw("db.pg.1");
  EXPECT_EQ(world.run(giving_up(world, run, Index{})).verdict, Verdict::changed_since);

  const Index first = world.set_reachable(2, false);
  const GiveUpRun late = giving_up(world, run, first);
  world.set_reachable(2, true);
  EXPECT_EQ(world.run(late).verdict, Verdict::changed_since) << "it answers again";
  const Index second = world.set_reachable(2, false);
  EXPECT_EQ(world.run(late).verdict, Verdict::changed_since) << "it was back in between";
  world.apply(giving_up(world, run, second));
  world.place("db.pg.1", 1);
  const ConfirmStopped confirm{.life = world.life(2), .run = run, .withdrawn = withdrawn};
  EXPECT_EQ(world.run(confirm).verdict, Verdict::redundant);
}

TEST(ContainerRunsTest, ARunIsGivenUpPromptlyOnlyIfTheSettingsSaySo) {
  ContainerWorld world = with_writer();
  const auto run = world.place("db.pg.1", 2);
  world.withdraw("db.pg.1");
  GiveUpRun command = giving_up(world, run, world.set_reachable(2, false));
  command.why = GivenUp::prompt;
  EXPECT_EQ(world.run(command).verdict, Verdict::changed_since);
  FailoverSettings settings;
  settings.handover = Handover::prompt;
  world.apply(SetFailoverSettings{.settings = settings});
  world.apply(command);
}

TEST(ContainerRunsTest, WhatRanOnAMachineThatIsOffHoldsNobodyUp) {
  ContainerWorld world = with_writer();
  world.place("db.pg.1", 2);
  EXPECT_EQ(world.run(ConfirmDown{.node = NodeId{2}, .flagged = Index{}}).verdict,
            Verdict::changed_since);
  const Index flagged = world.set_reachable(2, false);
  world.apply(ConfirmDown{.node = NodeId{2}, .flagged = flagged});
  world.place("db.pg.1", 1);
}

// Q07
TEST(ContainerRunsTest, AWriterStartsOnlyWhereAGuardWatches) {
  ContainerWorld world = with_writer();
  NodeFacts facts = ContainerWorld::facts(1);
  facts.has_guard = false;
  world.apply(DescribeNode{.life = world.life(1), .facts = facts});
  EXPECT_EQ(world.run(world.placing("db.pg.1", 1)).verdict, Verdict::changed_since);
  world.place("db.pg.1", 2);
}

// C03
TEST(ContainerRunsTest, ANodeThatIsSilentDrainedOrLacksADriveGetsNothing) {
  ContainerWorld world = with_writer();
  world.set_reachable(1, false);
  world.apply(SetAvailability{.node = NodeId{2}, .availability = Availability::drained});
  NodeFacts facts = ContainerWorld::facts(3);
  facts.drives.clear();
  world.apply(DescribeNode{.life = world.life(3), .facts = facts});
  for (const std::uint32_t node : {1u, 2u, 3u}) {
    EXPECT_EQ(world.run(world.placing("db.pg.1", node)).verdict, Verdict::changed_since) << node;
  }
  EXPECT_EQ(world.run(world.placing("db.pg.1", 4)).verdict, Verdict::not_found);
}

// Q13
TEST(ContainerRunsTest, AnInstanceStaysWhereItsVolumesAre) {
  ContainerWorld world;
  ServiceSpec db = tests::service("pg");
  Mount mount;
  mount.source = "data";
  db.mounts.push_back(mount);
  world.deploy("db", tests::stack({db}));
  world.place("db.pg.1", 2);
  world.withdraw("db.pg.1");
  EXPECT_EQ(world.run(world.placing("db.pg.1", 1)).verdict, Verdict::changed_since);

  world.apply(RemoveStack{.name = "db"});
  world.deploy("db", tests::stack({db}));
  EXPECT_EQ(world.run(world.placing("db.pg.1", 1)).verdict, Verdict::changed_since);
  MoveInstance move{.instance = {"db", "pg", 1}, .epoch = 0, .to = NodeId{1}};
  EXPECT_EQ(world.run(move).verdict, Verdict::changed_since);
  move.leaves_volumes = true;
  world.apply(move);
  world.place("db.pg.1", 1);
}

// Q13: its data is where it was, whether or not somebody ever saw it run there.
TEST(ContainerRunsTest, AVolumeThatIsTakenOutAndPutInAgainIsNotAnEmptyOne) {
  ContainerWorld world;
  world.upgrade();
  ServiceSpec db = tests::service("pg");
  db.mounts.emplace_back().source = "data";
  world.deploy("db", tests::stack({db}));
  world.place("db.pg.1", 2);
  world.deploy("db", tests::stack({tests::service("pg")}));
  world.place("db.pg.1", 1);
  world.deploy("db", tests::stack({db}));
  EXPECT_EQ(world.run(world.placing("db.pg.1", 1)).verdict, Verdict::changed_since);
  world.place("db.pg.1", 2);
}

// Q43
TEST(ContainerRunsTest, WhatHasCompletedIsNotRunAgainAfterAMoveOrADeployThatLeavesItAsItWas) {
  ContainerWorld world;
  StackSpec spec = tests::stack({tests::service("migrate")});
  world.deploy("web", spec);
  const auto run = world.place("web.migrate.1", 1);
  Seen seen;
  seen.state = RunState::completed;
  world.apply(ReportInstances{.life = world.life(1), .reports = {{run, seen}}});
  world.withdraw("web.migrate.1");
  EXPECT_EQ(world.run(world.placing("web.migrate.1", 2)).verdict, Verdict::changed_since);

  spec.services.emplace("api", tests::service("api"));
  world.deploy("web", spec);
  EXPECT_EQ(world.run(world.placing("web.migrate.1", 2)).verdict, Verdict::changed_since);
  spec.services.at("migrate").image = "busybox:2";
  world.deploy("web", spec);
  world.place("web.migrate.1", 2);
}

TEST(ContainerRunsTest, AnOldLeadersCommandsAreRefused) {
  ContainerWorld world = with_writer();
  const PlaceInstance late = world.placing("db.pg.1", 1);
  EXPECT_EQ(world.run(TakeLead{.life = world.life(1), .term = 1}).verdict, Verdict::redundant);
  world.apply(TakeLead{.life = world.life(2), .term = 2});
  EXPECT_EQ(world.run(late).verdict, Verdict::changed_since);
  EXPECT_EQ(world.run(TakeLead{.life = world.life(1), .term = 1}).verdict, Verdict::changed_since);
  EXPECT_EQ(world.run(SetReachable{.lead = late.lead, .node = NodeId{3}}).verdict,
            Verdict::changed_since);
}

// C02, C04, Q19
TEST(ContainerRunsTest, WhatANodesSilenceLedToIsKept) {
  ContainerWorld world;
  ServiceSpec api = tests::service("api");
  api.replicas = 2;
  world.deploy("web", tests::stack({api}));
  world.place("web.api.1", 2);
  world.place("web.api.2", 3);
  world.set_reachable(2, false);
  world.withdraw("web.api.1");
  world.place("web.api.1", 1);
  world.set_reachable(2, true);

  ASSERT_EQ(world.state().failovers.size(), 1u);
  const FailoverRow& failover = world.state().failovers.front();
  EXPECT_EQ(failover.name, "b");
  EXPECT_EQ(failover.silent_ms, 31'000u);
  EXPECT_EQ(failover.withdrawn, 1u);
  EXPECT_EQ(failover.placed, 1u);
  EXPECT_EQ(world.row("web.api.1").node, NodeId{1}) << "nothing moves back";
}

// Q19
TEST(ContainerRunsTest, EventsAndFailoversAreKeptByNumber) {
  ContainerWorld world;
  for (int i = 0; i < 700; ++i) {
    world.set_reachable(2, false);
    world.set_reachable(2, true);
  }
  EXPECT_GE(world.state().events.size(), 1000u);
  EXPECT_LE(world.state().events.size(), 1250u);
  EXPECT_GE(world.state().failovers.size(), 100u);
  EXPECT_LE(world.state().failovers.size(), 125u);
  EXPECT_EQ(world.state().events.back().index, world.state().applied);
}

}  // namespace
}  // namespace container
