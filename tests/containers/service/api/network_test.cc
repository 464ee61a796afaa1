#include <gmock/gmock.h>

#include <functional>

#include "containers/model/network/ipv4.h"
#include "containers/model/state/features.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {
namespace network_test {

using container::make_ipv4;
using core::HttpMethod;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

constexpr const char* kShop = R"(
services:
  web: {image: web, ports: ["8080:80", "127.0.0.1:9000:90/udp"], deploy: {replicas: 2}}
  db.main: {image: db, deploy: {endpoint_mode: dnsrr}, networks: {default: {aliases: [sql]}}}
  tool: {image: tool, network_mode: none}
)";

/// An upgraded cluster whose hosts support the cluster network, which is still off.
class NetworkApiTest : public ContainerApiTest {
 protected:
  NetworkApiTest() {
    upgrade();
    for (std::uint32_t node = 1; node <= 3; ++node) {
      report(node, [](auto& facts) {
        facts.public_key = "key";
        facts.routes = {{.destination = {make_ipv4(192, 168, 1, 0), 24}, .is_on_link = true}};
      });
    }
  }

  void report(std::uint32_t node, const std::function<void(container::NodeNetwork&)>& change) {
    container::NodeFacts facts = service.view()->nodes.at(core::NodeId{node}).facts;
    change(facts.network);
    service.world.apply(container::DescribeNode{.life = service.world.life(node), .facts = facts});
  }

  ApiJson put(const std::string& target, const std::string& body) {
    const auto response = call(HttpMethod::put, target, body);
    EXPECT_EQ(response.status, 200u) << response.body.at(0).view();
    return json_of(response);
  }
  ApiJson set(const std::string& body) { return put("/v1/settings/network", body); }
  void enable() { set(R"({"enabled":true,"port_mode":"ingress"})"); }
  void deploy(const std::string& stack, const std::string& compose) {
    put("/v1/stacks/" + stack, ApiJson{{"compose", compose}}.dump());
  }
  void run_shop() {
    enable();
    deploy("shop", kShop);
    run("shop.web.1", 2);
    run("shop.web.2", 3);
  }
  void suspect(std::uint32_t node) {
    service.world.apply(container::SetSuspect{
        .lead = service.world.lead(), .node = core::NodeId{node}, .is_suspect = true});
  }
  std::string metrics() { return std::string(call(HttpMethod::get, "/metrics").body.at(0).view()); }
};

TEST_F(ContainerApiTest, NetworkChangesNeedAFinalizedUpgrade) {
  service.world.upgrade(container::feature::kClusterNetwork.level - 1);
  for (const char* target : {"/v1/settings/network", "/v1/networks/edge"}) {
    EXPECT_THAT(refusal(HttpMethod::put, target),
                AllOf(StartsWith("409 "), HasSubstr("clouduler node finalize-upgrade")));
  }
  EXPECT_EQ(get("/v1/network")["nodes"][0]["state"], "unknown");
}

TEST_F(NetworkApiTest, SettingsAreAcceptedAsStringsOrWithTheirTypes) {
  EXPECT_EQ(get("/v1/settings")["network"].dump(),
            R"({"enabled":false,"port_mode":"host","range":"10.84.0.0/14","subnet_prefix":22,)"
            R"("tunnel_port":8422,"mtu":"auto","floating_ip":"","warnings":[]})");
  set(R"({"enabled":"true","port_mode":"ingress","range":"10.9.0.0/16","subnet_prefix":24,
          "tunnel_port":"9000","mtu":1300,"floating_ip":"192.168.1.50"})");
  EXPECT_EQ(get("/v1/settings/network").dump(),
            R"({"enabled":true,"port_mode":"ingress","range":"10.9.0.0/16","subnet_prefix":24,)"
            R"("tunnel_port":9000,"mtu":1300,"floating_ip":"192.168.1.50","warnings":[]})");
  const ApiJson reset = set(R"({"mtu":"auto","floating_ip":"none"})");
  EXPECT_EQ(reset["mtu"], "auto");
  EXPECT_EQ(reset["floating_ip"], "");
  EXPECT_EQ(reset["tunnel_port"], 9000);
}

