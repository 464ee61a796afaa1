// The choice of networks and port modes, through the deploy route.

#include <gmock/gmock.h>

#include "base/core/encoding/codec.h"
#include "containers/model/backup/backup.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/state/features.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {

using container::PortMode;
using core::HttpMethod;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// Has every construct whose warning applies only without the cluster network.
const std::string kSpanningFile = R"(services:
  web:
    image: nginx
    restart: always
    ports: [{target: 80, published: 80, mode: ingress}]
    deploy: {replicas: 2}
  db:
    image: nginx
    restart: always
    ports: [{target: 5432, published: 5432, mode: host}]
    deploy: {endpoint_mode: dnsrr}
networks: {default: {driver: overlay}}
)";

const std::string kPortFile = "services: {web: {image: nginx, ports: ['80:80']}}";
const std::string kEdgeOwnerFile =
    "services: {proxy: {image: nginx, networks: [edge]}}\nnetworks: {edge: {name: edge}}";
const std::string kEdgeUserFile =
    "services: {web: {image: nginx, networks: [edge]}}\nnetworks: {edge: {external: true}}";

class DeployNetworkTest : public ContainerApiTest {
 protected:
  DeployNetworkTest() { service.digests["nginx"] = "sha256:1"; }

  void set_network(const container::NetworkSettings& settings) {
    service.world.apply(container::SetNetworkSettings{
        .settings = settings, .seen = service.view()->network.settings_version});
  }
  void turn_on() {
    upgrade();
    set_network(container::new_cluster_network_settings());
  }

  /// Returns the warnings.
  container::Words deploy(const std::string& compose, ApiJson body = ApiJson::object(),
                          const std::string& stack = "shop") {
    body["compose"] = compose;
    body["force"] = true;  // These nodes report no tunnel, so nothing fits on the cluster network.
    const auto response = call(HttpMethod::put, "/v1/stacks/" + stack, body.dump());
    EXPECT_EQ(response.status, 200u) << response.body.at(0).view();
    return json_of(response).value("warnings", container::Words());
  }
  container::Words deploy_as(const std::string& stack, const std::string& compose) {
    return deploy(compose, ApiJson::object(), stack);
  }

  container::StackSpec spec() { return service.view()->stacks.at("shop").spec; }
  PortMode web_port_mode() { return spec().services.at("web").ports.at(0).mode; }
  bool is_cluster(const std::string& key = "default") { return spec().networks.at(key).is_cluster; }
  bool web_still_runs() {
    const container::InstanceRow& row = service.world.row("shop.web.1");
    return row.node == core::NodeId{1} && !row.is_outdated;
  }

  /// The stored spec must have the bytes of a file that names no modes, which is what earlier
  /// releases stored. A deploy over that spec must therefore restart nothing.
  void expect_spec_of_earlier_releases() {
    deploy(R"(services:
  web: {image: nginx, restart: always, ports: ['80:80'], deploy: {replicas: 2}}
  db: {image: nginx, restart: always, ports: ['5432:5432']}
)");
    run("shop.web.1", 1);
    const std::string before = core::encoded(spec());
    deploy(kSpanningFile);
    EXPECT_EQ(core::encoded(spec()), before);
    EXPECT_TRUE(web_still_runs());
    container::DeployStack command{.name = "shop", .spec = spec(), .source = {}, .variables = {}};
    command.spec.resolved.reset();
    EXPECT_LT(format_of(command), container::feature::kClusterNetwork.level);
  }
};

TEST_F(DeployNetworkTest, BeforeTheUpgradeIsFinalizedTheSpecIsUnchanged) {
  service.world.upgrade(5);
  expect_spec_of_earlier_releases();
  EXPECT_THAT(deploy(kSpanningFile).back(), HasSubstr("`clouduler node finalize-upgrade` and"));
  EXPECT_THAT(deploy(kPortFile, {{"cluster_network", true}}),
              ElementsAre(HasSubstr("finalize-upgrade")));
  EXPECT_FALSE(is_cluster());
}

TEST_F(DeployNetworkTest, WithTheNetworkOffTheSpecIsUnchanged) {
  upgrade();
  deploy(kPortFile, {{"compose_defaults", false}});  // As a stack of an earlier release.
  expect_spec_of_earlier_releases();
}

