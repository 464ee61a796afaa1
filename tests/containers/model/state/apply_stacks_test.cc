#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/apply/check_stack.h"
#include "containers/model/state/names.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using cmdlog::Verdict;
using core::NodeId;
using testing::HasSubstr;
using tests::ContainerWorld;

StackSpec api_and_worker() {
  ServiceSpec api = tests::service("api");
  api.replicas = 3;
  return tests::stack({api, tests::service("worker")});
}

ContainerWorld running() {
  ContainerWorld world;
  world.deploy("web", api_and_worker());
  for (const std::uint32_t slot : {1u, 2u, 3u}) {
    world.place("web.api." + std::to_string(slot), slot);
  }
  world.place("web.worker.1", 1);
  return world;
}

TEST(ContainerStacksTest, ADeployWithdrawsWhatChangedAndLeavesTheRestRunning) {
  ContainerWorld world = running();
  const auto api = world.run_of("web.api.2");
  const auto worker = world.run_of("web.worker.1");
  StackSpec spec = api_and_worker();
  spec.services.at("worker").environment["LEVEL"] = "debug";
  world.deploy("web", spec);

  EXPECT_EQ(world.run_of("web.api.2"), api);
  EXPECT_EQ(world.row("web.api.2").node, NodeId{2});
  EXPECT_EQ(world.row("web.api.2").version, world.state().applied);
  EXPECT_EQ(world.row("web.worker.1").node, NodeId{});
  EXPECT_TRUE(world.state().leaving.contains(worker));
}

TEST(ContainerStacksTest, HowManyThereAreAndWhenTheyStartAgainChangesNoContainer) {
  ContainerWorld world = running();
  StackSpec spec = api_and_worker();
  ServiceSpec& api = spec.services.at("api");
  api.replicas = 4;
  api.restart.when = RestartWhen::always;
  api.depends_on.push_back({.service = "worker"});
  world.deploy("web", spec);
  EXPECT_TRUE(world.state().leaving.empty());
  EXPECT_EQ(world.row("web.api.4").node, NodeId{});
}

TEST(ContainerStacksTest, FewerReplicasWithdrawTheHighestSlots) {
  ContainerWorld world = running();
  const auto last = world.run_of("web.api.3");
  StackSpec spec = api_and_worker();
  spec.services.at("api").replicas = 2;
  world.deploy("web", spec);
  EXPECT_EQ(world.state().leaving.size(), 1u);
  EXPECT_TRUE(world.state().leaving.contains(last));
  EXPECT_EQ(world.state().instances.size(), 3u);
}

TEST(ContainerStacksTest, ANetworkThatChangedTakesItsContainersAlong) {
  ContainerWorld world;
  ServiceSpec api = tests::service("api");
  api.networks.push_back({.network = "front", .aliases = {}});
  StackSpec spec = tests::stack({api, tests::service("worker")});
  spec.networks["front"] = {};
  world.deploy("web", spec);
  world.place("web.api.1", 1);
  world.place("web.worker.1", 1);
  spec.networks["front"].is_internal = true;
  world.deploy("web", spec);
  EXPECT_EQ(world.row("web.api.1").node, NodeId{});
  EXPECT_EQ(world.row("web.worker.1").node, NodeId{1});
}

TEST(ContainerStacksTest, AConfigThatChangedTakesItsContainersAlong) {
  ContainerWorld world;
  ServiceSpec api = tests::service("api");
  api.files.push_back({.source = "site", .target = "/site"});
  StackSpec spec = tests::stack({api, tests::service("worker")});
  EXPECT_THAT(check(world.state(), "web", spec).error().context,
              HasSubstr("uses the config site, which the stack does not declare"));
  spec.configs["site"] = {.content = "one", .external = {}};
  world.deploy("web", spec);
  world.place("web.api.1", 1);
  world.place("web.worker.1", 1);
  spec.configs["site"].content = "two";
  world.deploy("web", spec);
  EXPECT_EQ(world.row("web.api.1").node, NodeId{});
  EXPECT_EQ(world.row("web.worker.1").node, NodeId{1});
}

