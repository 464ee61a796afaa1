#include "containers/model/schedule/updates.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>

#include "containers/model/schedule/drain.h"
#include "containers/model/schedule/schedule.h"
#include "containers/model/state/run_status.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using core::NodeId;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr core::Time kLater = std::chrono::seconds(60);
constexpr core::Time kSteady = std::chrono::seconds(5);

bool has_outdated(const State& state) {
  return std::ranges::any_of(state.instances,
                             [](const auto& entry) { return entry.second.is_outdated; });
}

StackSpec web(const std::string& image, std::uint32_t at_once = 1) {
  ServiceSpec api = tests::service("api");
  api.image = image;
  api.replicas = 3;
  api.updates_at_once = at_once;
  return tests::stack({api});
}

class UpdatesTest : public testing::Test {
 protected:
  /// Places the instance and has its node say that it runs since `at_ms`.
  void run(const std::string& id, std::uint32_t node, core::WallMs at_ms = 0) {
    world_.place(id, node);
    report(id, RunState::running, at_ms);
  }
  void report(const std::string& id, RunState state, core::WallMs at_ms = 0,
              const std::string& why = {}) {
    Seen seen;
    seen.why = why;
    seen.state = state;
    seen.at_ms = at_ms;
    const auto node = static_cast<std::uint32_t>(core::raw(world_.row(id).node));
    world_.apply(
        ReportInstances{.life = world_.life(node), .reports = {{world_.run_of(id), seen}}});
  }
  void run_all(const StackSpec& spec) {
    world_.deploy("web", spec);
    for (const std::uint32_t slot : {1u, 2u, 3u}) run("web.api." + std::to_string(slot), slot);
  }
  /// Those that are taken away, which is done.
  std::vector<std::string> next(core::Time now = kLater) {
    std::vector<std::string> ids;
    for (const Command& command : updates_.plan(world_.state(), now, 0)) {
      ids.push_back(text_of(std::get<WithdrawInstance>(command).instance));
      world_.apply(command);
    }
    return ids;
  }

  void schedule() {
    for (const Command& command : plan_schedule(world_.state(), 0)) world_.apply(command);
  }
  /// Runs all instances on the second node, and drains it.
  void drain_with(const StackSpec& spec) {
    world_.deploy("web", spec);
    const auto instances = world_.state().instances;
    for (const auto& [key, row] : instances) run(text_of(key), 2);
    world_.apply(SetAvailability{.node = NodeId{2}, .availability = Availability::drained});
    schedule();
  }

  tests::ContainerWorld world_;
  Updates updates_;
};

TEST_F(UpdatesTest, OneAfterAnotherIsReplacedAndTheOthersGoOn) {
  run_all(web("busybox:1"));
  world_.deploy("web", web("busybox:2"));
  EXPECT_TRUE(world_.state().leaving.empty());
  EXPECT_TRUE(has_outdated(world_.state()));

  EXPECT_THAT(next(), ElementsAre("web.api.1"));
  EXPECT_THAT(next(), IsEmpty());
  run("web.api.1", 1);
  EXPECT_THAT(next(), IsEmpty());
  EXPECT_THAT(next(kLater + kSteady - core::Time(1)), IsEmpty()) << "it may end at once";
  EXPECT_THAT(next(kLater + kSteady), ElementsAre("web.api.2"));
  run("web.api.2", 2);
  EXPECT_THAT(next(2 * kLater), IsEmpty());
  EXPECT_THAT(next(2 * kLater + kSteady), ElementsAre("web.api.3"));
  run("web.api.3", 3);
  EXPECT_FALSE(has_outdated(world_.state()));
}

