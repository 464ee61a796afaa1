#include <gmock/gmock.h>

#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {
namespace releases_test {

using core::HttpMethod;
using core::NodeId;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

constexpr const char* kShop = "services: {web: {image: 'web:1', deploy: {replicas: 2}}}";
constexpr const char* kNewShop = "services: {web: {image: 'web:2', deploy: {replicas: 2}}}";

/// The stack `shop` runs two replicas of web:1, both on node b.
class ReleasesApiTest : public ContainerApiTest {
 protected:
  ReleasesApiTest() {
    upgrade();
    service.digests = {{"web:1", "sha256:aa"}, {"web:2", "sha256:bb"}};
    first = deploy(kShop).value("version", std::uint64_t{0});
    run("shop.web.1", 2);
    run("shop.web.2", 2);
  }

  ApiJson deploy(const std::string& compose, ApiJson body = ApiJson::object()) {
    body["compose"] = compose;
    return json_of(call(HttpMethod::put, "/v1/stacks/shop", body.dump()));
  }
  ApiJson dry_run(const std::string& compose, ApiJson body = ApiJson::object()) {
    const container::State before = service.world.state();
    body["dry_run"] = true;
    ApiJson response = deploy(compose, body);
    EXPECT_TRUE(service.world.state() == before);
    return response;
  }
  ApiJson post(const std::string& target, const std::string& body = "{}") {
    const auto response = call(HttpMethod::post, target, body);
    EXPECT_EQ(response.status, 200u) << response.body.at(0).view();
    return json_of(response);
  }
  /// Also checks that the refused request changes nothing.
  std::string refused_post(const std::string& target, const std::string& body = "{}") {
    const container::State before = service.world.state();
    std::string text = refusal(HttpMethod::post, target, body);
    EXPECT_TRUE(service.world.state() == before) << text;
    return text;
  }
  ApiJson scale(int replicas) {
    return post("/v1/services/shop.web/scale", ApiJson{{"replicas", replicas}}.dump());
  }
  std::string refused_scale(const std::string& name, int replicas) {
    return refused_post("/v1/services/shop." + name + "/scale",
                        ApiJson{{"replicas", replicas}}.dump());
  }
  void set_phase(container::UpdatePhase phase) {
    service.world.apply(container::SetUpdatePhase{.lead = service.world.lead(),
                                                  .stack = "shop",
                                                  .service = "web",
                                                  .since = shop().updates.at("web").since,
                                                  .phase = phase,
                                                  .why = "it exited"});
  }
  std::string metrics() { return std::string(call(HttpMethod::get, "/metrics").body.at(0).view()); }
  const container::StackRow& shop() const { return service.world.state().stacks.at("shop"); }
  const container::ServiceSpec& web() const { return shop().spec.services.at("web"); }
  bool is_untouched(const std::string& id) const {
    return service.world.row(id).node == NodeId{2} && !service.world.row(id).is_outdated;
  }
  static std::vector<std::string> words(const ApiJson& list) {
    return list.get<std::vector<std::string>>();
  }

