// The names under which Docker knows cluster networks and single-node networks.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/network/address_layout.h"
#include "containers/model/network/deploy_choice.h"
#include "containers/model/reconcile/network_change.h"
#include "containers/model/release/versions.h"
#include "containers/model/spec/parts.h"
#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace docker_names_test {

class DockerNamesTest : public testing::Test {
 protected:
  /// Deploys a stack with one network, and returns Docker's name of that network.
  std::string deploy(const std::string& stack, const NetworkSpec& network = {},
                     bool has_compose_defaults = true) {
    StackSpec spec = tests::parsed_stack({tests::networked("web")});
    spec.networks["default"] = network;
    spec.has_compose_defaults = has_compose_defaults;
    warnings_ = choose_network(world_.state(), stack, spec).warnings;
    EXPECT_TRUE(world_.run(tests::deploying(stack, spec)).holds());
    const std::string name = network_name(spec, stack, "default");
    return spec.networks["default"].is_cluster ? bridge(name).name : name;
  }

  std::string deployed_name(const std::string& stack) const {
    return network_name(world_.state().stacks.at(stack).spec, stack, "default");
  }

  NetworkSpec bridge(const std::string& name) const { return cluster_bridge(world_.state(), name); }

  static NetworkSpec named(const std::string& name, bool is_external = false) {
    NetworkSpec network;
    network.name = name;
    network.is_external = is_external;
    return network;
  }

  void enable(bool is_on) {
    world_.change_settings([is_on](NetworkSettings& settings) { settings.is_enabled = is_on; });
  }

  tests::NetworkWorld world_;
  Words warnings_;  // Of the latest deploy.
};

TEST_F(DockerNamesTest, ANewNetworkHasItsComposeNameAndABridgeThatFirewallsRecognize) {
  EXPECT_EQ(deploy("shop"), "shop_default");
  EXPECT_EQ(bridge("shop_default").driver_options.at("com.docker.network.bridge.name"),
            "br-cld0a540000");
  world_.apply(CreateNetwork{.name = "proxy"});
  EXPECT_EQ(deploy("old", named("proxy", true), false), "proxy");
}

TEST_F(DockerNamesTest, AnExistingNetworkKeepsItsNameUntilTheStackIsRecreated) {
  EXPECT_EQ(deploy("shop", {}, false), "shop_default.0a540000");
  const NetworkSpec before = bridge("shop_default");
  deploy("shop");
  EXPECT_EQ(bridge("shop_default"), before);
  world_.apply(RemoveStack{.name = "shop"});
  EXPECT_EQ(deploy("shop"), "shop_default");
}

TEST_F(DockerNamesTest, ARecreatedNetworkHasItsOldSubnetSoThatItsBridgeCanStay) {
  deploy("shop");
  const Subnet before = world_.network("shop_default").subnet;
  world_.apply(RemoveStack{.name = "shop"});
  deploy("blog");
  deploy("shop");
  EXPECT_EQ(world_.network("shop_default").subnet, before);
  EXPECT_THAT(world_.state().network.removed, testing::IsEmpty());
}

TEST_F(DockerNamesTest, ARecreatedNetworkGetsAnotherSubnetIfItsOldOneIsOutsideTheRange) {
  deploy("shop");
  world_.apply(RemoveStack{.name = "shop"});
  world_.change_settings([](NetworkSettings& to) { to.range = tests::subnet("10.96.0.0/14"); });
  deploy("shop");
  EXPECT_EQ(world_.network("shop_default").subnet, tests::subnet("10.96.0.0/22"));
}

