#include "containers/cli/deploy_progress.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace app {
namespace {

ApiJson instance(const char* id, const char* state, ApiJson node, ApiJson why) {
  return {{"id", id}, {"state", state}, {"node", std::move(node)}, {"why", std::move(why)}};
}

ApiJson stack(std::vector<ApiJson> instances) {
  return {{"name", "shop"}, {"instances", std::move(instances)}};
}

using End = DeployProgress::End;

TEST(DeployProgressTest, EachChangeIsToldOnce) {
  DeployProgress progress;
  const ApiJson waiting = stack({instance("shop.db.1", "pending", nullptr, "no node has 'fast'"),
                                 instance("shop.web.1", "starting", "a", nullptr)});
  EXPECT_EQ(progress.look(waiting),
            "shop.db.1: pending: no node has 'fast'\nshop.web.1: starting on a\n");
  EXPECT_EQ(progress.look(waiting), "");
  EXPECT_EQ(progress.end(), End::open);
  EXPECT_EQ(
      progress.missing(),
      "0 of 2 instances are up; shop.db.1: pending: no node has 'fast'; shop.web.1: starting on a");
  EXPECT_EQ(progress.look(stack({instance("shop.db.1", "completed", "a", nullptr),
                                 instance("shop.web.1", "running", "a", nullptr)})),
            "shop.db.1: completed on a\nshop.web.1: running on a\n");
  EXPECT_EQ(progress.end(), End::up);
}

TEST(DeployProgressTest, WhatEndedForGoodIsNotAwaited) {
  DeployProgress progress;
  progress.look(stack({instance("shop.db.1", "failed", "a", "the container exited with code 3"),
                       instance("shop.web.1", "running", "a", nullptr)}));
  EXPECT_EQ(progress.end(), End::failed);
  EXPECT_EQ(progress.missing(),
            "1 of 2 instances are up; shop.db.1: failed on a: the container exited with code 3");
}

ApiJson web(const char* state, const ApiJson& more) {
  ApiJson one = instance("shop.web.1", state, "a", nullptr);
  one.update(more);
  return one;
}

ApiJson exited(int restarts) {
  return web(
      "waiting",
      {{"container", "c" + std::to_string(restarts)}, {"exit_code", 3}, {"restarts", restarts}});
}

End end_after(DeployProgress& progress, const ApiJson& response, int seconds) {
  progress.look(response, std::chrono::seconds(seconds));
  return progress.end();
}

TEST(DeployProgressTest, ARunningContainerIsUpOnlyWhenItsNodeReportsItStable) {
  DeployProgress progress;
  EXPECT_EQ(end_after(progress, stack({web("running", {{"stable", false}})}), 0), End::open);
  EXPECT_EQ(end_after(progress, stack({web("running", {{"stable", false}})}), 60), End::open);
  EXPECT_EQ(end_after(progress, stack({web("running", {{"stable", true}})}), 61), End::up);
}

TEST(DeployProgressTest, AnExitedServerFailsOnlyADeploy) {
  const ApiJson response = stack({web("completed", {{"exited_server", true}})});
  DeployProgress drain;
  EXPECT_EQ(end_after(drain, response, 0), End::up);
  DeployProgress deploy(7, true);
  EXPECT_EQ(end_after(deploy, response, 0), End::failed);
  EXPECT_TRUE(deploy.missing().starts_with("0 of 1 instances are up"));
}

TEST(DeployProgressTest, ADeployThatAnotherHasReplacedIsNotUp) {
  ApiJson response = stack({web("running", ApiJson::object())});
  response.update({{"version", 9}, {"requested_version", 7}});
  DeployProgress progress(7, true);
  EXPECT_EQ(end_after(progress, response, 0), End::up) << "version 9 only scaled a service";
  response["requested_version"] = 9;
  EXPECT_EQ(end_after(progress, response, 0), End::failed);
  EXPECT_TRUE(
      progress.missing().starts_with("another deploy or rollback has meanwhile created version 9"));
}

TEST(DeployProgressTest, ADeployIsNotUpWhileAnOldContainerServesOrADriveIsLost) {
  DeployProgress progress(7, true);
  ApiJson response = stack({web("running", ApiJson::object())});
  response["leaving"] = ApiJson::array({{{"id", "shop.web.1"}, {"serving", true}}});
  EXPECT_EQ(end_after(progress, response, 0), End::open);
  response["leaving"][0]["serving"] = false;
  EXPECT_EQ(end_after(progress, response, 0), End::up);
  response["instances"][0]["why"] = "the node has lost drive shared";
  EXPECT_EQ(end_after(progress, response, 0), End::open);
}

TEST(DeployProgressTest, AJobThatCompletedBeforeItsStackWasStoppedIsNotAwaited) {
  DeployProgress progress;
  EXPECT_EQ(end_after(progress, stack({web("pending", {{"desired", "completed"}})}), 0), End::up);
}

TEST(DeployProgressTest, TheSummaryNamesWhatDoesNotRun) {
  ApiJson response = ApiJson::parse(R"({"name": "shop",
    "services": [{"name": "agent", "replicas": "global"}, {"name": "db", "replicas": 1},
                 {"name": "idle", "replicas": 0}, {"name": "job", "replicas": 1},
                 {"name": "web", "replicas": 1}],
    "instances": [{"service": "job", "desired": "completed"}, {"service": "db", "desired": "stopped"},
                  {"service": "web", "desired": "running"}]})");
  EXPECT_EQ(summarize_deploy(response).notes,
            "warning: shop.agent does not run: no node meets its constraints\n"
            "note: shop.db stays stopped; run `clouduler service start shop.db` to start it\n"
            "note: shop.idle has 0 replicas\n"
            "note: shop.job has completed\n");
  EXPECT_EQ(summarize_deploy(response).verdict, "shop is up\n");
  response["instances"].erase(2);
  EXPECT_EQ(summarize_deploy(response).verdict, "shop is deployed, and no container runs\n");
  response["instances"].erase(1);
  EXPECT_EQ(summarize_deploy(response).verdict, "shop has completed\n");
}

