#include "containers/cli/deploy_progress.h"

#include <gtest/gtest.h>

#include "containers/model/health/instance_judge.h"
#include "tests/containers/model/health/instances.h"

namespace app {
namespace {

using End = DeployProgress::End;
using tests::instance_in;

api::StackDetails judged(std::vector<api::Instance> instances) {
  api::StackDetails details = tests::stack_with(std::move(instances)).details;
  container::InstanceJudge().judge(details.runs, {}, 1, {});
  return details;
}

End end_after(DeployProgress& progress, const api::StackDetails& stack) {
  progress.look(stack);
  return progress.end();
}

TEST(DeployProgressTest, EachChangeIsToldOnce) {
  DeployProgress progress;
  const auto waiting =
      judged({instance_in("shop.db.1", "pending", R"({"node":null,"why":"no node has 'fast'"})"),
              instance_in("shop.web.1", "starting")});
  EXPECT_EQ(progress.look(waiting),
            "shop.db.1: pending: no node has 'fast'\nshop.web.1: starting on a\n");
  EXPECT_EQ(progress.look(waiting), "");
  EXPECT_EQ(progress.end(), End::open);
  EXPECT_EQ(
      progress.missing(),
      "0 of 2 instances are up; shop.db.1: pending: no node has 'fast'; shop.web.1: starting on a");
  EXPECT_EQ(progress.look(judged(
                {instance_in("shop.db.1", "completed"), instance_in("shop.web.1", "running")})),
            "shop.db.1: completed on a\nshop.web.1: running on a\n");
  EXPECT_EQ(progress.end(), End::up);
}

TEST(DeployProgressTest, WhatEndedForGoodIsNotAwaited) {
  DeployProgress progress;
  progress.look(
      judged({instance_in("shop.db.1", "failed", R"({"why":"the container exited with code 3"})"),
              instance_in("shop.web.1", "running")}));
  EXPECT_EQ(progress.end(), End::failed);
  EXPECT_EQ(progress.missing(),
            "1 of 2 instances are up; shop.db.1: failed on a: the container exited with code 3");
}

TEST(DeployProgressTest, TheVerdictOfTheNodeDecidesEvenIfItIsOfANewKind) {
  DeployProgress progress;
  auto stack = judged({instance_in("shop.web.1", "running")});
  stack.runs.instances[0].verdict = api::Verdict{"warming"};
  EXPECT_EQ(end_after(progress, stack), End::open);
}

TEST(DeployProgressTest, ADeployThatAnotherHasReplacedIsNotUp) {
  auto stack = judged({instance_in("shop.web.1", "running")});
  stack.requested_version = 7;
  DeployProgress progress(7, 7);
  EXPECT_EQ(end_after(progress, stack), End::up);
  stack.requested_version = 9;
  EXPECT_EQ(end_after(progress, stack), End::failed);
  EXPECT_TRUE(
      progress.missing().starts_with("another deploy or rollback has meanwhile created version 9"));
}

TEST(DeployProgressTest, OnlyALaterRollbackOfAnAwaitedServiceFailsTheWait) {
  auto stack = judged({instance_in("shop.web.1", "running")});
  stack.updates = {tests::update_of_web("rolled_back")};
  const std::uint64_t since = stack.updates[0].since;
  DeployProgress before(since - 1);
  DeployProgress after(since);
  EXPECT_EQ(end_after(before, stack), End::failed);
  EXPECT_EQ(end_after(after, stack), End::up);
  stack.updates[0].service = "db";
  DeployProgress whole_stack(since - 1);  // The rollback has left `db` without instances.
  EXPECT_EQ(end_after(whole_stack, stack), End::failed);
  select_instances(stack, [](const std::string& id) { return id == "shop.web.1"; });
  DeployProgress other(since - 1);
  EXPECT_EQ(end_after(other, stack), End::up);
}

TEST(DeployProgressTest, AnInstanceMayBeUnhealthyWhileAnAwaitedOneOfAnotherStackStarts) {
  DeployProgress progress;
  auto drained = judged({instance_in("shop.web.1", "unhealthy")});
  drained.runs.instances.push_back(judged({instance_in("db.pg.1", "starting")}).runs.instances[0]);
  EXPECT_EQ(end_after(progress, drained), End::open);
  drained.runs.instances[1] = judged({instance_in("db.pg.1", "running")}).runs.instances[0];
  EXPECT_EQ(end_after(progress, drained), End::failed);
}

TEST(DeployProgressTest, AnEarlierCrashLoopFailsTheWaitOnlyAtItsNextExit) {
  DeployProgress progress;
  auto stack = judged({tests::exited_instance(8)});
  stack.runs.instances[0].verdict = api::Verdict{"failed", "keeps restarting", "crash_loop"};
  EXPECT_EQ(end_after(progress, stack), End::open);
  stack.runs.instances[0].seen_at = "later";
  EXPECT_EQ(end_after(progress, stack), End::failed);
}

TEST(DeployProgressTest, TheSummaryNamesWhatDoesNotRun) {
  auto stack =
      tests::stack_with({instance_in("shop.job.1", "completed", R"({"desired":"completed"})"),
                         instance_in("shop.db.1", "stopped", R"({"desired":"stopped"})"),
                         instance_in("shop.web.1", "running")});
  for (const char* name : {"agent", "db", "idle", "job", "web"}) {
    stack.details.services.push_back(tests::service_named(name));
  }
  stack.details.services[0].replicas = core::OneOf<"global">("global");
  EXPECT_EQ(summarize_deploy(stack).notes,
            "warning: shop.agent does not run: no node meets its constraints\n"
            "note: shop.db stays stopped; run `clouduler service start shop.db` to start it\n"
            "note: shop.idle has 0 replicas\n"
            "note: shop.job has completed\n");
  EXPECT_EQ(summarize_deploy(stack).verdict, "shop is up\n");
  stack.details.runs.instances.pop_back();
  EXPECT_EQ(summarize_deploy(stack).verdict, "shop is deployed, and no container runs\n");
  stack.details.runs.instances.pop_back();
  EXPECT_EQ(summarize_deploy(stack).verdict, "shop has completed\n");
}

}  // namespace
}  // namespace app
