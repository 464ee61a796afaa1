#include "containers/model/rollout/dependents.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "containers/model/reconcile/conditions.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/schedule/schedule.h"
#include "containers/model/schedule/updates.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

/// Plays the leader and the nodes second by second. The service `migrate` is a job, and a container
/// of the image "bad" exits with code 1.
class DependentsTest : public testing::Test {
 protected:
  DependentsTest() {
    world_.upgrade();
    spec_ = tests::stack({tests::service("migrate"), tests::service("web")});
    spec_.has_compose_defaults = true;
    migrate().image = web().image = "v1";
    web().depends_on = {{.service = "migrate", .until = AwaitUntil::completed}};
  }

  ServiceSpec& migrate() { return spec_.services.at("migrate"); }
  ServiceSpec& web() { return spec_.services.at("web"); }

  void deploy(int secs = 30) {
    world_.deploy("shop", spec_);
    pass(secs);
  }

  void update(const std::string& migration, int secs = 30) {
    migrate().image = migration;
    web().image = "v2";
    deploy(secs);
  }

  void pass(int secs) {
    for (int i = 0; i < secs; ++i) {
      now_ += std::chrono::seconds(1);
      for (const Command& command : updates_.plan(world_.state(), now_, 0)) world_.apply(command);
      for (const Command& command : plan_schedule(world_.state(), 0)) world_.apply(command);
      play_nodes();
    }
  }

  void play_nodes() {
    const State state = world_.state();
    const auto life = [&](core::NodeId node) { return state.nodes.at(node).life(node); };
    for (const auto& [run, row] : state.leaving) {
      if (!row.is_serving) world_.apply(ConfirmStopped{life(row.node), run, row.withdrawn});
    }
    for (const auto& [key, row] : state.instances) {
      if (row.node == core::NodeId{} || row.seen.state != RunState::pending) continue;
      if (!find_awaited_dependency(state, key).empty()) continue;
      Seen seen;
      seen.container = find_spec(state, key)->image;
      seen.state = key.service == "migrate" ? RunState::completed : RunState::running;
      if (seen.container == "bad") seen.state = RunState::failed;
      seen.exit_code = seen.container == "bad" ? 1 : 0;
      world_.apply(ReportInstances{life(row.node), {{{key, row.epoch}, seen}}});
    }
  }

  const InstanceRow& row() const { return world_.row("shop.web.1"); }
  const StackRow& stack() const { return world_.state().stacks.at("shop"); }
  std::string phase() const { return name_of(stack().updates.at("web").phase); }

  tests::ContainerWorld world_;
  StackSpec spec_;
  Updates updates_;
  core::Time now_{};
};

TEST_F(DependentsTest, TheOldContainerRunsUntilTheMigrationHasCompleted) {
  deploy();
  update("v2", 1);
  EXPECT_EQ(row().seen.container, "v1");
  pass(30);
  EXPECT_EQ(row().seen.container, "v2");
  EXPECT_EQ(phase(), "completed");
}

TEST_F(DependentsTest, AFailedMigrationPausesTheUpdateUntilItIsCorrected) {
  deploy();
  update("bad");
  EXPECT_EQ(row().seen.container, "v1");
  EXPECT_EQ(phase(), "paused");
  EXPECT_EQ(stack().updates.at("web").why,
            "shop.web.1 depends on shop.migrate.1, which exited with code 1");
  EXPECT_EQ(find_update_hold(world_.state(), {"shop", "web", 1}, row()),
            "waiting for shop.migrate.1 to complete");
  update("v2");
  EXPECT_EQ(row().seen.container, "v2");
  EXPECT_EQ(phase(), "completed");
}

TEST_F(DependentsTest, AChangedSecretWaitsForAFailedMigrationAndAppliesAfterARollback) {
  const FileKey key{true, "key"};
  const core::Index first{world_.apply(PutFile{.file = key, .text = "first"})};
  web().files = {{.source = "key", .target = "/key", .is_secret = true}};
  spec_.secrets["key"].external = "key";
  deploy();
  const std::uint64_t epoch = row().epoch;
  update("bad");
  world_.apply(PutFile{.file = key, .text = "second", .seen = first});
  pass(30);
  EXPECT_EQ(row().epoch, epoch);
  EXPECT_EQ(row().seen.container, "v1");
  migrate().image = web().image = "v1";
  deploy();
  EXPECT_GT(row().epoch, epoch);
  EXPECT_EQ(row().seen.container, "v1");
}

TEST_F(DependentsTest, EveryReplicaKeepsRunningEvenIfTheUpdateIsToContinue) {
  web().replicas = 2;
  web().update.on_failure = OnUpdateFailure::proceed;
  deploy();
  update("bad");
  EXPECT_EQ(row().seen.container, "v1");
  EXPECT_EQ(world_.row("shop.web.2").seen.container, "v1");
}