TEST_F(DeployNetworkTest, WithTheNetworkOffTheWarningsEndWithOneHint) {
  upgrade();
  EXPECT_THAT(deploy(kSpanningFile),
              ElementsAre(HasSubstr("cannot resolve these service names: db"),
                          HasSubstr("2 replicas publishes port 80"),
                          HasSubstr("ingress mode is ignored"), HasSubstr("deploy.endpoint_mode"),
                          HasSubstr("overlay network is created as a bridge"),
                          HasSubstr("run `clouduler settings set network.enabled=true`")));
  EXPECT_THAT(deploy(kPortFile), ElementsAre(HasSubstr("this deploy removes service db")));
}

TEST_F(DeployNetworkTest, OnTheNetworkTheModesAreStoredAndThoseWarningsAreDropped) {
  turn_on();
  EXPECT_THAT(deploy(kSpanningFile), IsEmpty());
  EXPECT_TRUE(is_cluster());
  EXPECT_EQ(web_port_mode(), PortMode::ingress);
  EXPECT_EQ(spec().services.at("db").ports.at(0).mode, PortMode::unspecified);
  EXPECT_TRUE(spec().services.at("db").is_dns_round_robin);

  run("shop.web.1", 1);
  const core::Index version = service.view()->stacks.at("shop").version;
  EXPECT_THAT(deploy(kSpanningFile), IsEmpty());
  EXPECT_EQ(service.view()->stacks.at("shop").version, version);
  EXPECT_TRUE(web_still_runs());
}

TEST_F(DeployNetworkTest, TheReplicaWarningNamesThePortThatIsInHostMode) {
  turn_on();
  deploy_as("other", "services: {web: {image: nginx, ports: ['81:81']}}");
  EXPECT_THAT(deploy("services: {web: {image: nginx, scale: 2, ports: ['80:80', '81:81']}}"),
              Contains(HasSubstr("each of the 2 replicas publishes port 81")));
  EXPECT_EQ(web_port_mode(), PortMode::ingress);
}

TEST_F(DeployNetworkTest, AnInvalidAliasProducesAWarningOnlyOnTheNetwork) {
  const std::string file = "services: {web: {image: nginx, networks: {default: {aliases: [a b]}}}}";
  upgrade();
  EXPECT_THAT(deploy_as("before", file), IsEmpty());
  set_network({.is_enabled = true});
  EXPECT_THAT(deploy(file), ElementsAre(HasSubstr("\"a b\" is not a valid DNS name")));
}

TEST_F(DeployNetworkTest, AStackThatAHostCannotServeKeepsItsWarningsAndGetsTheReason) {
  turn_on();
  const container::StatePtr view = service.view();
  for (const auto& [id, node] : view->nodes) {
    container::NodeFacts facts = node.facts;
    facts.network.missing = "nft is not installed";
    service.world.apply(container::DescribeNode{.life = node.life(id), .facts = facts});
  }
  const container::Words warnings = deploy(kSpanningFile);
  EXPECT_THAT(warnings, Contains(HasSubstr("ingress mode is ignored")));
  EXPECT_THAT(warnings.back(), HasSubstr("nft is not installed"));
  EXPECT_FALSE(is_cluster());
}

TEST_F(DeployNetworkTest, MovingToTheNetworkAndBackProducesAWarning) {
  upgrade();
  deploy(kPortFile);
  run("shop.web.1", 1);
  set_network({.is_enabled = true});
  EXPECT_TRUE(web_still_runs());
  EXPECT_THAT(deploy(kPortFile), ElementsAre(HasSubstr("Docker knows network shop_default as"),
                                             HasSubstr("shop moves to the cluster network")));
  EXPECT_FALSE(web_still_runs());

  set_network(container::new_cluster_network_settings());
  EXPECT_THAT(deploy(kPortFile),
              ElementsAre(HasSubstr("80/tcp of service web changes to ingress")));
  set_network({});
  EXPECT_THAT(deploy(kPortFile), ElementsAre(HasSubstr("shop leaves the cluster network"),
                                             HasSubstr("network.enabled=true")));
}