TEST(DeployProgressTest, ACrashLoopFailsAtAnExitAndNotWhileARestartMayBeRunning) {
  DeployProgress progress;
  for (int exits = 1; exits <= 3; ++exits) {
    EXPECT_EQ(end_after(progress, stack({exited(exits)}), exits), End::open);
  }
  EXPECT_EQ(end_after(progress, stack({exited(3)}), 12), End::open);
  ASSERT_EQ(end_after(progress, stack({exited(4)}), 13), End::failed);
  EXPECT_EQ(progress.failures().at(0).reason, "keeps restarting; it last exited with code 3");
}

TEST(DeployProgressTest, TheExitsOfOneContainerAreACrashLoopToo) {
  DeployProgress progress;
  const auto exited_at = [](int second) {
    ApiJson row = exited(1);
    row["seen_at"] = std::to_string(second);
    return stack({row});
  };
  EXPECT_EQ(end_after(progress, exited_at(1), 1), End::open);
  EXPECT_EQ(end_after(progress, exited_at(2), 2), End::open);
  EXPECT_EQ(end_after(progress, exited_at(2), 12), End::open);
  EXPECT_EQ(end_after(progress, exited_at(13), 13), End::failed);
}

TEST(DeployProgressTest, AContainerMayKeepExitingWhileAnotherOneStarts) {
  DeployProgress progress;
  const ApiJson db = instance("shop.db.1", "starting", "a", nullptr);
  for (int exits = 1; exits <= 8; ++exits) {
    EXPECT_EQ(end_after(progress, stack({db, exited(exits)}), 10 * exits), End::open);
  }
}

TEST(DeployProgressTest, FailedStartsDoNotCountWhileAnOldContainerIsStopping) {
  DeployProgress progress;
  ApiJson response = stack({web("waiting", {{"start_failures", 6}, {"why", "port is taken"}})});
  response["leaving"].push_back({{"id", "shop.old.1"}});
  EXPECT_EQ(end_after(progress, response, 0), End::open);
  response["leaving"].clear();
  EXPECT_EQ(end_after(progress, response, 1), End::open);
  response["instances"][0]["start_failures"] = 7;
  ASSERT_EQ(end_after(progress, response, 2), End::failed);
  EXPECT_EQ(progress.failures().at(0).reason, "cannot be started: port is taken");
}

TEST(DeployProgressTest, AnInstanceThatFitsOnNoNodeFailsAfterFifteenSeconds) {
  DeployProgress progress;
  const ApiJson response = stack({web("pending", {{"unschedulable", true}})});
  EXPECT_EQ(end_after(progress, response, 100), End::open);
  EXPECT_EQ(end_after(progress, response, 114), End::open);
  EXPECT_EQ(end_after(progress, response, 115), End::failed);
}

}  // namespace
}  // namespace app