  std::uint64_t first = 0;
};

TEST_F(ReleasesApiTest, ScalingAddsAndRemovesInstancesWithoutRestartingOthers) {
  service.digests["web:1"] = "sha256:moved";
  const ApiJson scaled = scale(4);
  EXPECT_EQ(scaled["version"], core::raw(shop().version));
  EXPECT_EQ(service.world.state().instances.size(), 4u);
  EXPECT_EQ(shop().inputs->replicas.at("web"), 4u);
  EXPECT_EQ(scale(4)["version"], scaled["version"]);
  scale(1);
  EXPECT_EQ(service.world.state().instances.size(), 1u);
  EXPECT_TRUE(is_untouched("shop.web.1"));
  EXPECT_EQ(web().digest, "sha256:aa");
}

TEST_F(ReleasesApiTest, ScalingKeepsAConcurrentDeploy) {
  container::DeployStack other{.name = "shop",
                               .spec = shop().spec,
                               .source = "other",
                               .variables = {},
                               .inputs = shop().inputs};
  other.spec.services.at("web").user = "app";
  service.overtaken_by = other;
  scale(3);
  EXPECT_EQ(web().user, "app");
  EXPECT_EQ(web().replicas, 3u);
}

TEST_F(ReleasesApiTest, ScalingFollowsTheRulesOfADeploy) {
  ASSERT_TRUE(deploy("services: {all: {image: x, deploy: {mode: global}},"
                     " named: {image: x, container_name: one},"
                     " db: {image: x, volumes: ['drive:shared/db:/data']},"
                     " side: {image: x, network_mode: 'service:vpn'}, vpn: {image: x}}")
                  .contains("version"));
  EXPECT_THAT(refused_scale("all", 2), HasSubstr("global service"));
  EXPECT_THAT(refused_scale("named", 2), HasSubstr("container_name"));
  EXPECT_THAT(refused_scale("db", 2), HasSubstr("would write to shared:db"));
  EXPECT_THAT(refused_scale("side", 2), HasSubstr("network_mode"));
  EXPECT_THAT(refused_scale("vpn", 2), HasSubstr("network_mode"));
  EXPECT_THAT(refused_scale("vpn", 0), HasSubstr("cannot run without vpn"));
  EXPECT_THAT(refused_scale("none", 2), StartsWith("404 service 'shop.none'"));
}

TEST_F(ReleasesApiTest, InvalidRequestsChangeNothing) {
  for (const char* body : {"{}", R"({"replicas": -1})", R"({"replicas": 1.5})",
                           R"({"replicas": "2"})", R"({"replicas": 10001})"}) {
    EXPECT_THAT(refused_post("/v1/services/shop.web/scale", body), StartsWith("400 'replicas'"));
  }
  EXPECT_THAT(refused_post("/v1/services/web/restart"), HasSubstr("use STACK.SERVICE"));
  EXPECT_THAT(refused_post("/v1/services/shop.web/restart", R"({"dry_run": true})"),
              StartsWith("400"));
  EXPECT_THAT(refused_post("/v1/stacks/shop/rollback", R"({"version": "1"})"), StartsWith("400"));
  EXPECT_THAT(refused_post("/v1/stacks/shop/rollback", R"({"version": 1})"),
              StartsWith("404 stack shop has no version 1"));
  EXPECT_THAT(refused_post("/v1/stacks/shop/rollback"), HasSubstr("no earlier version"));
  EXPECT_EQ(deploy(kNewShop, {{"dry_run", "yes"}})["message"],
            "'dry_run' must be true or false, not a string");
}

TEST_F(ReleasesApiTest, ADeployIgnoresTheFieldsThatReleasedNodesIgnore) {
  const ApiJson body = ApiJson::parse(R"({"unknown": 1, "unbuilt": 1, "resolve_images": "no",
      "files": {"a": {"base64": "", "executable": 1, "unknown": 1}}})");
  EXPECT_TRUE(deploy(kNewShop, body).contains("version"));
}

TEST_F(ReleasesApiTest, AOneOffRunIsMarkedAndCannotBeChanged) {
  service.world.apply(container::DeployStack{
      .name = "once",
      .spec = tests::stack({tests::service("job")}),
      .source = "",
      .variables = {},
      .cause = {.kind = container::DeployCause::Kind::run, .service = "shop.web"}});
  EXPECT_EQ(get("/v1/stacks/once")["one_off"], true);
  EXPECT_EQ(get("/v1/stacks/shop")["one_off"], false);
  EXPECT_THAT(refused_post("/v1/services/once.job/restart"), HasSubstr("one-off run"));
  EXPECT_THAT(refused_post("/v1/services/once.job/scale", R"({"replicas": 2})"),
              HasSubstr("one-off run"));
  EXPECT_THAT(refused_post("/v1/stacks/once/rollback"), HasSubstr("one-off run"));
}

