#include "containers/model/schedule/schedule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "containers/model/schedule/explain.h"
#include "containers/model/schedule/standby.h"
#include "tests/containers/model/state/random_commands.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using core::Index;
using core::NodeId;
using testing::HasSubstr;
using tests::ContainerWorld;

/// Does what the leader would until there is nothing to do. Every command has to apply: a plan that
/// the log refuses would be made again for ever.
void settle(ContainerWorld& world) {
  for (int pass = 0; pass < 3; ++pass) {
    for (const Command& command : plan_schedule(world.state(), 7)) world.apply(command);
  }
  EXPECT_TRUE(plan_schedule(world.state(), 7).empty());
}

/// The node's number; 0: it waits.
std::uint64_t node_of(const ContainerWorld& world, const std::string& instance) {
  return core::raw(world.row(instance).node);
}

std::string why(const ContainerWorld& world, const std::string& instance) {
  return explain(world.state(), *parse_instance_key(instance));
}

void confirm_all(ContainerWorld& world) {
  const auto leaving = world.state().leaving;
  for (const auto& [run, row] : leaving) {
    const auto life = world.life(static_cast<std::uint32_t>(core::raw(row.node)));
    world.apply(ConfirmStopped{.life = life, .run = run, .withdrawn = row.withdrawn});
  }
}

ServiceSpec replicated(const std::string& name, std::uint32_t replicas) {
  ServiceSpec spec = tests::service(name);
  spec.replicas = replicas;
  return spec;
}

/// Services that share a network.
StackSpec together(std::vector<ServiceSpec> services) {
  for (ServiceSpec& spec : services) {
    spec.networks.push_back({.network = "default", .aliases = {}});
  }
  StackSpec spec = tests::stack(std::move(services));
  spec.networks["default"] = {};
  return spec;
}

void describe(ContainerWorld& world, std::uint32_t node, NodeFacts facts) {
  world.apply(DescribeNode{.life = world.life(node), .facts = std::move(facts)});
}

TEST(ScheduleTest, AnEmptyClusterNeedsNothing) {
  EXPECT_TRUE(plan_schedule(ContainerWorld().state(), 7).empty());
}

TEST(ScheduleTest, InstancesSpreadOverTheNodesThatHaveTheFewest) {
  ContainerWorld world;
  world.deploy("a", tests::stack({replicated("x", 3)}));
  world.deploy("b", tests::stack({replicated("y", 4)}));
  settle(world);
  std::map<NodeId, int> counts;
  for (const auto& [key, row] : world.state().instances) ++counts[row.node];
  EXPECT_THAT(counts, testing::ElementsAre(testing::Pair(NodeId{1}, 3), testing::Pair(NodeId{2}, 2),
                                           testing::Pair(NodeId{3}, 2)));
}

TEST(ScheduleTest, PreferencesSpreadOverLabelsFirst) {
  ContainerWorld world(4);
  for (const std::uint32_t node : {1u, 2u, 3u, 4u}) {
    NodeFacts facts = ContainerWorld::facts(node);
    facts.labels["zone"] = node == 4 ? "far" : "near";
    describe(world, node, facts);
  }
  ServiceSpec spec = replicated("x", 4);
  spec.spread_over = {"node.labels.zone"};
  world.deploy("a", tests::stack({spec}));
  settle(world);
  int far = 0;
  for (const auto& [key, row] : world.state().instances) far += row.node == NodeId{4} ? 1 : 0;
  EXPECT_EQ(far, 2);
}

// C03, C04
TEST(ScheduleTest, WhatANodeRanMovesWhenItIsSilentAndStaysThereWhenItIsBack) {
  ContainerWorld world;
  world.deploy("a", tests::stack({replicated("x", 3)}));
  settle(world);
  const auto lost = std::find_if(world.state().instances.begin(), world.state().instances.end(),
                                 [](const auto& entry) { return entry.second.node == NodeId{2}; });
  const std::string name = text_of(lost->first);
  world.set_reachable(2, false);
  const std::size_t commands = plan_schedule(world.state(), 7).size();
  EXPECT_EQ(commands, 2u) << "one withdrawal and one placement; nobody else moves";
  settle(world);
  const std::uint64_t refuge = node_of(world, name);
  EXPECT_NE(refuge, 2u);
  EXPECT_NE(refuge, 0u);
  world.set_reachable(2, true);
  EXPECT_TRUE(plan_schedule(world.state(), 7).empty());
}

