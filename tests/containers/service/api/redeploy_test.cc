#include <gmock/gmock.h>

#include "base/core/encoding/base64.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {

using container::HealthCheck;
using core::HttpMethod;
using testing::HasSubstr;
using testing::Not;

/// A stack with one service `web` that has these further keys.
std::string web_with(const std::string& keys) {
  return "services: {web: {image: nginx, environment: {A: b}, " + keys + "}}\n";
}

class RedeployTest : public ContainerApiTest {
 protected:
  RedeployTest() {
    upgrade();
    service.digests["nginx"] = "sha256:1";
  }

  /// Returns the warnings as JSON text.
  std::string deploy(const std::string& compose, ApiJson body = ApiJson::object()) {
    body["compose"] = compose;
    const auto response = call(HttpMethod::put, "/v1/stacks/shop", body.dump());
    EXPECT_EQ(response.status, 200u) << response.body.at(0).view();
    return json_of(response).value("warnings", ApiJson()).dump();
  }

  /// Stores the stack with the health values that earlier releases filled in, and runs it.
  void run_with_filled_health(const std::string& compose) {
    deploy(compose);
    const container::StackRow row = service.view()->stacks.at("shop");
    container::DeployStack command{
        .name = "shop", .spec = row.spec, .source = row.source, .variables = {}};
    command.inputs = row.inputs;
    HealthCheck& stored = *command.spec.services.at("web").health;
    stored = HealthCheck{.test = stored.test};
    service.world.apply(command);
    run("shop.web.1", 1);
  }

  bool still_runs() {
    const container::InstanceRow& row = service.world.row("shop.web.1");
    return row.node == core::NodeId{1} && !row.is_outdated;
  }
  container::ServiceSpec web() { return *find_spec(*service.view(), {"shop", "web", 1}); }
};

const std::string kCheck = "healthcheck: {test: [CMD, ok]}";

TEST_F(RedeployTest, HealthValuesThatAFileLeavesOutAreLeftToTheImage) {
  deploy(web_with("healthcheck: {test: [CMD, ok], timeout: 2s}"));
  EXPECT_EQ(
      web().health,
      (HealthCheck{.test = {"CMD", "ok"}, .interval_ms = 0, .timeout_ms = 2'000, .retries = 0}));
}

TEST_F(RedeployTest, AnUnchangedFileChangesNothingInAStackOfAnEarlierRelease) {
  run_with_filled_health(web_with(kCheck));
  const core::Index version = service.view()->stacks.at("shop").version;
  EXPECT_EQ(deploy(web_with(kCheck)), "[]");
  EXPECT_EQ(service.view()->stacks.at("shop").version, version);
  EXPECT_TRUE(still_runs());
}

TEST_F(RedeployTest, ScalingAStackOfAnEarlierReleaseRestartsNothing) {
  run_with_filled_health(web_with(kCheck));
  deploy(web_with(kCheck + ", scale: 2"));
  EXPECT_TRUE(still_runs());
}

TEST_F(RedeployTest, TheFilledHealthValuesEndWhenTheContainersAreReplacedAnyway) {
  run_with_filled_health(web_with(kCheck));
  deploy(web_with(kCheck + ", user: nobody"));
  EXPECT_FALSE(still_runs());
  EXPECT_EQ(web().health->interval_ms, 0u);
}

TEST_F(RedeployTest, RemovingAHealthValueTakesEffectEvenIfItEqualsTheOldDefault) {
  deploy(web_with("healthcheck: {test: [CMD, ok], interval: 30s, timeout: 30s, retries: 3}"));
  run("shop.web.1", 1);
  deploy(web_with(kCheck));
  EXPECT_FALSE(still_runs());
  EXPECT_EQ(web().health->interval_ms, 0u);
}

TEST_F(RedeployTest, AChangeThatReachesOnlyLaterContainersProducesAWarning) {
  const auto file = [](const std::string& keys, const std::string& volume) {
    return web_with("volumes: ['data:/data'], " + keys) + "volumes: {data: {name: " + volume + "}}";
  };
  deploy(file("mem_reservation: 64m", "one"));
  run("shop.web.1", 1);
  EXPECT_EQ(deploy(file("mem_reservation: 64m", "one")), "[]");
  EXPECT_THAT(deploy(file("mem_reservation: 32m", "one")), HasSubstr("memory reservation"));
  EXPECT_TRUE(still_runs());
  EXPECT_EQ(deploy(file("mem_reservation: 16m, labels: [a=b]", "three")), "[]");
  EXPECT_FALSE(still_runs());
}

TEST_F(RedeployTest, AnotherNameOfAVolumeReplacesTheContainer) {
  const std::string file = web_with("volumes: ['data:/data']") + "volumes: {data: {name: ";
  deploy(file + "one}}");
  run("shop.web.1", 1);
  EXPECT_EQ(deploy(file + "two}}"), "[]");
  EXPECT_FALSE(still_runs());
}

const std::string kNamed = web_with("hostname: '${COMPOSE_PROJECT_NAME:-unset}'");
const ApiJson kUnset{{"variables", {{"COMPOSE_PROJECT_NAME", ""}}}};

TEST_F(RedeployTest, TheProjectNameIsTheStacksNameUnlessItIsSet) {
  deploy(web_with("user: nobody"));
  EXPECT_EQ(deploy(kNamed), "[]");
  EXPECT_EQ(web().hostname, "shop");
  EXPECT_EQ(deploy(kNamed), "[]");
  EXPECT_EQ(web().hostname, "shop");
  deploy(kNamed, {{"variables", {{"COMPOSE_PROJECT_NAME", "mine"}}}});
  EXPECT_EQ(web().hostname, "mine");
}

TEST_F(RedeployTest, AStackThatWasDeployedWithoutTheProjectNameKeepsRunningWithoutIt) {
  deploy(kNamed, kUnset);
  run("shop.web.1", 1);
  EXPECT_THAT(deploy(kNamed), HasSubstr("set COMPOSE_PROJECT_NAME=shop"));
  EXPECT_EQ(web().hostname, "unset");
  EXPECT_TRUE(still_runs());
}

TEST_F(RedeployTest, TheSameHoldsIfOnlyAnEnvFileRefersToTheProjectName) {
  std::string content;
  core::append_base64("NAME=${COMPOSE_PROJECT_NAME}\n", content);
  const ApiJson body{{"files", {{"app.env", {{"base64", content}}}}}};
  ApiJson first = body;
  first.update(kUnset);
  deploy(web_with("env_file: app.env"), first);
  run("shop.web.1", 1);
  EXPECT_THAT(deploy(web_with("env_file: app.env"), body), HasSubstr("stays unset"));
  EXPECT_TRUE(still_runs());
}

TEST_F(ContainerApiTest, KeysThatTheFormatLevelCannotStoreProduceAWarning) {
  const std::string body = ApiJson{{"compose", web_with("expose: [80]")}}.dump();
  const auto warnings = [&] {
    return json_of(call(HttpMethod::put, "/v1/stacks/shop", body))["warnings"].dump();
  };
  EXPECT_THAT(warnings(), HasSubstr("`expose` and `nocopy` are ignored"));
  upgrade();
  EXPECT_THAT(warnings(), Not(HasSubstr("expose")));
}

}  // namespace
}  // namespace drivers
