#include "containers/model/rollout/rollout.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "containers/model/schedule/schedule.h"
#include "containers/model/schedule/updates.h"
#include "containers/model/spec/placeholders.h"
#include "containers/model/state/run_status.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

/// Plays the leader and the nodes second by second. A container of the image "bad" exits at once.
class RolloutTest : public testing::Test {
 protected:
  RolloutTest() { world_.upgrade(); }

  static ServiceSpec api(const std::string& image, std::uint32_t replicas, UpdatePolicy policy) {
    ServiceSpec spec = tests::service("api");
    spec.image = image;
    spec.replicas = replicas;
    spec.update = policy;
    return spec;
  }

  void deploy(const ServiceSpec& spec) { world_.deploy("web", tests::stack({spec})); }

  /// Deploys "v1" until it is up, and then `image`.
  void update(const std::string& image, std::uint32_t replicas, UpdatePolicy policy) {
    deploy(api("v1", replicas, policy));
    pass(1);
    deploy(api(image, replicas, policy));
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
    for (const auto& [run, row] : state.leaving) {
      if (!row.is_serving) world_.apply(ConfirmStopped{life_of(row.node), run, row.withdrawn});
    }
    for (const auto& [key, row] : state.instances) {
      if (row.node == core::NodeId{} || row.seen.state != RunState::pending) continue;
      const std::string& image = find_spec(state, key)->image;
      Seen seen;
      seen.state = image == "bad" ? RunState::waiting : RunState::running;
      seen.container = image;
      seen.exit_code = image == "bad" ? 3 : 0;
      world_.apply(ReportInstances{life_of(row.node), {{{key, row.epoch}, seen}}});
    }
  }

  core::Life life_of(core::NodeId node) const {
    return world_.life(static_cast<std::uint32_t>(core::raw(node)));
  }

  /// The image of each instance's container.
  Words images() const {
    Words all;
    for (const auto& [key, row] : world_.state().instances) all.push_back(row.seen.container);
    return all;
  }

  auto serving() const {
    return std::ranges::count_if(world_.state().leaving,
                                 [](const auto& one) { return one.second.is_serving; });
  }

  const StackRow& stack() const { return world_.state().stacks.at("web"); }
  std::string phase() const { return name_of(stack().updates.at("api").phase); }

  tests::ContainerWorld world_;
  Updates updates_;
  core::Time now_{};
};

TEST_F(RolloutTest, TheNextInstanceWaitsForTheMonitorPeriodAndTheDelay) {
  update("v2", 2, {.delay_ms = 10'000, .monitor_ms = 20'000});
  pass(31);
  EXPECT_THAT(images(), ElementsAre("v2", "v1"));
  pass(1);
  EXPECT_THAT(images(), ElementsAre("v2", "v2"));
  pass(20);
  EXPECT_EQ(phase(), "updating");
  pass(1);
  EXPECT_EQ(phase(), "completed");
  EXPECT_FALSE(needs_updates(world_.state()));
}

TEST_F(RolloutTest, StartFirstKeepsTheOldRunUntilTheNewOneIsUp) {
  update("v2", 1, {.is_start_first = true});
  pass(6);
  EXPECT_THAT(images(), ElementsAre("v2"));
  EXPECT_EQ(serving(), 1);
  pass(1);
  EXPECT_TRUE(world_.state().leaving.empty());
}

TEST_F(RolloutTest, WritableStorageOverrulesStartFirst) {  // Q61
  for (const MountKind kind : {MountKind::volume, MountKind::bind}) {
    ServiceSpec spec = api("v1", 1, {.is_start_first = true});
    Mount& mount = spec.mounts.emplace_back();
    mount.kind = kind;
    mount.source = kind == MountKind::bind ? "/srv" : "";
    mount.target = "/data";
    EXPECT_EQ(stop_first_reason(spec), "it writes to /data");
    deploy(spec);
    pass(1);
    spec.image = "v2";
    deploy(spec);
    EXPECT_EQ(world_.row("web.api.1").node, core::NodeId{});
    EXPECT_EQ(serving(), 0);
  }
}

TEST_F(RolloutTest, AFailurePausesTheUpdateByDefault) {
  update("bad", 3, {});
  pass(30);
  EXPECT_THAT(images(), ElementsAre("bad", "v1", "v1"));
  EXPECT_EQ(phase(), "paused");
  EXPECT_EQ(stack().updates.at("api").why, "web.api.1 exited with code 3");
}

TEST_F(RolloutTest, ContinueReplacesAllInstances) {
  update("bad", 3, {.on_failure = OnUpdateFailure::proceed});
  pass(30);
  EXPECT_THAT(images(), ElementsAre("bad", "bad", "bad"));
  EXPECT_EQ(phase(), "completed");
}