TEST_F(DeployNetworkTest, ARollingUpdateMayChangeANetworkThatMovesToTheCluster) {
  const std::string file = "services: {web: {image: nginx, scale: 2}}\n";
  upgrade();
  deploy(file);
  set_network({.is_enabled = true});
  deploy(file + "networks: {default: {internal: true}}");
  EXPECT_THAT(refusal(HttpMethod::put, "/v1/stacks/shop", ApiJson{{"compose", file}}.dump()),
              HasSubstr("must be recreated"));
}

TEST_F(DeployNetworkTest, AnExternalNetworkSpansTheNodesOnceTheClusterHasIt) {
  turn_on();
  EXPECT_THAT(deploy(kEdgeUserFile), ElementsAre(HasSubstr("must exist on every node"),
                                                 HasSubstr("`clouduler network create edge`")));
  EXPECT_FALSE(is_cluster("edge"));
  deploy_as("edge", kEdgeOwnerFile);
  EXPECT_THAT(deploy(kEdgeUserFile), ElementsAre(HasSubstr("moves to the cluster network")));
  EXPECT_TRUE(is_cluster("edge"));
}

TEST_F(DeployNetworkTest, ARequestCanReplaceTheSettings) {
  turn_on();
  deploy(kPortFile, {{"cluster_network", false}});
  EXPECT_FALSE(is_cluster());
  EXPECT_EQ(web_port_mode(), PortMode::unspecified);
  deploy(kPortFile, {{"ingress_ports", ApiJson::array()}});
  EXPECT_TRUE(is_cluster());
  EXPECT_EQ(web_port_mode(), PortMode::unspecified);
  set_network({});
  deploy(kPortFile, {{"cluster_network", true}, {"ingress_ports", ApiJson::array({"80/tcp"})}});
  EXPECT_EQ(web_port_mode(), PortMode::ingress);
}

TEST_F(DeployNetworkTest, InvalidOverridesAreRejected) {
  const auto error = [this](const char* field, const ApiJson& value) {
    ApiJson body{{"compose", kPortFile}};
    body[field] = value;
    return refusal(HttpMethod::put, "/v1/stacks/shop", body.dump());
  };
  EXPECT_EQ(error("cluster_network", "no"),
            "400 'cluster_network' must be true or false, not a string");
  EXPECT_THAT(error("ingress_ports", "80/tcp"), HasSubstr("must be a list"));
  EXPECT_THAT(error("ingress_ports", ApiJson::array({80})),
              HasSubstr("'ingress_ports[0]' must be a string"));
  EXPECT_THAT(error("ingress_ports", container::Words(1001, "80/tcp")), HasSubstr("at most 1000"));
  EXPECT_THAT(error("ingress_ports", ApiJson::array({"81/tcp"})), HasSubstr("lists \"81/tcp\""));
}

TEST_F(DeployNetworkTest, TheBackupRecordsHowEachStackUsesTheNetwork) {
  using Use = container::StackNetworkBackup;
  EXPECT_FALSE(backup_of(*service.view()).network);
  turn_on();
  service.world.apply(container::CreateNetwork{.name = "spare", .is_internal = true});
  deploy(kPortFile);
  deploy_as("edge", kEdgeOwnerFile);
  deploy_as("app", kEdgeUserFile);
  deploy_as("open", "services: {a: {image: nginx}}\nnetworks: {default: {name: spare}}");
  deploy("services: {a: {image: nginx}}", {{"cluster_network", false}}, "local");

  const container::Backup backup = backup_of(*service.view());
  EXPECT_EQ(backup.network, container::new_cluster_network_settings());
  EXPECT_EQ(backup.stacks.at("shop").network, (Use{{"shop_default"}, {}, {"80/tcp"}}));
  EXPECT_EQ(backup.stacks.at("edge").network, (Use{{"edge"}, {}, {}}));
  EXPECT_EQ(backup.stacks.at("app").network, (Use{{}, {"edge"}, {}}));
  EXPECT_EQ(backup.stacks.at("open").network, (Use{{}, {"spare"}, {}}));
  EXPECT_FALSE(backup.stacks.at("local").network);
  EXPECT_EQ(backup.networks, (std::map<std::string, container::NetworkBackup>{
                                 {"edge", {false, false}}, {"spare", {true, true}}}));
}

}  // namespace
}  // namespace drivers