TEST_F(DependentsTest, ARollbackKeepsTheContainerAndItsSuccessorDoesNotWaitForTheFailedJob) {
  web().update.on_failure = OnUpdateFailure::roll_back;
  web().depends_on[0].restarts = true;
  deploy();
  const std::uint64_t epoch = row().epoch;
  update("bad");
  EXPECT_EQ(phase(), "rolled_back");
  EXPECT_EQ(row().epoch, epoch);
  EXPECT_FALSE(row().is_outdated);
  EXPECT_EQ(stack().spec.services.at("migrate").image, "bad") << "no migration is run backwards";
  world_.withdraw("shop.web.1");
  pass(2);
  EXPECT_EQ(row().seen.container, "v1");
}

TEST_F(DependentsTest, AFailureFromBeforeTheDeployDoesNotRollItBack) {
  web().update.on_failure = OnUpdateFailure::roll_back;
  deploy();
  update("bad");
  deploy();
  EXPECT_EQ(phase(), "updating");
  world_.withdraw("shop.migrate.1");  // The deploy's retry.
  pass(30);
  EXPECT_EQ(phase(), "rolled_back");
}

TEST_F(DependentsTest, AFailureReachesIndirectDependents) {
  ServiceSpec& proxy = spec_.services["proxy"] = tests::service("proxy");
  proxy.image = "v1";
  proxy.depends_on = {{.service = "web"}};
  deploy();
  proxy.image = "v2";
  update("bad");
  EXPECT_EQ(world_.row("shop.proxy.1").seen.container, "v1");
  EXPECT_EQ(stack().updates.at("proxy").phase, UpdatePhase::paused);
}

TEST_F(DependentsTest, AContainerThatSharesDataWithTheMigrationStopsFirstAndIsRolledBack) {
  migrate().mounts = web().mounts = {{MountKind::bind, "/srv/db", "", "/data", false, ""}};
  web().update.on_failure = OnUpdateFailure::roll_back;
  deploy();
  update("bad", 0);
  EXPECT_EQ(row().node, core::NodeId{});
  pass(30);
  EXPECT_EQ(row().seen.container, "v1");
  EXPECT_EQ(phase(), "rolled_back");
}

TEST_F(DependentsTest, AContainerWhosePortOrNameAnotherServiceTakesStopsFirst) {
  web().container_name = "front";
  web().ports = {{.host_ip = "", .host_port = 80, .container_port = 80}};
  const auto may_outlast = [this](const StackSpec& after) {
    return may_outlast_dependencies(world_.state(), "shop", spec_, after, "web");
  };
  EXPECT_TRUE(may_outlast(spec_));
  StackSpec after = spec_;
  std::swap(after.services.at("web").ports, after.services.at("migrate").ports);
  EXPECT_FALSE(may_outlast(after));
  after = spec_;
  after.services.at("web").container_name.swap(after.services.at("migrate").container_name);
  EXPECT_FALSE(may_outlast(after));
}

TEST_F(DependentsTest, BelowLevelTenADeployWithdrawsTheDependentAtOnce) {
  world_ = tests::ContainerWorld();
  world_.upgrade(feature::kComposeParity.level - 1);
  deploy();
  update("bad", 0);
  EXPECT_EQ(row().node, core::NodeId{});
}

TEST_F(DependentsTest, RestartReplacesTheDependentAfterItsDependencyAndSurvivesAScale) {
  web().depends_on[0].restarts = true;
  deploy();
  const std::uint64_t epoch = row().epoch;
  migrate().image = "v2";
  deploy(0);
  web().replicas = 2;
  deploy();
  EXPECT_GT(row().epoch, world_.row("shop.migrate.1").epoch);
  EXPECT_GT(row().epoch, epoch);
  EXPECT_EQ(phase(), "completed");
}

TEST_F(DependentsTest, AnEarlierStackHoldsItsContainerOnlyIfItRollsBack) {
  spec_.has_compose_defaults = false;
  deploy();
  update("v2", 0);
  EXPECT_EQ(row().node, core::NodeId{});
  web().update.on_failure = OnUpdateFailure::roll_back;
  deploy();
  web().image = migrate().image = "v3";
  deploy(0);
  EXPECT_EQ(row().seen.container, "v2");
}

TEST_F(DependentsTest, TheOldContainerOutlastsMoreFailedDeploysThanTheHistoryKeeps) {
  deploy();
  for (std::size_t i = 0; i < kKeptVersions + 2; ++i) {
    migrate().user = std::to_string(i);
    update("bad");
  }
  EXPECT_EQ(row().seen.container, "v1");
  EXPECT_EQ(stack().history.size(), kKeptVersions);
}

TEST_F(DependentsTest, WithoutRestartAnUnchangedDependentKeepsItsContainer) {
  deploy();
  const std::uint64_t epoch = row().epoch;
  migrate().image = "v2";
  deploy();
  EXPECT_EQ(row().epoch, epoch);
}

}  // namespace
}  // namespace container
