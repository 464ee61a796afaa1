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

TEST(DeployProgressTest, ACrashLoopFailsAtAnExitAndNotWhileARestartMayBeRunning) {
  DeployProgress progress;
  for (int exits = 1; exits <= 3; ++exits) {
    EXPECT_EQ(end_after(progress, stack({exited(exits)}), exits), End::open);
  }
  EXPECT_EQ(end_after(progress, stack({exited(3)}), 12), End::open);
  ASSERT_EQ(end_after(progress, stack({exited(4)}), 13), End::failed);
  EXPECT_EQ(progress.failures().at(0).reason, "keeps restarting; it last exited with code 3");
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