TEST_F(NetworkApiTest, InvalidSettingsChangeNothing) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {R"({"enabled":"yes"})", "network.enabled 'yes' must be true or false"},
      {R"({"enabled":true,"port_mode":"mesh"})", "must be one of 'ingress', 'host'"},
      {R"({"range":"10.0.0.0"})", "must be an IPv4 range"},
      {R"({"range":"10.1.2.3/16"})", "use 10.1.0.0/16"},
      {R"({"range":"10.1.2.0/28"})", "prefix length from 8 to 24"},
      {R"({"range":"10.1.2.0/24"})", "network.range=10.1.2.0/24 network.subnet_prefix=27"},
      {R"({"range":"192.168.0.0/16"})", "overlaps the route to 192.168.1.0/24 on node a"},
      {R"({"subnet_prefix":28})", "network.subnet_prefix (28)"},
      {R"({"tunnel_port":65537})", "'65537' must be a port"},
      {R"({"mtu":0})", "'0' must be auto"},
      {R"({"mtu":1400.5})", "or a string, not 1400.5"},
      {R"({"mtu":[[1]]})", "or a string, not a list"},
      {R"({"floating_ip":"0.0.0.0"})", "must be none, or"},
      {R"({"floating_ip":null})", "'floating_ip' must be a string, not null"},
      {R"({"floating_ip":"172.16.0.9"})", "directly connected"},
      {R"({"range":")" + std::string(65, '1') + R"("})", "longer than 64 characters"},
      {R"({"colour":"red"})", "unknown field 'colour'"}};
  for (const auto& [body, message] : cases) {
    EXPECT_THAT(refusal(HttpMethod::put, "/v1/settings/network", body),
                AllOf(StartsWith("400 "), HasSubstr(message)));
  }
  EXPECT_EQ(service.view()->network.settings, container::NetworkSettings{});
}

TEST_F(NetworkApiTest, ConcurrentChangesOfDifferentSettingsAreBothKept) {
  service.overtaken_by = container::SetNetworkSettings{
      .settings = {.mtu = 1300}, .seen = service.view()->network.settings_version};
  const ApiJson settings = set(R"({"tunnel_port":9000})");
  EXPECT_EQ(settings["mtu"], 1300);
  EXPECT_EQ(settings["tunnel_port"], 9000);
}

TEST_F(NetworkApiTest, EnablingReportsWhatHappensNextAndWhatIsInTheWay) {
  report(2, [](auto& facts) { facts = {.missing = "wg is missing"}; });
  report(3, [](auto& facts) { facts.routes = {{.destination = {make_ipv4(10, 85, 0, 0), 16}}}; });
  EXPECT_EQ(get("/v1/settings/network")["warnings"].dump(), "[]");
  const ApiJson response = set(R"({"enabled":true})");
  EXPECT_THAT(response["notes"].dump(),
              AllOf(HasSubstr("deployed again"), HasSubstr("network.port_mode=ingress")));
  EXPECT_THAT(response["warnings"].dump(),
              AllOf(HasSubstr("node b cannot use the cluster network: wg is missing"),
                    HasSubstr("overlaps the route to 10.85.0.0/16 on node c")));
  EXPECT_EQ(set(R"({"enabled":true})")["notes"].dump(), "[]");
}