TEST_F(ReleasesApiTest, ADeployResetsScaledReplicasWithAWarning) {
  scale(5);
  EXPECT_EQ(dry_run(kShop)["change"], "changed");
  EXPECT_THAT(deploy(kShop)["warnings"].dump(), HasSubstr("shop.web was scaled to 5"));
  EXPECT_EQ(web().replicas, 2u);
  EXPECT_THAT(shop().inputs->replicas, IsEmpty());
  EXPECT_TRUE(is_untouched("shop.web.1"));
}

TEST_F(ReleasesApiTest, ADeployThatMatchesAScaleOrARollbackIsRedundant) {
  scale(5);
  const ApiJson scaled = scale(2);
  EXPECT_THAT(shop().inputs->replicas, IsEmpty());
  EXPECT_EQ(dry_run(kShop)["change"], "none");
  EXPECT_EQ(deploy(kShop)["version"], scaled["version"]);
  deploy(kNewShop);
  const ApiJson rolled_back = post("/v1/stacks/shop/rollback");
  EXPECT_EQ(dry_run(kShop)["change"], "none");
  EXPECT_EQ(deploy(kShop)["version"], rolled_back["version"]);
}

TEST_F(ReleasesApiTest, ARestartMarksTheInstancesForARollingUpdate) {
  const ApiJson restarted = post("/v1/services/shop.web/restart");
  const ApiJson stack = get("/v1/stacks/shop");
  EXPECT_EQ(stack["updates"][0]["since"], restarted["since"]);
  EXPECT_EQ(stack["applied_index"], restarted["since"]);
  EXPECT_EQ(stack["instances"][0]["image"], "web:1");
  EXPECT_EQ(stack["services"][0]["mode"], "replicated");
  EXPECT_TRUE(service.world.row("shop.web.1").is_outdated);
}

TEST_F(ReleasesApiTest, ARollbackRestoresTheStoredDigestAndAppearsInTheHistory) {
  deploy(kNewShop);
  service.digests["web:1"] = "sha256:moved";
  EXPECT_EQ(post("/v1/stacks/shop/rollback")["restores"], first);
  EXPECT_EQ(web().digest, "sha256:aa");
  EXPECT_EQ(shop().source, kShop);
  const ApiJson versions = get("/v1/stacks/shop/history")["versions"];
  ASSERT_EQ(versions.size(), 3u);
  EXPECT_EQ(versions[0]["cause"], "rollback");
  EXPECT_EQ(versions[0]["current"], true);
  EXPECT_EQ(versions[0]["restores"], first);
  EXPECT_THAT(words(versions[1]["changes"]), ElementsAre("web: image (web:1 -> web:2)"));
  EXPECT_EQ(versions[2]["images"]["web"], "web:1");
  EXPECT_EQ(versions[2]["current"], false);
}

TEST_F(ReleasesApiTest, ARollbackPullsFirst) {
  deploy(kNewShop);
  for (const char* id : {"shop.web.1", "shop.web.2"}) {
    service.world.withdraw(id);
    run(id, 3);
  }
  service.pull_results[NodeId{3}] = PullStatus{PullStatus::State::failed, "manifest unknown"};
  EXPECT_THAT(refused_post("/v1/stacks/shop/rollback"),
              HasSubstr("web:1@sha256:aa: manifest unknown"));
}

