#include "containers/model/volumes/binds/bind_seeds.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/compose/project/project_paths.h"
#include "containers/model/state/format.h"
#include "containers/model/volumes/binds/follow_source.h"
#include "containers/model/volumes/node_volumes.h"
#include "containers/model/volumes/volume_placement.h"
#include "tests/containers/support/container_world.h"

namespace container::bind_seeds_test {
namespace {

using cmdlog::Verdict;
using testing::HasSubstr;

class BindSeedTest : public testing::Test {
 protected:
  BindSeedTest() { world.upgrade(); }

  const State& state() const { return world.state(); }
  const VolumeRow& row() const { return state().volumes.rows.at(key); }

  DeployStack deploying(const std::string& content, bool follows = true) const {
    StackSpec spec = tests::stack({tests::service("app")});
    Mount& mount = spec.services.at("app").mounts.emplace_back();
    mount.target = "/data";
    point_mount_at({"", key.name}, "shop", spec, mount);
    mount.upload = Upload{{{"", {.content = content}}}};
    DeployStack command{.name = "shop", .spec = std::move(spec), .source = "", .variables = {}};
    if (follows) command.followed = {key.name};
    return command;
  }

  Verdict confirm(const container::Run& run) {
    const VolumeRows found = volumes_to_confirm(state(), run, {});
    return world.run(ReportVolumes{world.life(1), state().applied, found, run}).verdict;
  }

  container::Run start() {
    world.apply(deploying("one"));
    const container::Run run = world.place("shop.app.1", 1);
    EXPECT_EQ(confirm(run), Verdict::applied);
    return run;
  }

  core::Index begin_job() {
    VolumeJob job = plan_follow_jobs(state(), "a").at(0);
    job.token = "token";
    return core::Index{world.apply(BeginVolumeJob{job, state().applied})};
  }

  void confirm_stop() {
    const auto [run, leaving] = *state().leaving.begin();
    world.apply(ConfirmStopped{world.life(1), run, leaving.withdrawn});
  }

  tests::ContainerWorld world;
  const VolumeKey key{"shop_" + compose::bind_volume_key("data"), "a"};
};

TEST_F(BindSeedTest, OnlyAPathNamesABind) {
  EXPECT_TRUE(is_bind_source("./data", key.name));
  EXPECT_TRUE(is_bind_source("./other/../data/", key.name));
  for (const char* word : {"data", "./dat", "../data", ""}) {
    EXPECT_FALSE(is_bind_source(word, key.name)) << word;
  }
}

TEST_F(BindSeedTest, TheDataIsReplacedOnlyAfterItsWriterHasStopped) {
  const container::Run run = start();
  world.apply(deploying("two"));
  EXPECT_THAT(find_volume_obstacle(state(), run), HasSubstr("waiting for the update"));
  EXPECT_TRUE(plan_follow_jobs(state(), "b").empty());
  const EndVolumeJob end{.job = begin_job(), .switches = true};
  EXPECT_EQ(world.run(end).verdict, Verdict::changed_since);
  confirm_stop();
  world.apply(end);
  EXPECT_EQ(row().phase, VolumePhase::expected);
  EXPECT_EQ(row().seed.digest, deployed_seed(state(), "shop", key.name));
  EXPECT_TRUE(is_being_retired(state().volumes, key, row().storage));
  EXPECT_FALSE(awaits_follow(state(), key));
}

TEST_F(BindSeedTest, ARollbackDuringTheComparisonCancelsTheUpdate) {
  start();
  world.apply(deploying("two"));
  const core::Index job = begin_job();
  confirm_stop();
  world.apply(deploying("one", false));
  world.apply(EndVolumeJob{.job = job, .switches = true});
  EXPECT_EQ(state().volumes.rows.size(), 1U);
  EXPECT_EQ(row().phase, VolumePhase::present);
  EXPECT_FALSE(row().seed.is_modified);
}

TEST_F(BindSeedTest, RepeatingTheDeployRetriesAFailedUpdate) {
  start();
  world.apply(deploying("two"));
  world.apply(EndVolumeJob{.job = begin_job(), .why = "cancelled"});
  EXPECT_FALSE(awaits_follow(state(), key));
  EXPECT_EQ(world.run(deploying("two")).verdict, Verdict::applied);
  EXPECT_TRUE(awaits_follow(state(), key));
  EXPECT_EQ(world.run(deploying("two")).verdict, Verdict::redundant);
}

TEST_F(BindSeedTest, ANodeCannotConfirmACopyThatAwaitsItsStream) {
  DeployStack command = deploying("", false);
  Mount& mount = command.spec.services.at("app").mounts.at(0);
  mount.upload = {};
  mount.streamed = "1f";
  EXPECT_EQ(format_of(command), feature::kVolumeRows.level);
  world.apply(command);
  const container::Run run = world.place("shop.app.1", 1);
  EXPECT_EQ(confirm(run), Verdict::redundant);
  // The row keeps waiting although a later version has no source.
  mount.streamed.clear();
  world.apply(command);
  EXPECT_THAT(find_volume_obstacle(state(), run), HasSubstr("clouduler stack deploy shop"));
}

}  // namespace
}  // namespace container::bind_seeds_test