TEST(ScheduleTest, AnUnmetRoleConstraintIsExplainedWithTheSwarmName) {
  ContainerWorld world;
  ServiceSpec spec = tests::service("x");
  spec.constraints.push_back({.key = "node.role", .value = "learner"});
  world.deploy("a", tests::stack({spec}));
  EXPECT_THAT(why(world, "a.x.1"),
              HasSubstr("constraint node.role == worker (learner) is not met"));
}

// C03
TEST(ScheduleTest, AnInstanceThatFitsNowhereWaitsAndSaysWhichRuleFailsOnHowManyNodes) {
  ContainerWorld world;
  ServiceSpec spec = tests::service("x");
  Mount mount;
  mount.kind = MountKind::drive;
  mount.source = "fast";
  spec.mounts.push_back(mount);
  world.deploy("a", tests::stack({spec}));
  world.set_reachable(3, false);
  settle(world);
  EXPECT_EQ(node_of(world, "a.x.1"), 0u);
  EXPECT_EQ(why(world, "a.x.1"),
            "no node fits: drive fast is missing; see `clouduler drive ls` (2 nodes); unreachable "
            "(1 node)");

  NodeFacts facts = ContainerWorld::facts(2);
  facts.drives["fast"] = {};
  describe(world, 2, facts);
  EXPECT_EQ(why(world, "a.x.1"), "waiting for the leader to assign a node");
  settle(world);
  EXPECT_EQ(node_of(world, "a.x.1"), 2u);
  EXPECT_EQ(why(world, "a.x.1"), "");
}

// Q28
TEST(ScheduleTest, AWriterFollowsOnceItsOldCopyHasStopped) {
  ContainerWorld world;
  world.deploy("db", tests::stack({tests::writer("pg", "data")}));
  settle(world);
  ASSERT_EQ(node_of(world, "db.pg.1"), 1u);
  world.apply(SetAvailability{.node = NodeId{1}, .availability = Availability::drained});
  settle(world);
  EXPECT_EQ(node_of(world, "db.pg.1"), 0u);
  EXPECT_EQ(why(world, "db.pg.1"), "waiting for confirmation that db.pg.1 has stopped on node a");
  confirm_all(world);
  settle(world);
  const auto standby = standby_of(world.state(), {"db", "pg", 1}, NodeId{1});
  ASSERT_TRUE(standby);
  EXPECT_EQ(world.row("db.pg.1").node, *standby) << "its image is there";
}

// Q07
TEST(ScheduleTest, AWriterNeedsAGuard) {
  ContainerWorld world(2);
  for (const std::uint32_t node : {1u, 2u}) {
    NodeFacts facts = ContainerWorld::facts(node);
    facts.has_guard = false;
    describe(world, node, facts);
  }
  world.deploy("db", tests::stack({tests::writer("pg", "data"), tests::service("web")}));
  settle(world);
  EXPECT_NE(node_of(world, "db.web.1"), 0u);
  EXPECT_THAT(why(world, "db.pg.1"),
              HasSubstr("no guard, which is required to write to a replicated drive (2 nodes)"));
}

// Q13
TEST(ScheduleTest, AnInstanceWaitsForTheNodeThatHasItsVolumes) {
  ContainerWorld world;
  ServiceSpec spec = tests::service("pg");
  spec.mounts.emplace_back();
  world.deploy("db", tests::stack({spec}));
  settle(world);
  ASSERT_EQ(node_of(world, "db.pg.1"), 1u);
  world.set_reachable(1, false);
  settle(world);
  EXPECT_THAT(why(world, "db.pg.1"), HasSubstr("volumes are on another node (2 nodes)"));
  world.set_reachable(1, true);
  settle(world);
  EXPECT_EQ(node_of(world, "db.pg.1"), 1u);
}

// Q14, Q44
TEST(ScheduleTest, ServicesThatShareANetworkGoToOneNodeAndMoveTogether) {
  ContainerWorld world;
  world.deploy("other", tests::stack({replicated("x", 3)}));
  world.deploy("web", together({replicated("api", 2), tests::writer("db", "data")}));
  settle(world);
  const std::uint64_t first = node_of(world, "web.db.1");
  EXPECT_EQ(node_of(world, "web.api.1"), first);
  EXPECT_NE(node_of(world, "web.api.2"), first) << "further replicas may spread";

  // The database comes later, since it writes: to where the other one went.
  world.set_reachable(static_cast<std::uint32_t>(first), false);
  settle(world);
  const std::uint64_t second = node_of(world, "web.api.1");
  EXPECT_NE(second, 0u);
  EXPECT_EQ(node_of(world, "web.db.1"), 0u);
  world.set_reachable(static_cast<std::uint32_t>(first), true);
  confirm_all(world);
  settle(world);
  EXPECT_EQ(node_of(world, "web.db.1"), second);
}

