#include <gmock/gmock.h>

#include "containers/model/state/features.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {

using core::HttpMethod;
using testing::HasSubstr;

TEST_F(ContainerApiTest, ReadinessSaysWhoLeadsAndWhatIsMissing) {
  EXPECT_EQ(get("/ready").dump(),
            R"({"ready":true,"quorum":true,"fenced":false,"leader":"a","role":"voter","node":"a",)"
            R"("quorum_age":null,"guard_stops_in":null})");
  service.now.has_quorum = false;
  service.now.is_fenced = true;
  service.now.fenced_because = "no quorum for 16s";
  service.now.leader = std::nullopt;
  const auto response = call(HttpMethod::get, "/ready");
  EXPECT_EQ(response.status, 503u);
  EXPECT_EQ(
      json_of(response).dump(),
      R"({"ready":false,"quorum":false,"fenced":true,"leader":null,"role":"voter","node":"a",)"
      R"("quorum_age":null,"guard_stops_in":null,"reason":"no quorum for 16s"})");
  EXPECT_EQ(get("/health").dump(), R"({"status":"up"})");
}

TEST_F(ContainerApiTest, NodesAreListedWithTheirLastProbe) {
  service.now.probes[core::NodeId{2}] = {.answered_ago = std::chrono::milliseconds(1'500),
                                         .problem = "its Docker hangs"};
  const ApiJson nodes = get("/v1/nodes")["nodes"];
  EXPECT_EQ(
      nodes[1].dump(),
      R"({"name":"b","id":2,"role":"voter","reachable":true,"availability":"active","fenced":false,)"
      R"("leader":false,"last_probe":"2025-12-31T23:59:58.500Z","problem":"its Docker hangs",)"
      R"("address":"b:1","labels":{},"drives":{"shared":{"replicated":true}},)"
      R"("disk_full":false,"instance_count":0,"network":{"state":"unknown",)"
      R"("problem":"the node has not yet checked its host for the cluster network"}})");
  EXPECT_EQ(nodes[0]["leader"], true);
  EXPECT_EQ(nodes[0]["last_probe"], "2026-01-01T00:00:00.000Z");
}

TEST_F(ContainerApiTest, ANodeThatIsSilentIsFencedAsFarAsAnybodyKnows) {  // C02, Q21
  service.world.set_reachable(2, false);
  const ApiJson node = get("/v1/nodes/b");
  EXPECT_EQ(node["reachable"], false);
  EXPECT_EQ(node["fenced"], true);
  EXPECT_EQ(node["problem"], "the node is not responding");
  EXPECT_EQ(get("/v1/failovers")["failovers"][0]["silent_before"], "31s");
  EXPECT_EQ(refusal(HttpMethod::get, "/v1/nodes/x"),
            "404 node 'x' does not exist; see `clouduler node ls`");
}

TEST_F(ContainerApiTest, WhoCannotFenceWhatOthersCanIsToldBeforeItLeads) {  // Q30
  upgrade_nodes();
  service.world.apply(
      container::SetFormatLevel{.level = container::feature::kStorageFencing.level - 1});
  EXPECT_EQ(get("/v1/settings/failover")["unfenced_drives"].dump(), R"(["shared"])");
  EXPECT_EQ(get("/v1/nodes/a")["problem"], nullptr);
  container::NodeFacts facts = service.view()->nodes.at(core::NodeId{2}).facts;
  facts.fences = {"shared"};
  service.world.apply(container::DescribeNode{.life = service.world.life(2), .facts = facts});
  EXPECT_THAT(get("/v1/nodes/a")["problem"].get<std::string>(),
              HasSubstr("no fence_command for drive shared"));
  EXPECT_EQ(get("/v1/nodes/b")["problem"], nullptr);
  EXPECT_EQ(get("/v1/settings/failover")["unfenced_drives"].dump(), "[]");
  service.world.apply(
      container::SetFormatLevel{.level = container::feature::kStorageFencing.level});
  EXPECT_EQ(get("/v1/nodes/a")["problem"], nullptr) << "it can delegate the fence";
}

TEST_F(ContainerApiTest, AnInstanceIsDescribedWhereverItIs) {
  service.world.deploy("shop", tests::stack({tests::service("db"), tests::service("web")}));
  run("shop.web.1", 2);
  const ApiJson instances = get("/v1/instances?stack=shop")["instances"];
  ASSERT_EQ(instances.size(), 2u);
  EXPECT_EQ(instances[0]["id"], "shop.db.1");
  EXPECT_EQ(instances[0]["node"], nullptr);
  EXPECT_EQ(instances[0]["state"], "pending");
  ApiJson web = instances[1];
  web.erase("epoch");
  EXPECT_EQ(
      web.dump(),
      R"({"id":"shop.web.1","stack":"shop","service":"web","slot":1,"node":"b",)"
      R"("desired":"running","state":"running","ports":[],"outdated":false,"container":"c0ffee",)"
      R"("why":null,"restarts":0,"exit_code":null,"seen_at":"2025-12-31T23:59:59.000Z",)"
      R"("stable":true,"start_failures":0,"unschedulable":false,"addresses":{},)"
      R"("image":"busybox","placed_at":null,"exited_server":false,"total_restarts":0,)"
      R"("last_exit_code":null,"oom_killed":false,"stopped_by_user":false,)"
      R"("verdict":{"state":"up","why":null}})");
  EXPECT_EQ(get("/v1/instances/shop.web.1")["node"], "b");
  EXPECT_EQ(get("/v1/instances?stack=other")["instances"].size(), 0u);
  EXPECT_EQ(get("/v1/stacks")["stacks"][0]["up"], 1);
  EXPECT_EQ(get("/v1/stacks/shop")["services"][0]["name"], "db");
}

TEST_F(ContainerApiTest, AnInstanceThatWaitsForAnOldCopySaysForWhichAndHowLong) {  // Q26
  service.world.deploy("shop", tests::stack({tests::writer("db", "db")}));
  run("shop.db.1", 2);
  service.world.set_reachable(2, false);
  const container::Run old = service.world.run_of("shop.db.1");
  service.world.withdraw("shop.db.1");
  service.now.handovers[old] = {.safe_in = std::chrono::milliseconds(4'200),
                                .why = "the old container will have stopped within 4 s"};
  const ApiJson answer = get("/v1/instances");
  EXPECT_EQ(answer["instances"][0]["why"],
            "waiting for confirmation that shop.db.1 has stopped on node b; the old container will "
            "have stopped within 4 s");
  EXPECT_EQ(answer["leaving"][0]["safe_in"], "4s200ms");
  EXPECT_EQ(answer["leaving"][0]["writes"], true);
}

TEST_F(ContainerApiTest, EventsGoOnWhereAReaderWas) {
  const ApiJson all = get("/v1/events")["events"];
  ASSERT_GE(all.size(), 2u);
  EXPECT_EQ(all[0]["what"], "cluster-founded");
  const std::string after = all[0]["index"].dump();
  EXPECT_EQ(get("/v1/events?after=" + after)["events"].size(), all.size() - 1);
  EXPECT_EQ(get("/v1/events?limit=1&after=" + after)["events"][0], all[1]);
  EXPECT_EQ(get("/v1/events?limit=1")["events"][0], all.back());
}

TEST_F(ContainerApiTest, ANodeTellsWhenItsGuardWouldStopWhatItRuns) {
  service.now.quorum_age = std::chrono::milliseconds(250);
  service.now.guard_until = clock.now() + std::chrono::seconds(15);
  for (const ApiJson& own : {get("/ready"), get("/v1/nodes")["nodes"][0], get("/v1/nodes/a")}) {
    EXPECT_EQ(own["quorum_age"], "250ms");
    EXPECT_EQ(own["guard_stops_in"], "15s");
  }
}

TEST_F(ContainerApiTest, AnInstanceShowsItsPortsAndIsUnknownWithoutItsDocker) {  // Q43, Q44
  container::ServiceSpec web = tests::service("web");
  web.ports = {{.host_ip = "", .host_port = 8080, .container_port = 80}};
  service.world.deploy("shop", tests::stack({web}));
  run("shop.web.1", 2);
  EXPECT_EQ(get("/v1/instances/shop.web.1")["ports"].dump(), R"(["8080:80/tcp"])");
  container::NodeFacts facts = service.view()->nodes.at(core::NodeId{2}).facts;
  facts.has_engine = false;
  service.world.apply(container::DescribeNode{.life = service.world.life(2), .facts = facts});
  const ApiJson instance = get("/v1/instances/shop.web.1");
  EXPECT_EQ(instance["state"], "unknown");
  EXPECT_EQ(instance["why"],
            "Docker on the node is not responding; the last known state was running");
}

TEST_F(ContainerApiTest, MetricsTellOfTheClusterAndOfEachNode) {
  const auto response = call(HttpMethod::get, "/metrics");
  EXPECT_THAT(std::string(response.body.at(0).view()),
              AllOf(HasSubstr("clouduler_container_fenced 0"),
                    HasSubstr(R"(clouduler_container_node_reachable{node="b"} 1)")));
}

TEST_F(ContainerApiTest, WhatIsNotThereIsNamed) {
  EXPECT_EQ(refusal(HttpMethod::get, "/v1/nothing"), "404 path /v1/nothing does not exist");
  EXPECT_EQ(refusal(HttpMethod::get, "/%zz"), "400 path '/%zz' has invalid percent-encoding");
}

}  // namespace
}  // namespace drivers