TEST_F(UpdatesTest, AnUpdateWhoseFirstInstanceDoesNotComeUpEndsThere) {
  run_all(web("busybox:1"));
  world_.deploy("web", web("broken"));
  EXPECT_THAT(next(), ElementsAre("web.api.1"));
  world_.place("web.api.1", 1);
  for (const RunState state : {RunState::waiting, RunState::unhealthy, RunState::failed}) {
    report("web.api.1", state);
    EXPECT_THAT(next(), IsEmpty()) << name_of(state);
  }
  world_.deploy("web", web("busybox:1"));
  EXPECT_EQ(world_.row("web.api.1").node, NodeId{}) << "it ran nothing that could go on";
  run("web.api.1", 1);
  EXPECT_THAT(next(), IsEmpty());
  EXPECT_THAT(next(kLater + kSteady), ElementsAre("web.api.2"));
}

// By the leader's clock alone: one node lives in the past, another one in the future.
TEST_F(UpdatesTest, WhatNodesCallNowNeitherHoldsUpAnUpdateNorHurriesIt) {
  for (const core::WallMs node_time : {core::WallMs{1}, core::WallMs{4'000'000'000'000}}) {
    run_all(web("busybox:1"));
    world_.deploy("web", web("busybox:2"));
    EXPECT_THAT(next(), ElementsAre("web.api.1"));
    run("web.api.1", 1, node_time);
    EXPECT_THAT(next(), IsEmpty()) << node_time;
    EXPECT_THAT(next(kLater + kSteady), ElementsAre("web.api.2")) << node_time;
    world_.apply(RemoveStack{.name = "web"});
  }
}