TEST_F(NetworkApiTest, AStandaloneNetworkIsCreatedOnceAndRemovedWhenUnused) {
  const std::string edge = "/v1/networks/edge";
  EXPECT_THAT(refusal(HttpMethod::put, edge), HasSubstr("409 the cluster network is off"));
  enable();
  const ApiJson created = put(edge, R"({"internal":true})");
  EXPECT_EQ(created.dump(), R"({"name":"edge","subnet":"10.84.0.0/22","internal":true,)"
                            R"("standalone":true,"stacks":[],"free_addresses":1007,"services":[],)"
                            R"("docker_name":"edge"})");
  EXPECT_EQ(put(edge, R"({"internal":true})"), created);
  EXPECT_THAT(refusal(HttpMethod::put, edge),
              HasSubstr("409 network edge already exists and is internal"));
  deploy("app",
         "{services: {a: {image: a, networks: [edge]}}, networks: {edge: {external: true}}}");
  EXPECT_THAT(refusal(HttpMethod::remove, edge),
              HasSubstr("409 network edge is used by stack app"));
  EXPECT_EQ(refusal(HttpMethod::remove, "/v1/stacks/app"), "200 ");
  EXPECT_EQ(refusal(HttpMethod::remove, edge), "200 ");
  EXPECT_EQ(get("/v1/networks").dump(), R"({"networks":[]})");
  EXPECT_THAT(refusal(HttpMethod::remove, edge), StartsWith("404 network 'edge'"));
  EXPECT_THAT(refusal(HttpMethod::get, edge), StartsWith("404 network 'edge'"));
}

TEST_F(NetworkApiTest, ARejectedNetworkChangeGivesTheReason) {
  run_shop();
  const std::string own = "/v1/networks/shop_default";
  EXPECT_THAT(refusal(HttpMethod::put, "/v1/networks/a%20b"),
              StartsWith("400 invalid network name"));
  EXPECT_THAT(refusal(HttpMethod::put, "/v1/networks/a", R"({"internal":"yes"})"),
              StartsWith("400 'internal'"));
  EXPECT_THAT(refusal(HttpMethod::put, own), HasSubstr("belongs to stack shop"));
  service.overtaken_by = container::CreateNetwork{.name = "raced", .is_internal = true};
  EXPECT_THAT(refusal(HttpMethod::put, "/v1/networks/raced"), HasSubstr("exists and is internal"));
  EXPECT_EQ(refusal(HttpMethod::remove, "/v1/stacks/shop"), "200 ");
  EXPECT_THAT(refusal(HttpMethod::remove, own), HasSubstr("already being removed"));
}

TEST_F(NetworkApiTest, AServiceListsItsAddressesPortsAndBackends) {
  run_shop();
  suspect(3);
  EXPECT_EQ(
      get("/v1/services/shop.web").dump(),
      R"({"id":"shop.web","stack":"shop","name":"web","cluster_network":true,)"
      R"("endpoint_mode":"vip","replicas":2,"healthy":1,"networks":[)"
      R"({"name":"shop_default","virtual_ip":"10.84.0.16","names":["web","shop_web"]}],"ports":[)"
      R"({"published":8080,"target":80,"protocol":"tcp","mode":"ingress","host_ip":""},)"
      R"({"published":9000,"target":90,"protocol":"udp","mode":"host","host_ip":"127.0.0.1"}],)"
      R"("backends":[{"instance":"shop.web.1","node":"b","state":"serving",)"
      R"("addresses":{"shop_default":"10.84.0.17"},"gets_traffic":true},)"
      R"({"instance":"shop.web.2","node":"c","state":"suspect",)"
      R"("addresses":{"shop_default":"10.84.0.18"},"gets_traffic":false}]})");
  EXPECT_EQ(get("/v1/services/shop.db.main")["endpoint_mode"], "dnsrr");
  for (const std::string id : {"web", "shop.", "shop.web.1", "other.web"}) {
    EXPECT_THAT(refusal(HttpMethod::get, "/v1/services/" + id), StartsWith("404 service"));
  }
}