// Q14
TEST(ScheduleTest, AGroupOfWhichOneCanNoLongerBeWhereTheyAreGoesElsewhereAsAWhole) {
  ContainerWorld world;
  StackSpec spec = together({tests::service("api"), tests::service("db")});
  world.deploy("web", spec);
  settle(world);
  ASSERT_EQ(node_of(world, "web.api.1"), 1u);
  spec.services.at("db").constraints.push_back({.key = "node.hostname", .value = "c"});
  world.deploy("web", spec);
  settle(world);
  EXPECT_EQ(node_of(world, "web.api.1"), 3u);
  EXPECT_EQ(node_of(world, "web.db.1"), 3u);

  spec.services.at("db").constraints.front().value = "nobody";
  world.deploy("web", spec);
  settle(world);
  EXPECT_EQ(node_of(world, "web.api.1"), 3u) << "no better place: it stays";
  EXPECT_THAT(why(world, "web.db.1"),
              HasSubstr("must run with web.api.1 on node c, which is not eligible: constraint "
                        "node.hostname == nobody is not met"));
}

// Q14
TEST(ScheduleTest, AServiceThatJoinsTwoNetworksBringsThoseOfBothToOneNode) {
  ContainerWorld world;
  const auto in = [](ServiceSpec spec, std::vector<std::string> networks) {
    for (std::string& name : networks) spec.networks.push_back({.network = name, .aliases = {}});
    return spec;
  };
  StackSpec spec = tests::stack(
      {in(tests::service("api"), {"front"}), in(tests::writer("db", "data"), {"back"})});
  spec.networks["front"] = spec.networks["back"] = {};
  world.deploy("web", spec);
  settle(world);
  const std::uint64_t first = node_of(world, "web.api.1");
  ASSERT_NE(node_of(world, "web.db.1"), first);

  spec.services["gate"] = in(tests::service("gate"), {"front", "back"});
  world.deploy("web", spec);
  settle(world);
  EXPECT_EQ(node_of(world, "web.api.1"), first) << "it stays, and the others come";
  EXPECT_EQ(node_of(world, "web.gate.1"), first);
  EXPECT_EQ(node_of(world, "web.db.1"), 0u) << "it writes: until its old copy has stopped";
  confirm_all(world);
  settle(world);
  EXPECT_EQ(node_of(world, "web.db.1"), first);
}

// Q42
TEST(ScheduleTest, WhoseDriveWentAwayMovesIfAnotherNodeHasIt) {
  ContainerWorld world(2);
  world.deploy("db", tests::stack({tests::writer("pg", "data"), tests::service("web")}));
  settle(world);
  const auto node = static_cast<std::uint32_t>(node_of(world, "db.pg.1"));
  const std::uint64_t web = node_of(world, "db.web.1");
  NodeFacts facts = ContainerWorld::facts(node);
  facts.drives.clear();
  describe(world, node, facts);
  settle(world);
  confirm_all(world);
  settle(world);
  EXPECT_EQ(node_of(world, "db.pg.1"), 3 - node);
  EXPECT_EQ(node_of(world, "db.web.1"), web);

  facts = ContainerWorld::facts(3 - node);
  facts.drives.clear();
  describe(world, 3 - node, facts);
  settle(world);
  EXPECT_EQ(node_of(world, "db.pg.1"), 3 - node) << "nobody has it: moving would not help";
}

TEST(ScheduleTest, AWriterLeavesAPausedNodeThatHasLostItsDrive) {
  ContainerWorld world(2);
  world.deploy("db", tests::stack({tests::writer("pg", "data")}));
  world.place("db.pg.1", 1);
  world.apply(SetAvailability{.node = core::NodeId{1}, .availability = Availability::paused});
  NodeFacts facts = ContainerWorld::facts(1);
  facts.drives.clear();
  describe(world, 1, facts);
  settle(world);
  confirm_all(world);
  settle(world);
  EXPECT_EQ(node_of(world, "db.pg.1"), 2U);
}

