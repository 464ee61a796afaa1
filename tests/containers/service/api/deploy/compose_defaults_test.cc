#include <gmock/gmock.h>

#include "containers/model/run/one_off.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {
namespace compose_defaults_test {

using core::HttpMethod;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kWeb = "services: {web: {image: nginx}}\n";

std::string web_with_option(const std::string& option) {
  return kWeb + ("x-clouduler: {" + option + "}\n");
}

class ComposeDefaultsTest : public ContainerApiTest {
 protected:
  ComposeDefaultsTest() {
    upgrade_nodes();
    service.world.apply(container::SetFormatLevel{.level = 9});
    service.digests["nginx"] = "sha256:1";
  }

  void raise_level() {
    service.world.apply(container::SetFormatLevel{.level = container::kNewestFormat});
  }

  /// Returns the response as JSON text.
  std::string send(HttpMethod method, const std::string& path, const ApiJson& body) {
    const auto response = call(method, path, body.dump());
    EXPECT_EQ(response.status, 200U) << response.body.at(0).view();
    return json_of(response).dump();
  }

  std::string deploy(const std::string& compose, ApiJson body = ApiJson::object()) {
    body["compose"] = compose;
    return send(HttpMethod::put, "/v1/stacks/shop", body);
  }

  std::string roll_back(const ApiJson& body = ApiJson::object()) {
    return send(HttpMethod::post, "/v1/stacks/shop/rollback", body);
  }

  void complete(const std::string& id) {
    container::InstanceReport report{.run = service.world.place(id, 1), .seen = {}};
    report.seen.state = container::RunState::completed;
    service.world.apply(container::ReportInstances{service.world.life(1), {report}});
  }

  bool has_defaults() { return get("/v1/stacks/shop")["compose_defaults"].get<bool>(); }
  container::StackSpec spec() { return service.view()->stacks.at("shop").spec; }
};

TEST_F(ComposeDefaultsTest, BelowLevelTenTheRequestIsRefusedAndTheKeyIsIgnored) {
  const ApiJson body{{"compose", kWeb}, {"compose_defaults", true}};
  EXPECT_THAT(refusal(HttpMethod::put, "/v1/stacks/shop", body.dump()),
              HasSubstr("409 `compose_defaults` needs format level 10"));
  EXPECT_THAT(deploy(web_with_option("compose_defaults: true, swarm: true")),
              HasSubstr("this key is ignored: `compose_defaults` needs format level 10"));
  EXPECT_FALSE(has_defaults());
  EXPECT_FALSE(spec().is_swarm);
}

TEST_F(ComposeDefaultsTest, ANewStackHasThemUnlessItIsRestoredWithout) {
  raise_level();
  EXPECT_THAT(deploy(web_with_option("swarm: true")), Not(HasSubstr("compose defaults")));
  EXPECT_TRUE(has_defaults());
  EXPECT_TRUE(spec().is_swarm);
  service.world.apply(container::RemoveStack{.name = "shop"});
  deploy(web_with_option("compose_defaults: true"), {{"compose_defaults", false}});
  EXPECT_FALSE(has_defaults());
}

TEST_F(ComposeDefaultsTest, AnExistingStackOptsInAndOutWithoutARestart) {
  deploy(kWeb);
  run("shop.web.1", 1);
  raise_level();
  deploy(kWeb);
  const std::string preview = deploy(kWeb, {{"compose_defaults", true}, {"dry_run", true}});
  EXPECT_THAT(preview, HasSubstr("turns the compose defaults on"));
  EXPECT_THAT(preview, HasSubstr(R"("change":"changed")"));
  EXPECT_FALSE(has_defaults());
  deploy(web_with_option("compose_defaults: true"));
  EXPECT_TRUE(has_defaults());
  EXPECT_EQ(get("/v1/stacks/shop/history")["versions"][0]["changes"][0], "compose defaults: on");
  EXPECT_THAT(deploy(web_with_option("compose_defaults: false")), HasSubstr("defaults off"));
  EXPECT_FALSE(has_defaults());
  EXPECT_TRUE(service.view()->leaving.empty());
}

TEST_F(ComposeDefaultsTest, LaterChangesAndOneOffRunsKeepThem) {
  deploy(kWeb);
  raise_level();
  deploy("services: {web: {image: nginx, user: a}}", {{"compose_defaults", true}});
  EXPECT_THAT(roll_back(), HasSubstr("a rollback leaves the compose defaults on"));
  EXPECT_TRUE(has_defaults());
  deploy(kWeb, {{"keep_inputs", true}});
  send(HttpMethod::post, "/v1/services/shop.web/scale", {{"replicas", 2}});
  EXPECT_TRUE(has_defaults());
  container::OneOffRequest request;
  request.stack = "shop";
  request.service = "web";
  request.key = "1";
  const auto one_off = plan_one_off(*service.view(), options().secrets, request);
  EXPECT_TRUE(one_off.value().spec.has_compose_defaults);
}

TEST_F(ComposeDefaultsTest, RestartOfADependencyNeedsThem) {
  const std::string file =
      "services: {db: {image: nginx}, web: {image: nginx, depends_on: {db: {restart: true}}}}";
  EXPECT_THAT(deploy(file), HasSubstr("depends_on.db.restart: this key is ignored without"));
  EXPECT_FALSE(spec().services.at("web").depends_on.at(0).restarts);
  raise_level();
  EXPECT_THAT(deploy(file, {{"compose_defaults", true}}), Not(HasSubstr("ignored")));
  EXPECT_TRUE(spec().services.at("web").depends_on.at(0).restarts);
}

using DeployEffectsTest = ComposeDefaultsTest;

TEST_F(DeployEffectsTest, ADeployStartsExitedServersAndNoJobs) {
  raise_level();
  const std::string file = R"(services:
    web: {image: nginx, ports: ['80:80']}
    checked: {image: nginx, healthcheck: {test: [CMD, ok]}}
    unchecked: {image: nginx, healthcheck: {disable: true}}
    awaited: {image: nginx, healthcheck: {test: [CMD, ok]}}
    job: {image: nginx, depends_on: {awaited: {condition: service_completed_successfully}}})";
  deploy(file);
  for (const std::string name : {"web", "checked", "unchecked", "awaited", "job"}) {
    complete("shop." + name + ".1");
  }
  EXPECT_EQ(get("/v1/stacks/shop")["up"], 3);
  EXPECT_THAT(deploy(file, {{"dry_run", true}}), HasSubstr(R"("restarts":["shop.web.1"])"));
  deploy(file);
  container::Words started;
  const container::StatePtr view = service.view();
  for (const auto& [key, row] : view->instances) {
    if (!is_completed(row) && row.node == core::NodeId{}) started.push_back(key.service);
  }
  EXPECT_THAT(started, testing::ElementsAre("checked", "web"));
}