TEST_F(UpdatesTest, AContainerThatKeepsEndingIsNeverSteady) {
  run_all(web("busybox:1"));
  world_.deploy("web", web("ends"));
  EXPECT_THAT(next(), ElementsAre("web.api.1"));
  run("web.api.1", 1);
  for (int secs = 0; secs < 60; secs += 3) {
    report("web.api.1", RunState::running, 1'000 * (secs + 1));
    EXPECT_THAT(next(kLater + std::chrono::seconds(secs)), IsEmpty());
  }
}

TEST_F(UpdatesTest, AnUpdateWaitsUntilTheNodeConfirmsThatTheContainerIsStable) {
  run_all(web("busybox:1"));
  world_.deploy("web", web("busybox:2"));
  EXPECT_THAT(next(), ElementsAre("web.api.1"));
  world_.place("web.api.1", 1);
  report("web.api.1", RunState::running, 1, kNotStableYet);
  EXPECT_THAT(next(), IsEmpty());
  EXPECT_THAT(next(2 * kLater), IsEmpty()) << "a silent node is no evidence";
  report("web.api.1", RunState::running, 2);
  EXPECT_THAT(next(2 * kLater), ElementsAre("web.api.2"));
}

TEST_F(UpdatesTest, ADrainMovesOneReplicaAtATime) {
  drain_with(web("busybox:1", 0));
  EXPECT_TRUE(world_.state().leaving.empty());
  core::Time now = kLater;
  for (const std::string id : {"web.api.1", "web.api.2", "web.api.3"}) {
    EXPECT_TRUE(needs_updates(world_.state()));
    EXPECT_THAT(next(now), ElementsAre(id));
    schedule();
    EXPECT_THAT(next(now += kLater), IsEmpty());
    report(id, RunState::running);
    EXPECT_THAT(next(now), IsEmpty());
    now += kSteady;
  }
  EXPECT_FALSE(needs_updates(world_.state()));
}

TEST_F(UpdatesTest, ReplicasWithNowhereToGoAreNamedAndDoNotHoldUpADrain) {
  StackSpec spec = web("busybox:1");
  spec.services.at("api").most_per_node = 1;
  drain_with(spec);
  const DrainForecast forecast = forecast_drain(world_.state(), NodeId{2});
  EXPECT_EQ(forecast.moving.size(), 2u);
  ASSERT_EQ(forecast.stranded.size(), 1u);
  EXPECT_THAT(forecast.stranded[0].why, testing::HasSubstr("max_replicas_per_node is reached"));
  for (const std::uint32_t node : {1u, 3u}) {
    world_.apply(SetAvailability{.node = NodeId{node}, .availability = Availability::paused});
  }
  for (const std::string id : {"web.api.1", "web.api.2", "web.api.3"}) {
    EXPECT_THAT(next(), ElementsAre(id));
    schedule();
  }
}

TEST_F(UpdatesTest, ADrainMovesAFirstReplicaTogetherWithItsGroup) {
  StackSpec spec = web("busybox:1");
  spec.services["db"] = tests::service("db");
  spec.networks["default"] = {};
  for (auto& [name, service] : spec.services) {
    service.networks = {{.network = "default", .aliases = {}}};
  }
  drain_with(spec);
  EXPECT_THAT(world_.row("web.db.1").node, testing::AnyOf(NodeId{1}, NodeId{3}));
  EXPECT_EQ(world_.row("web.api.1").node, world_.row("web.db.1").node);
  EXPECT_THAT(next(), IsEmpty());
}

TEST_F(UpdatesTest, ANodeThatFailsDuringADrainLosesAllReplicasAtOnce) {
  drain_with(web("busybox:1"));
  world_.set_reachable(2, false);
  schedule();
  EXPECT_EQ(world_.state().leaving.size(), 3u);
}

// Its end may be told just when the next version comes.
TEST_F(UpdatesTest, AJobThatEndsAsItWasBeforeIsRunOnceAsItIsNow) {
  if (world_.state().cluster.format_level < 3) {
    for (std::uint32_t node : {1u, 2u, 3u}) {
      NodeFacts facts = tests::ContainerWorld::facts(node);
      facts.newest_format = 3;
      world_.apply(DescribeNode{.life = world_.life(node), .facts = facts});
    }
    world_.apply(SetFormatLevel{.level = 3});
  }
  run_all(web("busybox:1"));
  world_.deploy("web", web("busybox:2"));
  report("web.api.1", RunState::completed);
  EXPECT_THAT(next(), ElementsAre("web.api.1"));
  EXPECT_FALSE(is_completed(world_.row("web.api.1")));
  world_.place("web.api.1", 1);
  report("web.api.1", RunState::completed);
  EXPECT_TRUE(is_completed(world_.row("web.api.1")));
}

TEST_F(UpdatesTest, AsManyAtOnceAsTheServiceSays) {
  run_all(web("busybox:1", 2));
  world_.deploy("web", web("busybox:2", 2));
  EXPECT_THAT(next(), ElementsAre("web.api.1", "web.api.2"));
  world_.deploy("web", web("busybox:3", 0));
  EXPECT_EQ(world_.row("web.api.3").node, NodeId{});
}

TEST_F(UpdatesTest, AConstraintThatNoNodeFulfilsTakesOneInstanceAndNotAll) {
  world_.upgrade();
  run_all(web("busybox:1"));
  StackSpec nowhere = web("busybox:1");
  nowhere.services.at("api").constraints = {{.key = "node.name", .value = "x"}};
  world_.deploy("web", nowhere);
  EXPECT_TRUE(world_.state().leaving.empty());
  EXPECT_THAT(next(), ElementsAre("web.api.1"));
  EXPECT_THAT(next(2 * kLater), IsEmpty());
}

TEST_F(UpdatesTest, WhatServesNobodyIsReplacedWhateverTheOthersDo) {
  run_all(web("busybox:1"));
  world_.deploy("web", web("busybox:2"));
  report("web.api.2", RunState::waiting);
  report("web.api.3", RunState::unhealthy);
  EXPECT_THAT(next(), ElementsAre("web.api.2", "web.api.3"));
}

// How long a writer may take to stop follows from the spec that it was placed with.
TEST_F(UpdatesTest, WhatWritesToAReplicatedDriveIsTakenAwayAtOnce) {
  ServiceSpec writer = tests::writer("log", "a");
  writer.replicas = 2;
  writer.may_share_writers = true;
  world_.deploy("web", tests::stack({writer}));
  run("web.log.1", 1);
  run("web.log.2", 2);
  writer.image = "busybox:2";
  world_.deploy("web", tests::stack({writer}));
  EXPECT_FALSE(has_outdated(world_.state()));
  EXPECT_EQ(world_.state().leaving.size(), 2u);
}

}  // namespace
}  // namespace container