TEST(ScheduleTest, HostPortsAndReservationsAreCounted) {
  ContainerWorld world(2);
  ServiceSpec web = replicated("web", 3);
  web.ports.push_back({.host_ip = "", .host_port = 80, .container_port = 80});
  ServiceSpec big = replicated("big", 3);
  big.reservations.memory_bytes = 5'000'000'000;
  ServiceSpec few = replicated("few", 3);
  few.most_per_node = 1;
  world.deploy("a", tests::stack({web, big, few}));
  settle(world);
  EXPECT_EQ(why(world, "a.web.3"), "no node fits: port 80 is in use by service a.web (2 nodes)");
  EXPECT_EQ(why(world, "a.big.3"),
            "no node fits: not enough unreserved CPU, memory or PIDs (2 nodes)");
  EXPECT_EQ(why(world, "a.few.3"), "no node fits: max_replicas_per_node is reached (2 nodes)");
}

TEST(ScheduleTest, AnInstanceThatWaitsForAPortDoesNotTakeItDuringItsHoldersRestart) {
  for (ServiceSpec holder : {tests::service("web"), tests::writer("web", "data")}) {
    ContainerWorld world(1);
    ServiceSpec rival = tests::service("web");
    rival.ports = holder.ports = {{.host_ip = "", .host_port = 80, .container_port = 80}};
    world.deploy("shop", tests::stack({holder}));
    settle(world);
    world.deploy("blog", tests::stack({rival}));
    world.withdraw("shop.web.1");
    settle(world);  // A writer waits until its old container has stopped.
    confirm_all(world);
    settle(world);
    EXPECT_EQ(node_of(world, "shop.web.1"), 1U);
    EXPECT_EQ(why(world, "blog.web.1"),
              "no node fits: port 80 is in use by service shop.web (1 node)");
  }
}

// C04
TEST(ScheduleTest, AMovedInstanceGoesWhereTheOperatorWantsIt) {
  ContainerWorld world;
  world.deploy("a", tests::stack({replicated("x", 1)}));
  settle(world);
  ASSERT_EQ(node_of(world, "a.x.1"), 1u);
  world.apply(
      MoveInstance{.instance = {"a", "x", 1}, .epoch = world.row("a.x.1").epoch, .to = NodeId{3}});
  settle(world);
  EXPECT_EQ(node_of(world, "a.x.1"), 3u);
}

TEST(ScheduleTest, AGlobalServiceRunsOnEachNodeAndOnlyThere) {
  ContainerWorld world;
  ServiceSpec agent = tests::service("agent");
  agent.is_global = true;
  world.deploy("ops", tests::stack({agent}));
  world.apply(SetAvailability{.node = NodeId{2}, .availability = Availability::paused});
  settle(world);
  EXPECT_EQ(node_of(world, "ops.agent.1"), 1u);
  EXPECT_EQ(node_of(world, "ops.agent.2"), 0u);
  EXPECT_EQ(node_of(world, "ops.agent.3"), 3u);
  EXPECT_EQ(
      why(world, "ops.agent.2"),
      "no node fits: paused or drained (1 node); node b fits after `clouduler node activate b`");
}

/// Whatever has happened before: all that is planned applies, and then there is nothing left to do.
TEST(ScheduleTest, APlanAppliesAsAWholeAndIsDoneAfterIt) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    core::Random random(seed);
    ContainerWorld world;
    for (int i = 0; i < 150; ++i) {
      (void)world.run(tests::random_command(random, world.state()));
      if (i % 5 != 0) continue;
      for (const Command& command : plan_schedule(world.state(), 7)) world.apply(command);
      ASSERT_TRUE(plan_schedule(world.state(), 7).empty()) << "after " << i;
      if (testing::Test::HasFailure()) return;
    }
  }
}

// Q10: what still runs there goes on.
TEST(ScheduleTest, WhatEndedWithItsNodesDockerGoesElsewhere) {
  ContainerWorld world;
  world.deploy("web", tests::stack({replicated("api", 2)}));
  world.place("web.api.1", 2);
  world.place("web.api.2", 2);
  Seen stopped;
  stopped.state = RunState::stopped;
  const container::Run run = world.run_of("web.api.1");
  world.apply(ReportInstances{.life = world.life(2), .reports = {{run, stopped}}});
  EXPECT_TRUE(plan_schedule(world.state(), 7).empty());
  NodeFacts facts = ContainerWorld::facts(2);
  facts.has_engine = false;
  world.apply(DescribeNode{.life = world.life(2), .facts = facts});
  settle(world);
  EXPECT_NE(node_of(world, "web.api.1"), 2u);
  EXPECT_NE(node_of(world, "web.api.1"), 0u);
  EXPECT_EQ(node_of(world, "web.api.2"), 2u);
}

}  // namespace
}  // namespace container
