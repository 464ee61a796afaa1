#include "containers/model/health/verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "containers/model/health/instance_judge.h"
#include "containers/model/health/service_watch.h"
#include "tests/containers/model/health/instances.h"

namespace container {
namespace {
namespace verdict_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using tests::exited_instance;

api::Instance web(const char* state, const char* more = "{}") {
  return tests::instance_in("shop.web.1", state, more);
}

class VerdictTest : public testing::Test {
 protected:
  /// Returns the verdict of the service web, and collects the stack's problems.
  std::string at(int seconds, std::vector<api::Instance> instances) {
    api::StackDetails& details = stack_.details;
    details.runs.instances = std::move(instances);
    judge_.judge(details.runs, details.updates, version_, std::chrono::seconds(seconds));
    details.services = {tests::service_named("web")};
    const api::Verdict verdict =
        judge_service(details.services[0], details.runs.instances, findings_);
    details.services[0].verdict = verdict;
    why_ = verdict.why.value_or("");
    problems_.clear();
    for (const auto& one : watch_.see(stack_, std::chrono::seconds(seconds)))
      problems_.push_back(one.id());
    return verdict.state.text;
  }

  api::WholeStack stack_ = tests::stack_with({});
  std::vector<api::PortFinding> findings_;
  std::uint64_t version_ = 1;
  InstanceJudge judge_;
  ServiceWatch watch_;
  std::string why_;
  std::vector<std::string> problems_;
};

TEST_F(VerdictTest, ARunningContainerIsUpOnlyWhenItsNodeReportsItStable) {
  EXPECT_EQ(at(0, {web("running", R"({"stable":false})")}), "progressing");
  EXPECT_EQ(at(60, {web("running", R"({"stable":false})")}), "progressing");
  EXPECT_EQ(at(61, {web("running")}), "up");
  EXPECT_THAT(problems_, IsEmpty());
}

TEST_F(VerdictTest, AServiceWithARunningReplicaIsOnlyDegraded) {
  const api::Instance failed = web("failed", R"({"exit_code":3})");
  EXPECT_EQ(at(0, {failed, tests::instance_in("shop.web.2", "running")}), "degraded");
  EXPECT_THAT(problems_, ElementsAre("service-degraded:shop.web"));
  EXPECT_EQ(at(1, {failed}), "failed");
  EXPECT_EQ(why_, "shop.web.1 exited with code 3");
  EXPECT_THAT(problems_, ElementsAre("service-failed:shop.web"));
}

TEST_F(VerdictTest, AJobIsUpWhenItHasCompletedAndAServerHasFailed) {
  EXPECT_EQ(at(0, {web("pending", R"({"desired":"completed"})")}), "up");
  EXPECT_EQ(at(1, {web("completed", R"({"exited_server":true})")}), "failed");
  EXPECT_THAT(why_, HasSubstr("`clouduler service restart shop.web`"));
}

TEST_F(VerdictTest, WithoutWantedContainersAServiceIsStopped) {
  EXPECT_EQ(at(0, {web("stopped", R"({"desired":"stopped"})")}), "stopped");
  EXPECT_EQ(at(1, {}), "stopped");
  EXPECT_EQ(why_, "it has 0 replicas");
}

TEST_F(VerdictTest, MissingEvidenceIsNotUp) {
  EXPECT_EQ(at(0, {web("unknown")}), "unknown");
}

TEST_F(VerdictTest, AServiceIsNotUpWhileAnOldContainerServesOrADriveIsLost) {
  stack_.details.runs.leaving = {tests::leaving_run("shop.web.1", true)};
  EXPECT_EQ(at(0, {web("running")}), "progressing");
  stack_.details.runs.leaving[0].serving = false;
  EXPECT_EQ(at(0, {web("running")}), "up");
  EXPECT_EQ(at(0, {web("running", R"({"why":"the node has lost drive shared"})")}), "progressing");
}

TEST_F(VerdictTest, ACrashLoopFailsAtAnExitAndLastsUntilTheContainerIsStable) {
  for (int exits = 1; exits <= 3; ++exits) {
    EXPECT_EQ(at(exits, {exited_instance(static_cast<std::uint64_t>(exits))}), "progressing");
  }
  EXPECT_EQ(at(12, {exited_instance(3)}), "progressing");
  EXPECT_EQ(at(13, {exited_instance(4)}), "failed");
  EXPECT_EQ(why_, "shop.web.1 keeps restarting; it last exited with code 3");
  EXPECT_EQ(at(60, {exited_instance(4)}), "failed");
  EXPECT_EQ(at(61, {web("running", R"({"total_restarts":4})")}), "up");
  EXPECT_THAT(problems_, IsEmpty());
  EXPECT_EQ(at(62, {exited_instance(5)}), "progressing");
}

TEST_F(VerdictTest, TheExitsOfOneContainerAreACrashLoopToo) {
  const auto exited_at = [](int second) {
    api::Instance instance = exited_instance(1);
    instance.seen_at = std::to_string(second);
    return instance;
  };
  EXPECT_EQ(at(1, {exited_at(1)}), "progressing");
  EXPECT_EQ(at(2, {exited_at(2)}), "progressing");
  EXPECT_EQ(at(12, {exited_at(2)}), "progressing");
  EXPECT_EQ(at(13, {exited_at(13)}), "failed");
}

TEST_F(VerdictTest, AContainerMayKeepExitingWhileAnotherOneStarts) {
  for (int exits = 1; exits <= 8; ++exits) {
    EXPECT_EQ(at(10 * exits, {tests::instance_in("shop.db.1", "starting"),
                              exited_instance(static_cast<std::uint64_t>(exits))}),
              "progressing");
  }
}

TEST_F(VerdictTest, FailedStartsDoNotCountWhileAnOldContainerIsStopping) {
  api::Instance instance = web("waiting", R"({"start_failures":6,"why":"port is taken"})");
  stack_.details.runs.leaving = {tests::leaving_run("shop.old.1", false)};
  EXPECT_EQ(at(0, {instance}), "progressing");
  stack_.details.runs.leaving.clear();
  EXPECT_EQ(at(1, {instance}), "progressing");
  instance.start_failures = 7;
  EXPECT_EQ(at(2, {instance}), "failed");
  EXPECT_EQ(why_, "shop.web.1 cannot be started: port is taken");
}

TEST_F(VerdictTest, AnInstanceThatFitsOnNoNodeFailsFifteenSecondsAfterEachDeploy) {
  const api::Instance instance = web("pending", R"({"unschedulable":true})");
  EXPECT_EQ(at(100, {instance}), "progressing");
  EXPECT_EQ(at(114, {instance}), "progressing");
  EXPECT_EQ(at(115, {instance}), "failed");
  version_ = 2;
  EXPECT_EQ(at(116, {instance}), "progressing");
  EXPECT_EQ(at(131, {instance}), "failed");
}

TEST_F(VerdictTest, AnUpdateThatHandlesFailuresIsLeftToDoSo) {
  stack_.details.updates = {tests::update_of_web("updating", true)};
  EXPECT_EQ(at(0, {web("unhealthy")}), "progressing");
  EXPECT_EQ(at(1, {web("running")}), "progressing");
  stack_.details.updates = {tests::update_of_web("paused", true)};
  EXPECT_EQ(at(2, {web("unhealthy")}), "failed");
  EXPECT_THAT(problems_, ElementsAre("service-failed:shop.web", "update-paused:shop.web"));
}

TEST_F(VerdictTest, TheRemedyOfAnUnhealthyServiceShowsTheOutputOfItsCheck) {
  EXPECT_EQ(at(0, {web("unhealthy")}), "failed");
  EXPECT_THAT(watch_.see(stack_, {}).at(0).remedy, HasSubstr("instance health shop.web.1"));
}

TEST_F(VerdictTest, AServiceThatMakesNoProgressBecomesAProblem) {
  EXPECT_EQ(at(0, {web("running", R"({"outdated":true})")}), "progressing");
  EXPECT_EQ(at(200, {web("preparing")}), "progressing");
  at(499, {web("preparing")});
  EXPECT_THAT(problems_, IsEmpty());
  at(500, {web("preparing")});
  EXPECT_THAT(problems_, ElementsAre("service-stalled:shop.web"));
}

TEST_F(VerdictTest, CrashesOfAContainerThatIsUpInBetweenAreAProblemForTenMinutes) {
  api::Instance instance = web("running");
  for (int minute = 0; minute <= 3; ++minute) {
    EXPECT_THAT(problems_, IsEmpty());
    instance.total_restarts = static_cast<std::uint64_t>(minute);
    EXPECT_EQ(at(60 * minute, {instance}), "up");
  }
  EXPECT_THAT(problems_, ElementsAre("service-crashing:shop.web"));
  EXPECT_TRUE(watch_.depends_on_time());
  at(660, {instance});
  EXPECT_THAT(problems_, IsEmpty());
}

TEST_F(VerdictTest, OneKillForLackOfMemoryIsAProblemForTenMinutes) {
  at(0, {web("running")});
  const api::Instance killed = web("running", R"({"total_restarts":1,"oom_killed":true})");
  EXPECT_EQ(at(1, {killed}), "up");
  at(600, {killed});
  EXPECT_THAT(problems_, ElementsAre("out-of-memory:shop.web"));
  at(601, {killed});
  EXPECT_THAT(problems_, IsEmpty());
}

api::StackPort port(std::string name, api::Strings open) {
  return {std::move(name), "web", "ingress", std::move(open), {{"a", "nginx has the port"}}};
}

TEST_F(VerdictTest, OnlyAPortThatIsOpenNowhereFailsItsService) {
  api::StackPorts ports{};
  ports.ports = {port("81/tcp", {"b"})};
  findings_ = judge_ports(ports);
  EXPECT_EQ(findings_.at(0).text,
            "port 81/tcp of service web is not open on all nodes: on node a, nginx has the port");
  EXPECT_EQ(at(0, {web("running")}), "up");
  ports.ports.push_back(port("80/tcp", {}));
  findings_ = judge_ports(ports);
  EXPECT_EQ(at(0, {web("running")}), "failed");
  EXPECT_EQ(
      why_,
      "port 80/tcp of service web is open on no node: on node a, nginx has the port; free the "
      "port, or publish another one");
}

TEST_F(VerdictTest, ARangeOfPortsGivesFewFindings) {
  api::StackPorts ports{};
  for (int i = 0; i < 1000; ++i) ports.ports.push_back(port(std::to_string(i), {}));
  const auto findings = judge_ports(ports);
  ASSERT_EQ(findings.size(), 10U);
  EXPECT_THAT(findings.back().text, HasSubstr("(and 990 more ports)"));
}

TEST_F(VerdictTest, AStackHasTheStateOfItsWorstService) {
  std::vector<api::StackService> services;
  for (const char* state : {"stopped", "up", "progressing", "unknown", "degraded", "failed"}) {
    services.push_back(tests::service_named(state));
    services.back().verdict = api::Verdict{state};
    EXPECT_EQ(judge_stack(services).state.text, state);
  }
}

}  // namespace verdict_test
}  // namespace
}  // namespace container
