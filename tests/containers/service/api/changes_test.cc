#include <gmock/gmock.h>

#include "containers/model/spec/parts.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {

using core::HttpMethod;
using testing::HasSubstr;

TEST_F(ContainerApiTest, SettingsAreChangedInPartAndWarnOfWhatIsRisky) {  // C13, C16, C17
  const ApiJson before = get("/v1/settings/failover");
  EXPECT_EQ(before["node_timeout"], "30s");
  EXPECT_EQ(before["warnings"].size(), 1u);  // The defaults break C16 themselves.
  const auto response = call(HttpMethod::put, "/v1/settings/failover",
                             R"({"node_timeout":"1m","stop_grace":"500ms"})");
  ASSERT_EQ(response.status, 200u);
  EXPECT_EQ(json_of(response)["warnings"].size(), 0u);
  EXPECT_EQ(service.view()->settings.node_timeout_ms, 60'000u);
  EXPECT_EQ(service.view()->settings.fence_timeout_ms, 15'000u);
  EXPECT_EQ(service.view()->settings.stop_grace_ms, 500u);
}

TEST_F(ContainerApiTest, TwoWhoChangeSettingsAtOnceBothHaveTheirWay) {
  container::FailoverSettings others = service.view()->settings;
  others.stop_grace_ms = 500;
  service.overtaken_by = container::SetFailoverSettings{.settings = others};
  EXPECT_EQ(refusal(HttpMethod::put, "/v1/settings/failover", R"({"node_timeout":"1m"})"), "200 ");
  EXPECT_EQ(service.view()->settings.node_timeout_ms, 60'000u);
  EXPECT_EQ(service.view()->settings.stop_grace_ms, 500u);
}

TEST_F(ContainerApiTest, SettingsThatBreakARuleChangeNothing) {  // C14
  const auto put = [&](const std::string& body) {
    return refusal(HttpMethod::put, "/v1/settings/failover", body);
  };
  EXPECT_THAT(put(R"({"fence_timeout":"30s"})"),
              AllOf(HasSubstr("400 "), HasSubstr("fence_timeout"), HasSubstr("node_timeout")));
  EXPECT_THAT(put(R"({"probe_interval":"15s"})"), HasSubstr("probe_interval"));
  EXPECT_THAT(put(R"({"stop_grace":"11m"})"), HasSubstr("stop_grace"));
  EXPECT_THAT(put(R"({"node_timeout":"soon"})"), HasSubstr("'soon' must be a duration"));
  EXPECT_THAT(put(R"({"node_timeout":30})"), HasSubstr("must be a string"));
  EXPECT_THAT(put(R"({"node_timout":"30s"})"), HasSubstr("unknown field 'node_timout'"));
  EXPECT_EQ(service.view()->settings, container::FailoverSettings{});
}

TEST_F(ContainerApiTest, ANodeIsDrainedDemotedAndRemoved) {
  EXPECT_EQ(call(HttpMethod::put, "/v1/nodes/b", R"({"availability":"drained"})").status, 200u);
  EXPECT_EQ(get("/v1/nodes/b")["availability"], "drained");
  EXPECT_THAT(refusal(HttpMethod::put, "/v1/nodes/b", "{}"), HasSubstr("400 "));
  EXPECT_THAT(refusal(HttpMethod::put, "/v1/nodes/b", R"({"role":"boss"})"), HasSubstr("learner"));
  EXPECT_EQ(call(HttpMethod::put, "/v1/nodes/b", R"({"role":"learner"})").status, 200u);
  EXPECT_EQ(call(HttpMethod::remove, "/v1/nodes/b").status, 200u);
  EXPECT_EQ(refusal(HttpMethod::remove, "/v1/nodes/b"),
            "404 node 'b' does not exist; see `clouduler node ls`");
}

TEST_F(ContainerApiTest, WhoChangesTheVotersIsWarnedOfAnEvenNumber) {  // Q47
  const auto give_b = [&](const std::string& role) {
    return json_of(call(HttpMethod::put, "/v1/nodes/b", ApiJson{{"role", role}}.dump()));
  };
  EXPECT_THAT(give_b("learner")["warnings"].dump(), HasSubstr("even number of voters (2)"));
  EXPECT_THAT(get("/v1/nodes")["warnings"].dump(), HasSubstr("even number of voters (2)"));
  EXPECT_EQ(give_b("voter")["warnings"], ApiJson::array());
}

TEST_F(ContainerApiTest, WhoRemovesTheLeaderIsToldIfItsVoteIsStillNeeded) {  // Q47
  const auto remove = [&](const std::string& name) {
    return json_of(call(HttpMethod::remove, "/v1/nodes/" + name))["warnings"].dump();
  };
  service.now.leader = core::NodeId{3};
  EXPECT_THAT(remove("c"), AllOf(HasSubstr("voters (2)"), testing::Not(HasSubstr("its vote"))));
  service.now.leader = core::NodeId{2};
  EXPECT_THAT(remove("b"),
              HasSubstr("keep the daemon of b running until another node is the leader"));
}

TEST_F(ContainerApiTest, AnUpgradeIsFinalOnceAllNodesHaveIt) {  // Q18
  const auto finalize = [&] {
    return refusal(HttpMethod::post, "/v1/cluster/finalize-upgrade", "{}");
  };
  EXPECT_THAT(finalize(), AllOf(HasSubstr("409 "), HasSubstr("a ("), HasSubstr("b (")));
  upgrade_nodes();
  EXPECT_EQ(finalize(), "200 ");
  EXPECT_EQ(get("/v1/cluster")["format_level"], container::kNewestFormat);
}

TEST_F(ContainerApiTest, OnlyASilentNodeIsConfirmedToBeDownAndByItsName) {  // Q27
  const auto confirm = [&](const std::string& body) {
    return refusal(HttpMethod::post, "/v1/nodes/b/confirm-down", body);
  };
  EXPECT_THAT(confirm("{}"), AllOf(HasSubstr("400 "), HasSubstr("repeat its name with --confirm")));
  EXPECT_THAT(confirm(R"({"confirm":"b"})"), AllOf(HasSubstr("409 "), HasSubstr("is reachable")));
  service.world.set_reachable(2, false);
  EXPECT_EQ(confirm(R"({"confirm":"b"})"), "200 ");
}

TEST_F(ContainerApiTest, AHandOverThatWaitsForNothingIsWarnedOfAsLongAsItIsSet) {  // Q27
  EXPECT_EQ(refusal(HttpMethod::put, "/v1/settings/failover", R"({"handover":"prompt"})"), "200 ");
  EXPECT_THAT(get("/v1/settings/failover")["warnings"].dump(), HasSubstr("handover is prompt"));
}

TEST_F(ContainerApiTest,
       ANodeThatWasRemovedWhileItWasSilentIsConfirmedToBeDownAsWell) {  // Q27, Q28
  service.world.deploy("shop", tests::stack({tests::writer("web", "data")}));
  run("shop.web.1", 2);
  service.world.set_reachable(2, false);
  ASSERT_EQ(call(HttpMethod::remove, "/v1/nodes/b").status, 200u);
  ASSERT_EQ(service.view()->leaving.size(), 1u);
  EXPECT_EQ(refusal(HttpMethod::post, "/v1/nodes/b/confirm-down", R"({"confirm":"b"})"), "200 ");
  EXPECT_TRUE(service.view()->leaving.empty());
  EXPECT_EQ(service.view()->events.back().what, "node-confirmed-down");
}

TEST_F(ContainerApiTest, AnInstanceIsMovedAsTheOperatorSawIt) {  // C04
  service.world.deploy("shop", tests::stack({tests::service("web")}));
  run("shop.web.1", 1);
  const auto move = [&](const std::string& id, const std::string& body) {
    return refusal(HttpMethod::post, "/v1/instances/" + id + "/move", body);
  };
  EXPECT_THAT(move("shop.web.1", "{}"), HasSubstr("400 "));
  EXPECT_EQ(move("shop.web.1", R"({"to":"x"})"),
            "404 node 'x' does not exist; see `clouduler node ls`");
  EXPECT_EQ(move("shop.web.1", R"({"to":"b","leave_volumes":1})"),
            "400 'leave_volumes' must be true or false, not 1");
  EXPECT_EQ(move("shop.web.2", R"({"to":"b"})"),
            "404 instance 'shop.web.2' does not exist; see `clouduler instance ls`");
  EXPECT_EQ(move("shop.web.1", R"({"to":"b"})"), "200 ");
  EXPECT_EQ(service.world.row("shop.web.1").wanted, core::NodeId{2});
}

TEST_F(ContainerApiTest, AMoveThatCannotBeSaysWhy) {
  container::ServiceSpec web = tests::service("web");
  container::Mount volume;
  volume.source = "v";
  volume.target = "/v";
  web.mounts.push_back(volume);
  service.world.deploy("shop", tests::stack({web}));
  run("shop.web.1", 1);
  const auto move = [&](const std::string& body) {
    return refusal(HttpMethod::post, "/v1/instances/shop.web.1/move", body);
  };
  EXPECT_THAT(move(R"({"to":"b"})"), AllOf(HasSubstr("409 "), HasSubstr("volumes on node a")));
  ASSERT_EQ(call(HttpMethod::put, "/v1/nodes/b", R"({"availability":"paused"})").status, 200u);
  EXPECT_THAT(move(R"({"to":"b"})"),
              HasSubstr("cannot move an instance to node b: the node is paused"));
}

TEST_F(ContainerApiTest, ATokenIsToldOnceAndCanBeRevoked) {
  const auto made =
      json_of(call(HttpMethod::post, "/v1/tokens", R"({"role":"learner","ttl":"1h"})"));
  EXPECT_EQ(made.dump(), R"({"token":"SECRET","id":"h1","role":"learner",)"
                         R"("expires_at":"2026-01-01T01:00:00.000Z"})");
  EXPECT_EQ(get("/v1/tokens").dump().find("SECRET"), std::string::npos);
  EXPECT_THAT(refusal(HttpMethod::post, "/v1/tokens", R"({"ttl":"0s"})"), HasSubstr("400 "));
  EXPECT_EQ(call(HttpMethod::remove, "/v1/tokens/h1").status, 200u);
  EXPECT_THAT(refusal(HttpMethod::remove, "/v1/tokens/h1"), HasSubstr("404 "));
}

TEST_F(ContainerApiTest, AStackIsDeployedFromAComposeFile) {
  const auto deploy = [&](const std::string& body) {
    return call(HttpMethod::put, "/v1/stacks/shop", body);
  };
  const auto done =
      deploy(R"({"compose":"services: {web: {image: 'busybox:$TAG', env_file: a.env}}",)"
             R"("variables":{"TAG":"1","OTHER":"x"},"files":{"a.env":{"base64":"QT1i"}}})");
  ASSERT_EQ(done.status, 200u) << done.body.at(0).view();
  const container::StackRow& row = service.world.state().stacks.at("shop");
  EXPECT_EQ(row.spec.services.at("web").image, "busybox:1");
  EXPECT_EQ(row.spec.services.at("web").environment.at("A"), "b");
  EXPECT_EQ(get("/v1/stacks/shop")["variables"].dump(), R"(["TAG"])");
  EXPECT_EQ(call(HttpMethod::remove, "/v1/stacks/shop").status, 200u);
  EXPECT_EQ(refusal(HttpMethod::remove, "/v1/stacks/shop"),
            "404 stack 'shop' does not exist; see `clouduler stack ls`");
}

TEST_F(ContainerApiTest, AllNodesRunTheImageThatWasMeantAtTheDeployment) {  // Q15
  upgrade();
  const auto deploy = [&](const std::string& image) {
    const ApiJson body{{"compose", "services: {web: {image: '" + image + "'}}"}};
    EXPECT_EQ(call(HttpMethod::put, "/v1/stacks/shop", body.dump()).status, 200u);
    return image_of(service.view()->stacks.at("shop").spec.services.at("web"));
  };
  EXPECT_EQ(deploy("nginx:1"), "nginx:1") << "nobody can say which it is";
  service.digests = {{"nginx:1", "sha256:aa"}, {"nginx:2", "sha256:bb"}};
  EXPECT_EQ(deploy("nginx:1"), "nginx:1@sha256:aa");
  service.digests.clear();
  EXPECT_EQ(deploy("nginx:1"), "nginx:1@sha256:aa") << "the registry is away, and nothing changed";
  EXPECT_EQ(deploy("nginx:2"), "nginx:2");
  EXPECT_EQ(deploy("nginx:2@sha256:cc"), "nginx:2@sha256:cc");
}

TEST_F(ContainerApiTest, AComposeFileThatCannotBeRunIsRefusedWithItsLines) {
  const auto deploy = [&](const std::string& body) {
    return refusal(HttpMethod::put, "/v1/stacks/shop", body);
  };
  EXPECT_THAT(deploy(R"({"compose":"services:\n  web: {imagge: x}\n"})"),
              AllOf(HasSubstr("400 2:"), HasSubstr("imagge")));
  EXPECT_THAT(deploy(R"({"compose":1})"), HasSubstr("'compose' must be a string"));
  EXPECT_THAT(deploy(R"({"name":"other","compose":""})"), HasSubstr("'shop' in the URL"));
  EXPECT_THAT(deploy(R"({"compose":"","files":{"a":"b"}})"),
              HasSubstr("'files.a' must be an object"));
  EXPECT_THAT(deploy(R"({"compose":"","files":{"a":{"base64":"?"}}})"),
              HasSubstr("'a' must be {\"base64\""));
  EXPECT_TRUE(service.world.state().stacks.empty());
}

TEST_F(ContainerApiTest, NullDoesNotDropTheStoredInputsOfAStack) {
  for (const char* field : {"keep_inputs", "variables", "files", "replicas"}) {
    const ApiJson body{{"compose", "services: {web: {image: nginx}}"}, {field, nullptr}};
    EXPECT_THAT(refusal(HttpMethod::put, "/v1/stacks/shop", body.dump()),
                AllOf(HasSubstr("400 "), HasSubstr(field)));
  }
}

TEST_F(ContainerApiTest, WithoutALeaderNothingIsChanged) {
  service.has_leader = false;
  EXPECT_EQ(refusal(HttpMethod::put, "/v1/nodes/b", R"({"availability":"drained"})"),
            "503 there is no leader");
}

TEST_F(ContainerApiTest, AWebPageOfAnotherOriginIsAStranger) {  // Q20
  const auto status = [&](HttpMethod method, const std::map<std::string, std::string>& fields) {
    return call(method, "/v1/nodes/b", R"({"availability":"paused"})", fields).status;
  };
  EXPECT_EQ(status(HttpMethod::get, {{"Host", "evil.example:8420"}}), 403u);
  EXPECT_EQ(status(HttpMethod::get, {{"Host", "127.0.0.1.evil.example"}}), 403u);
  EXPECT_EQ(status(HttpMethod::get, {{"Origin", "http://evil.example"}}), 403u);
  EXPECT_EQ(status(HttpMethod::get, {{"Origin", "null"}}), 403u);
  EXPECT_EQ(status(HttpMethod::get, {{"Origin", "http://127.0.0.1:9999"}}), 403u);
  EXPECT_EQ(status(HttpMethod::put, {{"Content-Type", "text/plain"}}), 403u);
  EXPECT_EQ(status(HttpMethod::put, {{"Content-Type", "application/x-www-form-urlencoded"}}), 403u);
  EXPECT_EQ(service.view()->nodes.at(core::NodeId{2}).availability,
            container::Availability::active);
  EXPECT_EQ(status(HttpMethod::get, {{"Host", "localhost:8420"}}), 200u);
  EXPECT_EQ(status(HttpMethod::get, {{"Host", "[::1]:8420"}}), 200u);
  EXPECT_EQ(status(HttpMethod::put, {{"Origin", "http://127.0.0.1:8420"}}), 200u);
  EXPECT_EQ(status(HttpMethod::put, {{"Content-Type", "application/json; charset=utf-8"}}), 200u);
}

}  // namespace
}  // namespace drivers
