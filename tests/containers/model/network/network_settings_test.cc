#include "containers/model/network/network_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace network_settings_test {

using cmdlog::Verdict;
using testing::HasSubstr;
using tests::ip;
using tests::NetworkWorld;
using tests::subnet;

std::string error_of(const core::Result<void>& result) {
  return result ? "" : result.error().context;
}

std::string refusal(const NetworkSettings& settings) {
  return error_of(check(settings));
}

TEST(NetworkSettingsTest, AnUpgradedClusterKeepsSingleNodeNetworksAndHostPorts) {
  tests::ContainerWorld world;
  world.upgrade();
  EXPECT_FALSE(is_network_in_use(world.state()));
  EXPECT_FALSE(world.state().network.settings.is_ingress_default);
}

TEST(NetworkSettingsTest, ValuesAtTheLimitsAreAccepted) {
  EXPECT_EQ(refusal({.range = subnet("10.0.0.0/8"), .subnet_prefix = 8, .mtu = 576}), "");
  EXPECT_EQ(refusal({.range = subnet("10.0.0.0/24"), .subnet_prefix = 27, .mtu = 9000}), "");
}

TEST(NetworkSettingsTest, ARefusalNamesTheSettingAndItsValue) {
  EXPECT_THAT(refusal({.range = subnet("10.0.0.0/7")}), HasSubstr("range (10.0.0.0/7)"));
  EXPECT_THAT(refusal({.range = subnet("10.0.0.0/25")}), HasSubstr("from 8 to 24"));
  EXPECT_THAT(refusal({.range = {0, 99}}), HasSubstr("from 8 to 24"));
  EXPECT_THAT(refusal({.range = subnet("10.85.0.0/14")}), HasSubstr("use 10.84.0.0/14"));
  for (const char* range : {"0.0.0.0/8", "127.0.0.0/16", "169.0.0.0/8", "240.0.0.0/8"}) {
    EXPECT_THAT(refusal({.range = subnet(range)}), HasSubstr("overlaps loopback")) << range;
  }
  EXPECT_THAT(refusal({.subnet_prefix = 13}), HasSubstr("subnet_prefix (13) must be from 14"));
  EXPECT_THAT(refusal({.subnet_prefix = 28}), HasSubstr("subnet_prefix (28)"));
  EXPECT_THAT(refusal({.tunnel_port = 0}), HasSubstr("tunnel_port"));
  EXPECT_THAT(refusal({.mtu = 575}), HasSubstr("mtu (575)"));
  EXPECT_THAT(refusal({.mtu = 9001}), HasSubstr("mtu (9001)"));
  for (const std::string address : {"127.0.0.1", "10.84.0.9", "255.255.255.255"}) {
    EXPECT_THAT(refusal({.floating_ip = ip(address)}), HasSubstr("floating_ip (" + address));
  }
}

TEST(NetworkSettingsTest, OnlyANewRangeIsCheckedAgainstTheRoutes) {
  NetworkWorld world;
  world.change_facts(2, [](NodeFacts& facts) {
    facts.network.routes.push_back({subnet("10.0.0.0/8"), false});
  });
  const auto against_routes = [&](const char* range) {
    return error_of(check_against_routes(world.state(), {.range = subnet(range)}));
  };
  EXPECT_THAT(against_routes("10.8.0.0/14"), HasSubstr("route to 10.0.0.0/8 on node b"));
  EXPECT_EQ(against_routes("172.20.0.0/14"), "");
  EXPECT_EQ(against_routes("10.84.0.0/14"), "");
}

TEST(NetworkSettingsTest, AFloatingIpMustBeAnUnusedAddressOnANodesLink) {
  NetworkWorld world;
  world.change_facts(2, [](NodeFacts& facts) {
    facts.address = "192.0.2.20:8421";
    facts.network.routes.push_back({subnet("198.51.100.0/24"), false});
  });
  const auto against_routes = [&](const char* address) {
    return error_of(check_against_routes(world.state(), {.floating_ip = ip(address)}));
  };
  EXPECT_EQ(against_routes("192.0.2.2"), "");
  EXPECT_THAT(against_routes("192.0.2.20"), HasSubstr("is the address of node b"));
  EXPECT_THAT(against_routes("198.51.100.1"), HasSubstr("directly connected"));
}

TEST(NetworkSettingsTest, TheMtuFitsTheSmallestLinkUnlessItIsSet) {
  NetworkWorld world;
  const auto mtu_with_link = [&](std::uint32_t node, std::uint32_t mtu) {
    world.change_facts(node, [mtu](NodeFacts& facts) { facts.network.link_mtu = mtu; });
    return tunnel_mtu(world.state());
  };
  EXPECT_EQ(mtu_with_link(1, 9000), 1420U);
  EXPECT_EQ(mtu_with_link(2, 1400), 1320U);
  EXPECT_EQ(mtu_with_link(3, 68), 576U);
  world.change_settings([](NetworkSettings& settings) { settings.mtu = 8000; });
  EXPECT_EQ(tunnel_mtu(world.state()), 8000U);
}

TEST(NetworkSettingsTest, InvalidAndOutdatedChangesAreRefused) {
  NetworkWorld world;
  const NetworkState before = world.state().network;
  const auto verdict_of = [&](const NetworkSettings& settings, core::Index seen) {
    return world.run(SetNetworkSettings{.settings = settings, .seen = seen}).verdict;
  };
  EXPECT_EQ(verdict_of({.mtu = 1}, before.settings_version), Verdict::invalid);
  EXPECT_EQ(verdict_of({.mtu = 1300}, core::Index{1}), Verdict::changed_since);
  EXPECT_EQ(verdict_of(before.settings, before.settings_version), Verdict::redundant);
}

TEST(NetworkSettingsTest, ChangingTheSettingsLeavesNetworksAndRunsAlone) {
  NetworkWorld world;
  world.deploy("shop", tests::cluster_stack({tests::networked("web")}));
  world.start("shop.web.1", 1);
  const State before = world.state();
  world.change_settings(
      [](NetworkSettings& settings) { settings = {.range = subnet("172.20.0.0/14")}; });
  EXPECT_EQ(world.state().instances, before.instances);
  EXPECT_EQ(world.state().network.networks, before.network.networks);
  EXPECT_TRUE(is_network_in_use(world.state()));
}

TEST(NetworkSettingsTest, AReportWithoutNetworkFactsKeepsTheEarlierOnes) {
  NetworkWorld world;
  NodeFacts facts = world.state().nodes.at(core::NodeId{2}).facts;
  facts.network = {};
  world.apply(StartNode{.node = core::NodeId{2}, .token = 9, .facts = facts});
  EXPECT_EQ(world.state().nodes.at(core::NodeId{2}).facts.network.public_key, "key-b");
}

}  // namespace network_settings_test
}  // namespace
}  // namespace container