TEST_F(RolloutTest, FailuresUpToTheRatioAreTolerated) {
  update("bad", 4, {.max_failure_ratio = kWholeRatio / 4});
  pass(30);
  EXPECT_THAT(images(), ElementsAre("bad", "bad", "v1", "v1"));
  EXPECT_EQ(phase(), "paused");
}

TEST_F(RolloutTest, ARollbackReplacesOnlyWhatTheUpdateReached) {
  update("bad", 3, {.on_failure = OnUpdateFailure::roll_back});
  const std::uint64_t untouched = world_.row("web.api.2").epoch;
  pass(30);
  EXPECT_THAT(images(), ElementsAre("v1", "v1", "v1"));
  EXPECT_EQ(world_.row("web.api.2").epoch, untouched);
  EXPECT_EQ(phase(), "rolled_back");
  EXPECT_THAT(stack().updates.at("api").why, HasSubstr("exited with code 3"));
  EXPECT_EQ(stack().cause.kind, DeployCause::Kind::automatic_rollback);
}

TEST_F(RolloutTest, TheOldRunOfAStartFirstUpdateServesThroughItsRollback) {
  update("bad", 1, {.is_start_first = true, .on_failure = OnUpdateFailure::roll_back});
  pass(4);
  EXPECT_EQ(phase(), "rolling_back");
  EXPECT_EQ(serving(), 1);
  pass(10);
  EXPECT_THAT(images(), ElementsAre("v1"));
  EXPECT_EQ(serving(), 0);
}

TEST_F(RolloutTest, AnAutomaticRollbackDowngradesNoOtherService) {
  const UpdatePolicy policy{.on_failure = OnUpdateFailure::roll_back};
  ServiceSpec db = tests::service("db");
  db.image = "db1";
  world_.deploy("web", tests::stack({api("v1", 1, policy), db}));
  pass(1);
  db.image = "db2";
  world_.deploy("web", tests::stack({api("bad", 1, policy), db}));
  pass(30);
  EXPECT_THAT(images(), ElementsAre("v1", "db2"));
}

TEST_F(RolloutTest, ARollbackSkipsAVersionWhoseUpdateNeverCompleted) {
  update("v2", 3, {});
  pass(1);
  deploy(api("bad", 3, {.on_failure = OnUpdateFailure::roll_back}));
  pass(40);
  EXPECT_THAT(images(), ElementsAre("v1", "v1", "v1"));
}

TEST_F(RolloutTest, ANewLeaderContinuesAndMonitorsAgain) {
  update("v2", 2, {.is_start_first = true});
  pass(4);
  updates_ = Updates();
  pass(5);
  EXPECT_THAT(images(), ElementsAre("v2", "v1"));
  pass(10);
  EXPECT_THAT(images(), ElementsAre("v2", "v2"));
  EXPECT_EQ(phase(), "completed");
}

TEST_F(RolloutTest, ARestartReplacesOneInstanceAtATime) {
  deploy(api("v1", 2, {}));
  pass(1);
  const std::uint64_t since = world_.apply(RestartService{"web", "api", 7});
  pass(2);
  EXPECT_GT(world_.row("web.api.1").epoch, since);
  EXPECT_LT(world_.row("web.api.2").epoch, since);
  pass(20);
  EXPECT_GT(world_.row("web.api.2").epoch, since);
  EXPECT_EQ(phase(), "completed");
}

TEST_F(RolloutTest, TheHistoryIsBounded) {
  for (int version = 0; version < 15; ++version) deploy(api(std::to_string(version), 1, {}));
  ASSERT_EQ(stack().history.size(), kKeptVersions);
  EXPECT_EQ(stack().history.front()->spec.services.at("api").image, "4");
  EXPECT_EQ(stack().history.back()->spec.services.at("api").image, "13");
}

TEST(PlaceholdersTest, OnlySwarmsPlaceholdersAreExpanded) {
  ServiceSpec service;
  service.service_labels["tier"] = "{{.Task.Slot}}";
  const PlaceholderValues values{{{"shop", "web", 2}, 40}, 3, "host-c"};
  EXPECT_EQ(
      expand_placeholders("{{.Service.Name}}-{{ .Task.Slot }}@{{.Node.Hostname}} {{.Name}} }}{{",
                          service, values),
      "shop_web-2@host-c {{.Name}} }}{{");
  EXPECT_EQ(expand_placeholders(R"({{index .Service.Labels "tier"}})", service, values),
            "{{.Task.Slot}}");
  EXPECT_TRUE(has_placeholder("a{{.Task.ID}}"));
  EXPECT_FALSE(has_placeholder("{{ normalize .Name }}"));
}

}  // namespace
}  // namespace container