TEST_F(ReleasesApiTest, ARollbackNeedsItsExternalSecretAndItsDrivePath) {
  const container::FileKey key{.is_secret = true, .name = "key"};
  service.world.apply(container::PutFile{.file = key, .text = "encrypted"});
  deploy(
      "{services: {web: {image: x, secrets: [key], volumes: ['drive:shared/db:/d']}},"
      " secrets: {key: {external: true}}}");
  deploy(kShop);
  service.world.deploy("other", tests::stack({tests::writer("db", "db")}));
  EXPECT_THAT(refused_post("/v1/stacks/shop/rollback"), HasSubstr("and so does other.db"));
  service.world.apply(container::RemoveFile{.file = key});
  EXPECT_THAT(refused_post("/v1/stacks/shop/rollback"),
              AllOf(StartsWith("409 cannot roll back"), HasSubstr("clouduler secret create")));
}

TEST_F(ReleasesApiTest, AnAutomaticRollbackIsReportedUntilTheFileIsDeployedAgain) {
  const std::string bad =
      "services: {web: {image: 'web:2', deploy: {replicas: 2,"
      " update_config: {failure_action: rollback}}}}";
  deploy(bad);
  set_phase(container::UpdatePhase::paused);
  EXPECT_THAT(metrics(), HasSubstr("service_update_paused{stack=\"shop\",service=\"web\"} 1"));
  set_phase(container::UpdatePhase::rolling_back);
  EXPECT_THAT(metrics(), HasSubstr("service_rolled_back{stack=\"shop\",service=\"web\"} 1"));
  EXPECT_THAT(refused_post("/v1/stacks/shop/rollback"), HasSubstr("no earlier version"))
      << "the failed version is not a default target";
  EXPECT_EQ(dry_run(bad)["change"], "changed");
  deploy(kShop);
  EXPECT_THAT(get("/v1/stacks/shop")["warnings"], IsEmpty());
}

TEST_F(ReleasesApiTest, AStackWhoseFileStillHasTheFailedDefinitionGetsAWarning) {
  deploy(
      "services: {web: {image: 'web:2', deploy: {replicas: 2,"
      " update_config: {failure_action: rollback}}}, added: {image: x}}");
  set_phase(container::UpdatePhase::rolling_back);
  const auto warns = HasSubstr("service web was rolled back automatically");
  EXPECT_THAT(get("/v1/stacks/shop")["warnings"].dump(), warns);
  scale(3);
  EXPECT_THAT(get("/v1/stacks/shop")["warnings"].dump(), warns);
  deploy(kShop);
  EXPECT_THAT(get("/v1/stacks/shop")["warnings"], IsEmpty());
}

TEST_F(ReleasesApiTest, ADryRunReportsEachServiceAndPullsNothing) {
  EXPECT_EQ(dry_run(kShop)["services"][0]["action"], "unchanged");
  const auto action = [&](const std::string& more) {
    return dry_run("services: {web: {image: 'web:1', " + more + "}}")["services"][0]["action"];
  };
  EXPECT_EQ(action("deploy: {replicas: 3}"), "scaled");
  EXPECT_EQ(action("restart: always, deploy: {replicas: 2}"), "updated");
  EXPECT_EQ(action("user: app, deploy: {replicas: 2}"), "restarted");
  const ApiJson replaced = dry_run("services: {api: {image: 'web:2'}}")["services"];
  EXPECT_EQ(replaced[0]["action"], "created");
  EXPECT_EQ(replaced[1]["action"], "removed");
  EXPECT_THAT(service.pulled, IsEmpty());
}

TEST_F(ReleasesApiTest, ADryRunReportsAServiceThatRestartsWithItsNetworksOwner) {
  const std::string app = "services: {app: {image: 'web:1', network_mode: 'service:vpn'}, ";
  deploy(app + "vpn: {image: 'web:1'}}");
  run("shop.vpn.1", 2);
  run("shop.app.1", 2);
  const ApiJson forecast = dry_run(app + "vpn: {image: 'web:2'}}")["services"][0];
  EXPECT_EQ(forecast["action"], "restarted");
  EXPECT_EQ(forecast["settings"], ApiJson::array({"network of service vpn"}));
}