TEST_F(NetworkApiTest, ANetworkListsOnlyItsOwnServices) {
  run_shop();
  const ApiJson network = get("/v1/networks/shop_default");
  EXPECT_EQ(network["free_addresses"], 1004);
  ASSERT_EQ(network["services"].size(), 2u);
  EXPECT_EQ(network["services"][0].dump(),
            R"({"id":"shop.db.main","virtual_ip":null,"names":["db.main","shop_db.main","sql"],)"
            R"("healthy":0,"backends":[]})");
  EXPECT_EQ(network["services"][1]["backends"][1].dump(),
            R"({"instance":"shop.web.2","node":"c","address":"10.84.0.18","state":"serving"})");
}

TEST_F(NetworkApiTest, OutsideTheClusterNetworkRunningInstancesAreHealthy) {
  deploy("old", "services: {web: {image: web, deploy: {replicas: 3}}}");
  run("old.web.1", 1);
  service.world.place("old.web.2", 2);
  const ApiJson web = get("/v1/services")["services"][0];
  EXPECT_EQ(web["cluster_network"], false);
  EXPECT_EQ(web["healthy"], 1);
  ASSERT_EQ(web["backends"].size(), 2u);
  EXPECT_EQ(web["backends"][1]["state"], "unhealthy");
  EXPECT_EQ(get("/v1/stacks/old")["cluster_network"], false);
  EXPECT_THAT(metrics(), Not(HasSubstr("network_tunnel_up")));
}

TEST_F(NetworkApiTest, StacksAndInstancesShowTheirUseOfTheNetwork) {
  run_shop();
  EXPECT_EQ(get("/v1/stacks")["stacks"][0]["cluster_network"], true);
  EXPECT_EQ(get("/v1/stacks/shop")["services"][2]["ports"][0]["mode"], "ingress");
  EXPECT_EQ(get("/v1/instances/shop.web.1")["addresses"].dump(),
            R"({"shop_default":"10.84.0.17"})");
}

TEST_F(NetworkApiTest, ANodeHasTheMostSevereStateThatApplies) {
  run_shop();
  const auto state_of_c = [this] { return get("/v1/nodes/c")["network"]["state"]; };
  EXPECT_EQ(get("/v1/nodes/c")["network"].dump(), R"({"state":"up","problem":null})");
  report(1, [](auto& facts) { facts.unreached = {core::NodeId{3}}; });
  EXPECT_EQ(state_of_c(), "down");
  EXPECT_EQ(get("/v1/network")["nodes"][0]["unreached"].dump(), R"(["c"])");
  for (const char* target : {"/v1/nodes", "/v1/network"}) {
    EXPECT_THAT(get(target)["warnings"].dump(), HasSubstr("node c gets no instances"));
  }
  suspect(3);
  EXPECT_EQ(state_of_c(), "suspect");
  service.world.set_reachable(3, false);
  EXPECT_EQ(state_of_c(), "fenced");
  report(2, [](auto& facts) { facts = {.missing = "wg is missing"}; });
  EXPECT_EQ(get("/v1/nodes/b")["network"].dump(),
            R"({"state":"unsupported","problem":"wg is missing"})");
}

TEST_F(NetworkApiTest, TheFloatingIpIsShownWithItsHolder) {
  EXPECT_EQ(get("/v1/network")["floating_ip"], nullptr);
  set(R"({"floating_ip":"192.168.1.50"})");
  EXPECT_EQ(get("/v1/network")["floating_ip"].dump(),
            R"({"address":"192.168.1.50","holder":null,"withdrawn":false,"used_by":null})");
  service.world.apply(
      container::GrantFloatingIp{.lead = service.world.lead(), .node = core::NodeId{2}});
  EXPECT_EQ(get("/v1/network")["floating_ip"]["holder"], "b");
  EXPECT_THAT(metrics(), HasSubstr(R"(floating_ip_holder{node="b"} 1)"));
  service.world.apply(container::WithdrawFloatingIp{
      .lead = service.world.lead(), .seen = service.view()->network.floating.version});
  EXPECT_EQ(get("/v1/network")["floating_ip"]["withdrawn"], true);
  EXPECT_THAT(metrics(), HasSubstr(R"(floating_ip_holder{node="b"} 0)"));
}

