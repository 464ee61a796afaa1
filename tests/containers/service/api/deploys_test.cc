#include <gmock/gmock.h>

#include "containers/model/state/run_status.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {

using container::RunState;
using core::HttpMethod;
using core::NodeId;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// The stack `shop` runs web:1 on node b.
class DeployApiTest : public ContainerApiTest {
 protected:
  DeployApiTest() {
    upgrade();
    service.digests = {{"web:1", "sha256:aa"}, {"web:2", "sha256:bb"}};
    deploy("web: {image: 'web:1'}");
    run("shop.web.1", 2);
  }

  ApiJson deploy(const std::string& services, const std::string& pull_wait = "") {
    ApiJson body{{"compose", "services: {" + services + "}"}};
    if (!pull_wait.empty()) body["pull_wait"] = pull_wait;
    return json_of(call(HttpMethod::put, "/v1/stacks/shop", body.dump()));
  }
  void report(RunState state, const std::string& id, const std::string& why,
              std::uint32_t restarts = 0) {
    const container::InstanceReport one{
        service.world.run_of("shop.web.1"),
        {.state = state, .container = id, .why = why, .restarts = restarts}};
    service.world.apply(
        container::ReportInstances{.life = service.world.life(2), .reports = {one}});
  }
  void fail_pulls_on(std::uint32_t node) {
    service.pull_results[NodeId{node}] = PullStatus{PullStatus::State::failed, "manifest unknown"};
  }
  bool is_untouched() const { return service.world.row("shop.web.1").node == NodeId{2}; }
};

TEST_F(DeployApiTest, AnUnchangedStackPullsNothingAndRestartsNothing) {
  EXPECT_THAT(deploy("web: {image: 'web:1'}")["warnings"], IsEmpty());
  EXPECT_THAT(service.pulled, IsEmpty());
  EXPECT_TRUE(is_untouched());
}

TEST_F(DeployApiTest, AFailedPullLeavesTheStackUnchanged) {
  fail_pulls_on(2);
  EXPECT_THAT(deploy("web: {image: 'web:2'}").value("message", ""),
              HasSubstr("node b cannot get image web:2@sha256:bb: manifest unknown"));
  EXPECT_THAT(service.pulled, ElementsAre("web:2@sha256:bb on 2"));
  EXPECT_TRUE(is_untouched());
}

TEST_F(DeployApiTest, ANewServiceNeedsItsImageOnOneNode) {
  const std::string services = "web: {image: 'web:2'}, job: {image: local}";
  service.pull_results[NodeId{2}] = PullStatus{PullStatus::State::present, ""};
  fail_pulls_on(1);
  fail_pulls_on(3);
  EXPECT_TRUE(deploy(services).contains("version"));
  run("shop.web.1", 2);
  fail_pulls_on(2);
  EXPECT_THAT(deploy("web: {image: 'web:2'}, job: {image: typo}").value("message", ""),
              HasSubstr("cannot get image typo"));
}

TEST_F(DeployApiTest, ASlowPullIsReportedAndTheRequestCanBeRepeated) {
  service.pull_results[NodeId{2}] = PullStatus();
  EXPECT_EQ(deploy("web: {image: 'web:2'}", "0s")["pulling"].dump(),
            R"([{"image":"web:2@sha256:bb","node":"b"}])");
  EXPECT_TRUE(is_untouched());
  service.pull_results.clear();
  EXPECT_TRUE(deploy("web: {image: 'web:2'}", "0s").contains("version"));
  EXPECT_FALSE(is_untouched());
  EXPECT_THAT(deploy("web: {image: 'web:2'}", "soon").value("message", ""),
              HasSubstr("pull_wait 'soon'"));
}

TEST_F(DeployApiTest, ANodeOfAnEarlierReleaseDoesNotBlockADeploy) {
  service.pull_results[NodeId{2}] = core::fail(core::Errc::corrupt, "expected an array");
  EXPECT_THAT(deploy("web: {image: 'web:2'}")["warnings"].dump(), HasSubstr("earlier release"));
  EXPECT_FALSE(is_untouched());
}

TEST_F(DeployApiTest, ARegistryErrorIsAWarning) {
  service.digests.clear();
  EXPECT_THAT(deploy("web: {image: 'web:1'}")["warnings"].dump(),
              HasSubstr("(no registry answers); keeping the previously deployed sha256:aa"));
  EXPECT_TRUE(is_untouched());
}

TEST_F(DeployApiTest, DeployingAgainRetriesOnlyInstancesThatFailed) {
  for (const RunState state : {RunState::waiting, RunState::unhealthy, RunState::failed}) {
    report(state, "c0ffee", "", 2);
    deploy("web: {image: 'web:1'}");
    EXPECT_EQ(is_untouched(), state != RunState::failed) << name_of(state);
  }
}

TEST_F(DeployApiTest, AnInstanceShowsStabilityAndFailedStarts) {
  report(RunState::running, "c0ffee", container::kNotStableYet);
  ApiJson instance = get("/v1/instances/shop.web.1");
  EXPECT_EQ(instance["stable"], false);
  EXPECT_TRUE(instance["why"].is_null());
  report(RunState::waiting, "", "port is taken", 3);
  instance = get("/v1/instances/shop.web.1");
  EXPECT_EQ(instance["start_failures"], 3);
  EXPECT_EQ(instance["restarts"], 0);
}

TEST_F(DeployApiTest, TheLastExitOfAJobIsNotARestart) {
  report(RunState::completed, "c0ffee", "", 1);
  EXPECT_EQ(get("/v1/instances/shop.web.1")["restarts"], 0);
}

TEST_F(DeployApiTest, RemovingANodeNamesTheInstancesThatCannotRunElsewhere) {
  deploy("web: {image: 'web:1', deploy: {placement: {constraints: [node.name == b]}}}");
  const ApiJson response = json_of(call(HttpMethod::remove, "/v1/nodes/b"));
  EXPECT_EQ(response["stranded"].dump(), R"(["shop.web.1"])");
  EXPECT_THAT(response["warnings"].dump(), HasSubstr("shop.web.1 will stop and cannot run"));
}

TEST_F(DeployApiTest, RemovingAStackWarnsOfContainersOnAnUnreachableNode) {
  service.world.set_reachable(2, false);
  const ApiJson response = json_of(call(HttpMethod::remove, "/v1/stacks/shop"));
  EXPECT_EQ(response["stopping"], 1);
  EXPECT_THAT(response["warnings"].dump(), HasSubstr("shop.web.1 may still be running"));
}

}  // namespace
}  // namespace drivers