TEST_F(ReleasesApiTest, ADryRunShowsAMovedTag) {
  service.digests["web:1"] = "sha256:moved";
  const ApiJson forecast = dry_run(kShop)["services"][0];
  EXPECT_THAT(words(forecast["settings"]), ElementsAre("image (new digest)"));
  EXPECT_THAT(words(forecast["restarts"]), ElementsAre("shop.web.1", "shop.web.2"));
  EXPECT_EQ(forecast["order"], "stop-first");
  EXPECT_EQ(forecast["parallelism"], 1);
  EXPECT_EQ(dry_run(kShop, {{"resolve_images", false}})["services"][0]["action"], "unchanged");
  const ApiJson unbuilt = dry_run(kShop, {{"unbuilt", ApiJson::array({"web"})}})["services"][0];
  EXPECT_EQ(unbuilt["action"], "unchanged");
  EXPECT_EQ(unbuilt["unbuilt"], true);
}

TEST_F(ReleasesApiTest, ADryRunReportsWhyTheDeployWouldBeRefused) {
  const std::string compose =
      "{services: {web: {image: x, secrets: [key]}}, secrets: {key: {external: true}}}";
  EXPECT_THAT(dry_run(compose).value("refusal", ""), HasSubstr("clouduler secret create"));
  EXPECT_EQ(dry_run(compose)["refusal"], deploy(compose)["message"]);
}

TEST_F(ReleasesApiTest, HistoryAndDryRunsNameChangesWithoutTheirValues) {
  const std::string compose = R"(
services:
  web:
    image: web:1
    command: [run, "${WORD}"]
    entrypoint: ["${WORD}"]
    environment: {TOKEN: "${WORD}", SAME: hunter0}
    labels: {auth: "${WORD}"}
    healthcheck: {test: "check ${WORD}"}
    secrets: [key]
    configs: [site]
secrets: {key: {environment: WORD}}
configs: {site: {content: "${WORD}"}}
)";
  const auto with = [](const char* word) { return ApiJson{{"variables", {{"WORD", word}}}}; };
  ASSERT_TRUE(deploy(compose, with("hunter1")).contains("version"));
  const ApiJson forecast = dry_run(compose, with("hunter2"));
  EXPECT_THAT(words(forecast["services"][0]["settings"]),
              ElementsAre("environment (TOKEN)", "command", "entrypoint", "labels", "healthcheck",
                          "config site", "secret key"));
  EXPECT_THAT(forecast.dump(), Not(HasSubstr("hunter")));
  deploy(compose, with("hunter2"));
  EXPECT_THAT(get("/v1/stacks/shop/history").dump(),
              AllOf(HasSubstr("variables: WORD"), HasSubstr("environment (TOKEN)"),
                    Not(HasSubstr("hunter"))));
}

TEST_F(ReleasesApiTest, ARebalanceStartsExactlyTheConfirmedMoveAndOnlyOnce) {
  const ApiJson plan = get("/v1/rebalance");
  ASSERT_EQ(plan["moves"].size(), 1u);
  EXPECT_EQ(plan["nodes"][1], (ApiJson{{"name", "b"}, {"before", 2}, {"after", 1}}));
  const std::string body = ApiJson{{"moves", plan["moves"]}}.dump();
  EXPECT_EQ(post("/v1/rebalance", body)["started"], plan["moves"][0]);
  EXPECT_EQ(service.world.row("shop.web.2").wanted, NodeId{1});
  EXPECT_TRUE(is_untouched("shop.web.1"));
  EXPECT_THAT(refused_post("/v1/rebalance", body), StartsWith("409 the plan is stale"));
  for (const char* invalid : {"{}", R"({"moves": []})", R"({"moves": [1]})",
                              R"({"moves": [{"instance": "shop.web.1"}]})"}) {
    EXPECT_THAT(refused_post("/v1/rebalance", invalid), StartsWith("400 'moves"));
  }
}

}  // namespace releases_test
}  // namespace
}  // namespace drivers
