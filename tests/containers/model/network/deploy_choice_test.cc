#include "containers/model/network/deploy_choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace deploy_choice_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using tests::cluster_stack;
using tests::networked;
using tests::parsed_stack;
using tests::published;

constexpr const char* kMissing = "nft is missing; install nftables";

ServiceSpec publishing(std::vector<PublishedPort> ports, const std::string& name = "web") {
  ServiceSpec spec = networked(name);
  spec.ports = std::move(ports);
  return spec;
}

class DeployChoiceTest : public testing::Test {
 protected:
  /// Chooses, and deploys the result: whatever was chosen, the deploy must succeed.
  NetworkChoice deploy(StackSpec spec, const std::string& stack = "shop") {
    NetworkChoice choice = choose_network(world_.state(), stack, spec);
    const DeployStack command = tests::deploying(stack, spec);
    EXPECT_EQ(format_of(command), choice.is_on_cluster_network ? 6U : 1U);
    EXPECT_TRUE(world_.run(command).holds());
    return choice;
  }

  void expect_fallback(StackSpec spec, const std::string& reason,
                       const std::string& stack = "shop") {
    const NetworkChoice choice = deploy(std::move(spec), stack);
    EXPECT_FALSE(choice.is_on_cluster_network);
    EXPECT_THAT(choice.warnings,
                testing::Contains(testing::AllOf(HasSubstr("does not use the cluster network"),
                                                 HasSubstr(reason))));
  }

  bool is_ingress(const std::string& stack = "shop") const {
    return find_spec(world_.state(), {stack, "web", 1})->ports.at(0).mode == PortMode::ingress;
  }

  void remove_support(std::uint32_t node) {
    world_.change_facts(node, [](NodeFacts& facts) { facts.network = {.missing = kMissing}; });
  }

  tests::NetworkWorld world_;
};

TEST_F(DeployChoiceTest, ANewClusterUsesTheNetworkAndIngressPorts) {
  const NetworkChoice choice =
      deploy(parsed_stack({publishing({published(80, PortMode::unspecified)})}));
  EXPECT_THAT(choice.warnings, IsEmpty());
  EXPECT_EQ(world_.state().stacks.at("shop").spec,
            cluster_stack({publishing({published(80, PortMode::ingress)})}));
}

// Q59.
TEST_F(DeployChoiceTest, WithTheNetworkOffTheSpecIsThatOfEarlierReleases) {
  world_.change_settings([](NetworkSettings& settings) { settings.is_enabled = false; });
  ServiceSpec web = publishing({published(80, PortMode::ingress), published(81, PortMode::host)});
  web.is_dns_round_robin = true;
  EXPECT_THAT(deploy(parsed_stack({web})).warnings, IsEmpty());
  EXPECT_EQ(world_.state().stacks.at("shop").spec,
            parsed_stack({publishing(
                {published(80, PortMode::unspecified), published(81, PortMode::unspecified)})}));
}

TEST_F(DeployChoiceTest, AStackWithoutNetworksNeedsNoSupportFromItsHosts) {
  for (const std::uint32_t node : {1u, 2u, 3u}) remove_support(node);
  const NetworkChoice choice = deploy(tests::stack({tests::service("web")}));
  EXPECT_FALSE(choice.is_on_cluster_network);
  EXPECT_THAT(choice.warnings, IsEmpty());
}

TEST_F(DeployChoiceTest, OneFitNodeIsEnoughForAReplicatedService) {
  remove_support(1);
  remove_support(2);
  EXPECT_TRUE(deploy(parsed_stack({networked("web", 3)})).is_on_cluster_network);
  remove_support(3);
  expect_fallback(parsed_stack({networked("web")}), kMissing, "other");
}

TEST_F(DeployChoiceTest, AServiceThatNeedsAnUnfitNodeKeepsItsStackOffTheNetwork) {
  remove_support(2);
  ServiceSpec agent = networked("agent");
  agent.is_global = true;
  expect_fallback(parsed_stack({agent, networked("web")}),
                  "service agent may have to run on node b");
  ServiceSpec constrained = networked("web");
  constrained.constraints = {{.key = "node.hostname", .value = "b"}};
  expect_fallback(parsed_stack({constrained}), "node b, where nft is missing", "other");
}