TEST_F(NetworkApiTest, MovesRehearsalsAndDrainsAvoidANodeWhoseNetworkIsDown) {
  run_shop();
  run("shop.tool.1", 3);
  report(1, [](auto& facts) { facts.problem = "nft failed"; });
  EXPECT_EQ(refusal(HttpMethod::post, "/v1/instances/shop.web.1/move", R"({"to":"a"})"),
            "409 shop.web.1 needs the cluster network, which is down on node a: nft failed");
  EXPECT_EQ(refusal(HttpMethod::post, "/v1/instances/shop.tool.1/move", R"({"to":"a"})"), "200 ");
  EXPECT_THAT(get("/v1/nodes/b/rehearsal").dump(),
              HasSubstr(R"({"id":"shop.web.1","to":null,"in":null,"why":"no node fits: )"));
  EXPECT_THAT(put("/v1/nodes/b", R"({"availability":"drained"})")["warnings"].dump(),
              AllOf(HasSubstr("shop.web.1 will stop"), HasSubstr("the cluster network is down")));
}

TEST_F(NetworkApiTest, MetricsCoverNodesNetworksAndServices) {
  run_shop();
  suspect(3);
  service.world.set_reachable(3, false);
  const std::string text = metrics();
  for (const std::string line :
       {R"(network_tunnel_up{node="b"} 1)", R"(network_tunnel_up{node="c"} 0)",
        R"(network_fenced{node="b"} 0)", R"(network_fenced{node="c"} 1)",
        R"(network_suspect{node="b"} 0)", R"(network_suspect{node="c"} 1)",
        R"(network_free_addresses{network="shop_default"} 1004)",
        R"(service_backends{stack="shop",service="web"} 2)",
        R"(service_healthy_backends{stack="shop",service="web"} 1)"}) {
    EXPECT_THAT(text, HasSubstr("\nclouduler_container_" + line + "\n"));
  }
  const std::string family = "# TYPE clouduler_container_service_backends ";
  EXPECT_EQ(text.find(family), text.rfind(family));
}

TEST_F(NetworkApiTest, ANodeIsNotReadyBeforeItsFirstRegistration) {
  service.world.apply(container::IssueToken{.hash = "new", .expires_ms = 1});
  service.world.apply(
      container::AddNode{.token_hash = "new", .name = "new", .address = "new:1", .key = "new"});
  service.now.self = core::NodeId{service.view()->last_node};
  const core::HttpResponse response = call(HttpMethod::get, "/ready");
  EXPECT_EQ(response.status, 503U);
  EXPECT_THAT(json_of(response).value("reason", ""), testing::HasSubstr("has not registered"));
}

TEST_F(NetworkApiTest, AFencedNodeServesNoDiscovery) {
  service.now.is_fenced = true;
  for (const char* path : {"/v1/discovery/traefik", "/v1/discovery/prometheus"}) {
    EXPECT_THAT(refusal(HttpMethod::get, path), StartsWith("503 "));
  }
}

TEST_F(NetworkApiTest, DiscoveryRoutesPassOnTheNetworkParameter) {
  run_shop();
  EXPECT_TRUE(get("/v1/discovery/traefik").is_object());
  EXPECT_TRUE(get("/v1/discovery/prometheus?network=shop_default").is_array());
  EXPECT_THAT(refusal(HttpMethod::get, "/v1/discovery/traefik?network=x"), StartsWith("404 "));
  EXPECT_THAT(refusal(HttpMethod::get, "/v1/discovery/traefik?network=%zz"), StartsWith("400 "));
  EXPECT_THAT(refusal(HttpMethod::get, "/v1/discovery/consul"),
              StartsWith("404 path /v1/discovery/consul"));
}

}  // namespace network_test
}  // namespace
}  // namespace drivers