TEST_F(DeployEffectsTest, AForgottenProfileIsNamed) {
  const std::string file = "services: {web: {image: nginx}, db: {image: nginx, profiles: [data]}}";
  deploy(file, {{"variables", {{"COMPOSE_PROFILES", "data"}}}});
  const auto warning = HasSubstr("removes service db, because its profile data is not enabled");
  EXPECT_THAT(deploy(file, {{"dry_run", true}}), warning);
  EXPECT_THAT(deploy(file), warning);
  EXPECT_THAT(deploy(file), Not(warning));
}

TEST_F(DeployEffectsTest, ARollbackNamesTheServicesThatItStops) {
  deploy(kWeb);
  send(HttpMethod::post, "/v1/services/shop.web/scale", {{"replicas", 0}});
  deploy("services: {web: {image: nginx}, db: {image: nginx}}");
  const auto warnings = testing::AllOf(HasSubstr("has 0 replicas of shop.web"),
                                       HasSubstr("this rollback removes service db"));
  EXPECT_THAT(roll_back({{"dry_run", true}}), warnings);
  EXPECT_EQ(spec().services.size(), 2U);
  EXPECT_THAT(roll_back(), warnings);
  EXPECT_EQ(spec().services.size(), 1U);
}

TEST_F(DeployEffectsTest, AScaleDoesNotReplaceTheRequestedVersion) {
  deploy(kWeb);
  const ApiJson deployed = get("/v1/stacks/shop")["version"];
  send(HttpMethod::post, "/v1/services/shop.web/scale", {{"replicas", 2}});
  EXPECT_EQ(get("/v1/stacks/shop")["requested_version"], deployed);
  roll_back();
  EXPECT_GT(get("/v1/stacks/shop")["requested_version"], deployed);
}

}  // namespace compose_defaults_test
}  // namespace
}  // namespace drivers