TEST_F(DeployChoiceTest, AVolumeOnAnUnfitNodeKeepsItsStackOffTheNetwork) {
  ServiceSpec db = networked("db");
  db.mounts.emplace_back();
  world_.deploy("shop", parsed_stack({db}));
  world_.place("shop.db.1", 2);
  remove_support(2);
  expect_fallback(parsed_stack({db}), "service db may have to run on node b");
  EXPECT_EQ(world_.row("shop.db.1").node, core::NodeId{2});
  EXPECT_TRUE(deploy(parsed_stack({db}), "shop2").is_on_cluster_network);
}

TEST_F(DeployChoiceTest, OptionsOfASingleBridgeKeepAStackOffTheNetwork) {
  const auto with_option = [](const std::string& option, const std::string& value) {
    StackSpec spec = parsed_stack({networked("web")});
    spec.networks["default"].driver_options["com.docker.network.bridge." + option] = value;
    return spec;
  };
  expect_fallback(with_option("name", "br0"), "com.docker.network.bridge.name");
  expect_fallback(with_option("inhibit_ipv4", "true"), "inhibit_ipv4");
  expect_fallback(with_option("enable_icc", "false"), "enable_icc");
  EXPECT_TRUE(deploy(with_option("enable_icc", "true")).is_on_cluster_network);
}

TEST_F(DeployChoiceTest, AShortageOfSubnetsMovesNoStackOffTheNetwork) {
  deploy(parsed_stack({networked("web")}));
  world_.change_facts(1, [](NodeFacts& facts) {
    facts.network.routes = {{tests::subnet("10.84.0.0/14"), false}};
  });
  expect_fallback(parsed_stack({networked("web")}), "has no free /22 subnet", "other");
  StackSpec grown = parsed_stack({networked("web", 1, {"default", "more"})});
  EXPECT_TRUE(choose_network(world_.state(), "shop", grown).is_on_cluster_network);
}

TEST_F(DeployChoiceTest, AnAbsurdReplicaCountIsLeftForTheStackCheckToRefuse) {
  for (const std::uint32_t replicas : {1U << 30, ~0U}) {
    StackSpec spec = parsed_stack({networked("web", replicas)});
    choose_network(world_.state(), "shop", spec);
    EXPECT_EQ(world_.run(tests::deploying("shop", spec)).verdict, cmdlog::Verdict::invalid);
  }
}

TEST_F(DeployChoiceTest, AnExternalNetworkSpansTheNodesOnlyIfTheClusterHasIt) {
  StackSpec spec = parsed_stack({networked("web", 1, {"default", "proxy"})});
  spec.networks["proxy"].name = "proxy";
  spec.networks["proxy"].is_external = true;
  EXPECT_THAT(deploy(spec).warnings, ElementsAre(HasSubstr("clouduler network create proxy")));
  EXPECT_FALSE(world_.state().stacks.at("shop").spec.networks.at("proxy").is_cluster);
  world_.apply(CreateNetwork{.name = "proxy"});
  EXPECT_THAT(deploy(spec).warnings, IsEmpty());
  EXPECT_EQ(world_.network("proxy").virtual_ips.size(), 1U);
}

TEST_F(DeployChoiceTest, ADeployWarnsIfItSeparatesStacksThatShareANetwork) {
  StackSpec owner = parsed_stack({networked("web")});
  owner.networks["default"].name = "proxy";
  StackSpec user = owner;
  user.networks["default"].is_external = true;
  world_.deploy("edge", owner);
  world_.deploy("shop", user);
  EXPECT_THAT(deploy(owner, "edge").warnings,
              ElementsAre(HasSubstr("stacks edge and shop cannot reach each other on network "
                                    "proxy, because only edge uses it as a cluster network")));
  EXPECT_THAT(deploy(user).warnings, IsEmpty());
  world_.change_settings([](NetworkSettings& settings) { settings.is_enabled = false; });
  EXPECT_THAT(deploy(user).warnings, ElementsAre(HasSubstr("only edge uses it")));
}