TEST(ContainerStacksTest, ASecretIsTakenOnlySealedAndTakesItsContainersAlongWhenItChanges) {
  ContainerWorld world;
  ServiceSpec api = tests::service("api");
  api.files.push_back({.source = "key", .target = "/key", .is_secret = true});
  StackSpec spec = tests::stack({api});
  spec.secrets["key"] = {};
  EXPECT_EQ(check(world.state(), "web", spec).error().context, "secret key was not encrypted");
  spec.secrets["key"].sealed = "one";
  world.deploy("web", spec);
  world.place("web.api.1", 1);
  spec.services.at("api").replicas = 2;
  world.deploy("web", spec);
  EXPECT_EQ(world.row("web.api.1").node, NodeId{1});
  spec.secrets["key"].sealed = "two";
  world.deploy("web", spec);
  EXPECT_EQ(world.row("web.api.1").node, NodeId{});
}

TEST(ContainerStacksTest, AGlobalServiceHasAnInstanceForEachNodeThatItsConstraintsAllow) {
  ContainerWorld world;
  ServiceSpec agent = tests::service("agent");
  agent.is_global = true;
  agent.constraints.push_back({.key = "node.hostname", .is_equal = false, .value = "b"});
  world.deploy("ops", tests::stack({agent}));
  EXPECT_EQ(world.state().instances.size(), 2u);
  EXPECT_EQ(world.run(world.placing("ops.agent.3", 1)).verdict, Verdict::invalid);
  world.place("ops.agent.3", 3);

  world.apply(RemoveNode{.node = NodeId{3}});
  EXPECT_EQ(world.state().instances.size(), 1u);
  NodeFacts facts = ContainerWorld::facts(2);
  facts.hostname = "renamed";
  world.apply(DescribeNode{.life = world.life(2), .facts = facts});
  world.place("ops.agent.2", 2);
}

TEST(ContainerStacksTest, TheSameDeployAgainIsRedundantAndTellsTheVersion) {
  ContainerWorld world = running();
  const auto version = core::raw(world.state().stacks.at("web").version);
  const DeployStack again{.name = "web", .spec = api_and_worker(), .source = "", .variables = {}};
  EXPECT_EQ(world.run(again), (cmdlog::Outcome{Verdict::redundant, version}));
  EXPECT_EQ(world.run(RemoveStack{.name = "none"}).verdict, Verdict::not_found);
}

// C04, Q44
TEST(ContainerStacksTest, AMoveTakesAlongWhatMustRunBesideIt) {
  ContainerWorld world;
  ServiceSpec api = tests::service("api");
  api.replicas = 2;
  ServiceSpec db = tests::service("db");
  api.networks.push_back({.network = "default", .aliases = {}});
  db.networks = api.networks;
  StackSpec spec = tests::stack({api, db, tests::service("alone")});
  spec.networks["default"] = {};
  world.deploy("web", spec);
  for (const char* name : {"web.api.1", "web.db.1", "web.alone.1"}) world.place(name, 1);
  world.place("web.api.2", 3);

  MoveInstance move{
      .instance = {"web", "api", 1}, .epoch = world.row("web.api.1").epoch, .to = NodeId{2}};
  world.apply(move);
  EXPECT_EQ(world.row("web.api.1").wanted, NodeId{2});
  EXPECT_EQ(world.row("web.db.1").wanted, NodeId{2});
  EXPECT_EQ(world.row("web.alone.1").node, NodeId{1});
  EXPECT_EQ(world.row("web.api.2").node, NodeId{3});
  world.place("web.api.1", 2);
  EXPECT_EQ(world.run(move).verdict, Verdict::changed_since) << "the operator saw another run";
}

TEST(ContainerStacksTest, AMoveToANodeThatTakesNothingIsRefused) {
  ContainerWorld world = running();
  world.apply(SetAvailability{.node = NodeId{2}, .availability = Availability::paused});
  const MoveInstance move{
      .instance = {"web", "worker", 1}, .epoch = world.row("web.worker.1").epoch, .to = NodeId{2}};
  EXPECT_EQ(world.run(move).verdict, Verdict::changed_since);
  EXPECT_EQ(world.row("web.worker.1").node, NodeId{1});
}