TEST_F(DockerNamesTest, ADeployWarnsIfANewNetworkDoesNotGetItsComposeName) {
  deploy("blog", named("proxy", true));
  deploy("edge", named("proxy"));
  const auto warning = testing::Contains(testing::HasSubstr("network proxy as proxy.0a540000"));
  EXPECT_THAT(warnings_, warning);
  deploy("edge", named("proxy"));
  EXPECT_THAT(warnings_, testing::Not(warning));

  StackSpec spec = tests::parsed_stack({tests::networked("web")});
  spec.networks["default"] = named("proxy", true);
  spec.services["web"].labels["traefik.docker.network"] = "proxy";
  spec.has_compose_defaults = true;
  EXPECT_THAT(choose_network(world_.state(), "blog", spec).warnings, warning);
}

TEST_F(DockerNamesTest, NamesThatDockerReservesAreQualified) {
  EXPECT_EQ(deploy("shop", named("host")), "host.0a540000");
  EXPECT_EQ(deploy("blog", named("default")), "default.0a540400");
}

TEST_F(DockerNamesTest, AClusterNetworkDoesNotTakeTheNameOfASingleNodeNetwork) {
  EXPECT_EQ(deploy("blog", named("proxy", true)), "proxy");
  world_.apply(CreateNetwork{.name = "proxy"});
  EXPECT_EQ(bridge("proxy").name, "proxy.0a540000");
  enable(false);
  EXPECT_EQ(deploy("shop"), "shop_default");
  enable(true);
  EXPECT_EQ(deploy("shop"), "shop_default.0a540400");
}

// Seed 584: the new replicas waited for the network, and the old ones for the new replicas.
TEST_F(DockerNamesTest, AClusterNetworkDoesNotTakeTheNameThatAnOutdatedContainerUses) {
  StackSpec spec = tests::parsed_stack({tests::networked("web", 2)});
  spec.has_compose_defaults = true;
  world_.deploy("shop", spec);
  world_.start("shop.web.1", 1);
  world_.start("shop.web.2", 1);
  StackSpec without = spec;
  without.services["web"].networks.clear();
  without.networks.clear();
  world_.deploy("shop", without);
  ASSERT_TRUE(world_.row("shop.web.1").is_outdated);
  EXPECT_EQ(deploy("shop"), "shop_default.0a540000");
}

TEST_F(DockerNamesTest, ASingleNodeNetworkDoesNotTakeTheNameOfAClusterNetwork) {
  deploy("shop", named("common"));
  enable(false);
  EXPECT_EQ(deploy("shop", named("common")), "common.single-node");
  EXPECT_FALSE(world_.has_network("common"));
  EXPECT_EQ(deploy("shop", named("common")), "common.single-node");
  EXPECT_EQ(deploy("blog", named("common", true)), "common.single-node");
  enable(true);
  EXPECT_EQ(deploy("shop", named("common")), "common");
}

TEST_F(DockerNamesTest, ADeployAvoidsTheNameOfAClusterNetworkThatWasCreatedAfterItsPlan) {
  StackSpec planned = tests::parsed_stack({tests::networked("web")});
  planned.networks["default"] = named("common");
  EXPECT_EQ(deploy("shop", named("common")), "common");
  EXPECT_EQ(world_.run(tests::deploying("blog", planned)).verdict, cmdlog::Verdict::applied);
  EXPECT_EQ(deployed_name("blog"), "common.single-node");
  EXPECT_EQ(world_.run(tests::deploying("blog", planned)).verdict, cmdlog::Verdict::redundant);
}

TEST_F(DockerNamesTest, ARollbackAvoidsTheNameOfAClusterNetworkThatWasCreatedSince) {
  enable(false);
  EXPECT_EQ(deploy("blog", named("common")), "common");
  deploy("blog", named("other"));
  enable(true);
  EXPECT_EQ(deploy("shop", named("common")), "common");
  const auto rollback = plan_rollback(world_.state(), "blog", std::nullopt);
  ASSERT_TRUE(rollback) << rollback.error().context;
  world_.apply(*rollback);
  EXPECT_EQ(deployed_name("blog"), "common.single-node");
}

}  // namespace docker_names_test
}  // namespace
}  // namespace container