TEST_F(DeployChoiceTest, TheSettingDecidesOnlyForPortsWithoutAMode) {
  deploy(parsed_stack({publishing({published(80, PortMode::host)})}));
  EXPECT_FALSE(is_ingress());
  world_.change_settings([](NetworkSettings& settings) { settings.is_ingress_default = false; });
  deploy(parsed_stack({publishing({published(80, PortMode::unspecified)})}));
  EXPECT_FALSE(is_ingress());
  deploy(parsed_stack({publishing({published(80, PortMode::ingress)})}));
  EXPECT_TRUE(is_ingress());
}

TEST_F(DeployChoiceTest, UnsuitablePortsStayLocalWithAWarningOnlyIfIngressWasExplicit) {
  const std::pair<PublishedPort, const char*> cases[] = {
      {{"127.0.0.1", 80, 80, "tcp"}, "it is bound to a host address"},
      {{"", 0, 80, "tcp"}, "it has no fixed published port"},
      {{"", 80, 80, "sctp"}, "ingress supports only TCP and UDP"}};
  for (auto [port, reason] : cases) {
    EXPECT_THAT(deploy(parsed_stack({publishing({port})})).warnings, IsEmpty());
    EXPECT_FALSE(is_ingress());
    port.mode = PortMode::ingress;
    EXPECT_THAT(deploy(parsed_stack({publishing({port})})).warnings,
                ElementsAre(HasSubstr(reason)));
    EXPECT_FALSE(is_ingress());
  }
  deploy(parsed_stack({publishing({{"0.0.0.0", 80, 80, "udp"}})}));
  EXPECT_TRUE(is_ingress());
}

TEST_F(DeployChoiceTest, APortOnAnInternalNetworkNeedsAnExplicitMode) {
  for (const PortMode mode : {PortMode::unspecified, PortMode::ingress}) {
    StackSpec spec = parsed_stack({publishing({published(80, mode)})});
    spec.networks["default"].is_internal = true;
    deploy(spec);
    EXPECT_EQ(is_ingress(), mode == PortMode::ingress);
  }
}

TEST_F(DeployChoiceTest, APortThatTheStackPublishesTwiceStaysLocal) {
  const PublishedPort port = published(80, PortMode::unspecified);
  EXPECT_THAT(deploy(parsed_stack({publishing({port}), publishing({port}, "api")})).warnings,
              testing::Contains(HasSubstr("the stack publishes that port more than once")));
  EXPECT_FALSE(is_ingress());
}

TEST_F(DeployChoiceTest, TheWarningAboutThePortOfAStoppedStackHasTheRemedy) {
  StackSpec spec = parsed_stack({publishing({published(80, PortMode::unspecified)})});
  DeployStack stopped =
      tests::deploying("old", cluster_stack({publishing({published(80, PortMode::ingress)})}));
  stopped.stops = true;
  world_.apply(stopped);
  EXPECT_THAT(deploy(spec).warnings, testing::Contains(HasSubstr("the stopped service old.web")));
}

TEST_F(DeployChoiceTest, APortOnTheFloatingIpGetsAWarning) {
  world_.change_settings([](NetworkSettings& to) { to.floating_ip = tests::ip("192.0.2.50"); });
  PublishedPort port = published(80, PortMode::unspecified);
  port.host_ip = "192.0.2.50";
  EXPECT_THAT(deploy(parsed_stack({publishing({port})})).warnings,
              ElementsAre(HasSubstr("is bound to the floating IP")));
}

TEST_F(DeployChoiceTest, TheFirstStackKeepsAnIngressPortThatASecondOnePublishes) {
  const StackSpec spec = parsed_stack({publishing({published(80, PortMode::unspecified)})});
  deploy(spec);
  EXPECT_THAT(deploy(spec, "other").warnings,
              ElementsAre(HasSubstr("service shop.web publishes the same port"),
                          HasSubstr("will no longer reach service shop.web")));
  EXPECT_FALSE(is_ingress("other"));
  deploy(spec);
  EXPECT_TRUE(is_ingress());
}

TEST_F(DeployChoiceTest, APortRangeGivesALimitedNumberOfWarnings) {
  std::vector<PublishedPort> ports;
  for (std::uint16_t port = 1; port <= 100; ++port) {
    ports.push_back({"127.0.0.1", port, port, "tcp", PortMode::ingress});
  }
  EXPECT_EQ(deploy(parsed_stack({publishing(ports)})).warnings.size(), 20U);
}

}  // namespace deploy_choice_test
}  // namespace
}  // namespace container