// Q28, Q44
TEST(ContainerStacksTest, WritersThatOverlapAreRefusedWithTheirNames) {
  ContainerWorld world;
  world.deploy("db", tests::stack({tests::writer("pg", "pg/data")}));
  const auto refusal = [&](const std::string& name, ServiceSpec spec) {
    const auto checked = check(world.state(), name, tests::stack({std::move(spec)}));
    return checked ? "" : checked.error().context;
  };
  EXPECT_THAT(refusal("other", tests::writer("copy", "pg")),
              HasSubstr("service copy would write to shared:pg, and so does db.pg"));
  EXPECT_EQ(refusal("db", tests::writer("copy", "pg")), "") << "it replaces the old one";
  EXPECT_EQ(refusal("other", tests::writer("copy", "pg/dat")), "");

  ServiceSpec many = tests::writer("many", "x");
  many.replicas = 2;
  EXPECT_THAT(refusal("other", many), HasSubstr("several instances that write to shared:x"));
  EXPECT_EQ(world
                .run(DeployStack{
                    .name = "other", .spec = tests::stack({many}), .source = "", .variables = {}})
                .verdict,
            Verdict::invalid);
  many.may_share_writers = true;
  EXPECT_EQ(refusal("other", many), "");

  ServiceSpec privileged = tests::writer("p", "x");
  privileged.is_privileged = true;
  EXPECT_THAT(refusal("other", privileged), HasSubstr("writes to shared:x and is privileged"));
}

TEST(ContainerStacksTest, ASpecThatContradictsItselfIsRefusedWithItsReason) {
  const State state;
  const auto refusal = [&](const std::string& name, const StackSpec& spec) {
    const auto checked = check(state, name, spec);
    return checked ? "" : checked.error().context;
  };
  StackSpec spec = api_and_worker();
  EXPECT_EQ(refusal("web", spec), "");
  EXPECT_THAT(refusal("we.b", spec), HasSubstr("invalid stack name 'we.b'"));
  EXPECT_THAT(refusal("web", StackSpec{}), HasSubstr("no services"));
  spec.services.at("api").replicas = 4'000'000'000;
  EXPECT_THAT(refusal("web", spec), HasSubstr("has 4000000001 instances"));
  spec = api_and_worker();
  spec.services.at("api").depends_on.push_back({.service = "db"});
  EXPECT_THAT(refusal("web", spec), HasSubstr("depends on db"));
}

TEST(ContainerStacksTest, AnInstancesNameIsReadBackInOneWayOnly) {
  const InstanceKey key{"web", "api.v2", 12};
  EXPECT_EQ(text_of(key), "web.api.v2.12");
  EXPECT_EQ(parse_instance_key("web.api.v2.12"), key);
  for (const char* text :
       {"", "web", "web.api", "web.api.", "web.api.0", "web.api.01", "web.api.+1", "web.api.1x",
        ".api.1", "web..1", "web.api.99999999999999999999"}) {
    EXPECT_FALSE(parse_instance_key(text)) << text;
  }
}

// C14
TEST(ContainerSettingsTest, TimeoutsThatContradictEachOtherAreRefusedAndTheRunningOnesStay) {
  ContainerWorld world;
  const auto refusal = [&](auto change) {
    FailoverSettings settings;
    change(settings);
    EXPECT_EQ(world.run(SetFailoverSettings{.settings = settings}).verdict, Verdict::invalid);
    EXPECT_EQ(world.state().settings, FailoverSettings{});
    const auto checked = check(settings);
    return checked ? "" : checked.error().context;
  };
  EXPECT_EQ(refusal([](auto& s) { s.probe_interval_ms = 15'000; }),
            "failover.probe_interval (15s) must be shorter than failover.fence_timeout (15s)");
  EXPECT_EQ(refusal([](auto& s) { s.node_timeout_ms = 10'000; }),
            "failover.fence_timeout (15s) must be shorter than failover.node_timeout (10s)");
  EXPECT_EQ(refusal([](auto& s) { s.stop_grace_ms = 0; }),
            "failover.stop_grace (0s) must be from 1ms to 10m");
  EXPECT_EQ(refusal([](auto& s) { s.stop_grace_ms = 600'001; }),
            "failover.stop_grace (10m1ms) must be from 1ms to 10m");
  EXPECT_THAT(refusal([](auto& s) { s.probe_interval_ms = 0; }),
              HasSubstr("must be greater than 0s"));
  EXPECT_TRUE(check(FailoverSettings{}));
}

}  // namespace
}  // namespace container
