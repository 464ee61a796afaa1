#include "containers/model/network/allocation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "containers/model/apply/check_stack.h"
#include "containers/model/apply/check_state.h"
#include "containers/model/handover/handover.h"
#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace allocation_test {

using cmdlog::Verdict;
using core::NodeId;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using tests::cluster_stack;
using tests::ip;
using tests::networked;
using tests::subnet;

/// A stack with the service `web` on a network of that name.
StackSpec stack_on(const std::string& network, bool is_external, bool is_internal = false) {
  StackSpec spec = cluster_stack({networked("web")});
  spec.networks["default"].name = network;
  spec.networks["default"].is_external = is_external;
  spec.networks["default"].is_internal = is_internal;
  return spec;
}

class AllocationTest : public testing::Test {
 protected:
  /// Why the deploy is refused. Also checks that apply refuses it.
  std::string refusal(const std::string& stack, const StackSpec& spec) {
    const auto checked = check(world_.state(), stack, spec);
    EXPECT_EQ(world_.run(tests::deploying(stack, spec)).verdict, Verdict::invalid);
    return checked ? "" : checked.error().context;
  }

  /// Restarts shop.web.1 until the search has wrapped around twice. Returns the addresses it had.
  std::set<Ipv4> cycle_through_addresses() {
    std::set<Ipv4> seen;
    for (int i = 0; i < 32; ++i) {
      const container::Run run = world_.place("shop.web.1", 1);
      seen.insert(world_.address("shop.web.1"));
      world_.withdraw("shop.web.1");
      world_.confirm(run);
    }
    return seen;
  }

  /// Leaves a withdrawn writer on node 3, which is unreachable. Returns the run.
  container::Run strand_writer() {
    world_.use_small_subnets();
    ServiceSpec db = tests::writer("db", "db");
    db.networks = networked("db").networks;
    world_.deploy("shop", cluster_stack({networked("web"), db}));
    container::Run run = world_.place("shop.db.1", 3);
    stranded_ = world_.address("shop.db.1");
    flagged_ = world_.set_reachable(3, false);
    world_.withdraw("shop.db.1");
    return run;
  }

  GiveUpRun giving_up(const container::Run& run, GivenUp why) const {
    return {.lead = world_.lead(), .run = run, .flagged = flagged_, .why = why};
  }

  tests::NetworkWorld world_;
  Ipv4 stranded_ = 0;
  core::Index flagged_{};
};

TEST_F(AllocationTest, ARunGetsAnAddressInEachOfItsNetworks) {
  world_.deploy("shop", cluster_stack({networked("api", 1, {"back", "front"})}));
  EXPECT_EQ(world_.network("shop_back").subnet, subnet("10.84.0.0/22"));
  EXPECT_EQ(world_.network("shop_front").virtual_ips.at({"shop", "api"}), ip("10.84.4.16"));
  EXPECT_THAT(world_.row("shop.api.1").addresses, IsEmpty());
  world_.place("shop.api.1", 2);
  EXPECT_EQ(world_.row("shop.api.1").addresses,
            (Addresses{{"shop_back", ip("10.84.0.17")}, {"shop_front", ip("10.84.4.17")}}));
}

TEST_F(AllocationTest, SingleNodeAndUnusedNetworksGetNoSubnet) {
  StackSpec spec = tests::parsed_stack({networked("web")});
  spec.networks["unused"].is_cluster = true;
  world_.deploy("shop", spec);
  world_.place("shop.web.1", 1);
  EXPECT_EQ(world_.state().network.networks.size(), 0U);
  EXPECT_THAT(world_.row("shop.web.1").addresses, IsEmpty());
}

TEST_F(AllocationTest, AVirtualIpSurvivesUpdatesScalingAndFailovers) {
  world_.deploy("shop", cluster_stack({networked("web", 2)}));
  const Ipv4 virtual_ip = world_.network("shop_default").virtual_ips.at({"shop", "web"});
  world_.start("shop.web.1", 2);
  ServiceSpec updated = networked("web", 0);
  updated.image = "busybox:2";
  world_.deploy("shop", cluster_stack({networked("api"), updated}));
  world_.deploy("shop", cluster_stack({networked("web", 3)}));
  world_.start("shop.web.1", 3);
  world_.set_reachable(3, false);
  world_.withdraw("shop.web.1");
  EXPECT_EQ(world_.network("shop_default").virtual_ips,
            (std::map<ServiceKey, Ipv4>{{{"shop", "web"}, virtual_ip}}));
}

TEST_F(AllocationTest, SwitchingToDnsRoundRobinFreesTheVirtualIpAndKeepsTheRun) {
  ServiceSpec web = networked("web");
  world_.deploy("shop", cluster_stack({web}));
  world_.start("shop.web.1", 1);
  web.is_dns_round_robin = true;
  world_.deploy("shop", cluster_stack({web}));
  EXPECT_EQ(world_.network("shop_default").virtual_ips.size(), 0U);
  EXPECT_EQ(world_.row("shop.web.1").node, NodeId{1});
}

TEST_F(AllocationTest, AllAddressesButTheLocalBlockAndBroadcastAreUsedInTurn) {
  world_.use_small_subnets();
  world_.deploy("shop", cluster_stack({networked("web")}));
  const std::set<Ipv4> seen = cycle_through_addresses();
  EXPECT_EQ(seen.size(), 14U);
  EXPECT_EQ(*seen.begin(), ip("10.84.0.17"));  // The virtual IP is 10.84.0.16.
  EXPECT_EQ(*seen.rbegin(), ip("10.84.0.30"));
}

// Q52.
TEST_F(AllocationTest, AnAddressIsReservedUntilItsRunIsKnownToHaveStopped) {
  const container::Run run = strand_writer();
  EXPECT_FALSE(cycle_through_addresses().contains(stranded_));
  world_.apply(giving_up(run, GivenUp::waited));
  EXPECT_TRUE(cycle_through_addresses().contains(stranded_));
}

TEST_F(AllocationTest, APromptHandoverFreesTheDriveButNotTheAddress) {
  world_.apply(SetFailoverSettings{.settings = {.handover = Handover::prompt}});
  const container::Run run = strand_writer();
  world_.apply(giving_up(run, GivenUp::prompt));
  EXPECT_EQ(world_.run(giving_up(run, GivenUp::prompt)).verdict, Verdict::redundant);
  EXPECT_EQ(plan_handover(world_.state(), {}, {}, 0).commands.size(), 0U);
  world_.place("shop.db.1", 2);
  EXPECT_FALSE(cycle_through_addresses().contains(stranded_));
  world_.confirm(run);
  EXPECT_TRUE(cycle_through_addresses().contains(stranded_));
}

TEST_F(AllocationTest, ARemovedNodeKeepsItsAddressesForTheHandoverWait) {
  world_.use_small_subnets();
  world_.deploy("shop", cluster_stack({networked("web")}));
  world_.place("shop.web.1", 3);
  const Ipv4 address = world_.address("shop.web.1");
  world_.apply(RemoveNode{.node = NodeId{3}});
  EXPECT_FALSE(cycle_through_addresses().contains(address));
  EXPECT_EQ(plan_handover(world_.state(), {}, std::chrono::seconds(40), 0).commands.size(), 0U);
  const HandoverPlan plan = plan_handover(world_.state(), {}, std::chrono::seconds(60), 0);
  ASSERT_EQ(plan.commands.size(), 1U);
  world_.apply(plan.commands.front());
  EXPECT_TRUE(cycle_through_addresses().contains(address));
  EXPECT_TRUE(world_.state().removed.empty());
}

TEST_F(AllocationTest, ConfirmingANodeDownFreesItsAddresses) {
  strand_writer();
  world_.apply(ConfirmDown{.node = NodeId{3}, .flagged = flagged_});
  EXPECT_TRUE(cycle_through_addresses().contains(stranded_));
}

TEST_F(AllocationTest, ANetworkOutlivesItsStackUntilTheLastRunHasStopped) {
  world_.deploy("shop", cluster_stack({networked("web", 2)}));
  const container::Run first = world_.place("shop.web.1", 1);
  const container::Run second = world_.place("shop.web.2", 2);
  world_.apply(RemoveStack{.name = "shop"});
  world_.confirm(first);
  EXPECT_TRUE(world_.has_network("shop_default"));
  world_.confirm(second);
  EXPECT_FALSE(world_.has_network("shop_default"));
  world_.deploy("shop", cluster_stack({networked("web")}));
  EXPECT_EQ(world_.network("shop_default").subnet, subnet("10.84.4.0/22"));
}

TEST_F(AllocationTest, ANetworkWithoutVirtualIpsOrRunsIsKeptByItsStack) {
  ServiceSpec web = networked("web");
  web.is_dns_round_robin = true;
  world_.deploy("shop", cluster_stack({web}));
  const container::Run run = world_.place("shop.web.1", 1);
  world_.withdraw("shop.web.1");
  world_.confirm(run);
  world_.deploy("other", cluster_stack({networked("web")}));
  EXPECT_TRUE(world_.has_network("shop_default"));
}

TEST_F(AllocationTest, ALargeServiceGetsALargerSubnet) {
  world_.deploy("small", cluster_stack({networked("web")}));
  world_.deploy("large", cluster_stack({networked("web", 600)}));
  EXPECT_EQ(world_.network("large_default").subnet, subnet("10.84.8.0/21"));
}

TEST_F(AllocationTest, ASubnetAvoidsTheRoutesOfAllNodes) {
  world_.change_facts(3, [](NodeFacts& facts) {
    facts.network.routes = {{subnet("10.84.0.0/21"), false}, {subnet("10.84.9.9/32"), true}};
  });
  world_.deploy("shop", cluster_stack({networked("web")}));
  EXPECT_EQ(world_.network("shop_default").subnet, subnet("10.84.12.0/22"));
  world_.change_facts(2, [](NodeFacts& facts) {
    facts.network.routes = {{subnet("10.84.0.0/14"), false}};
  });
  EXPECT_THAT(refusal("other", cluster_stack({networked("web")})),
              HasSubstr("no free /22 subnet outside the route to 10.84.0.0/14 on node b"));
}

TEST_F(AllocationTest, ASubnetAvoidsTheAddressesOfAllNodes) {
  world_.change_facts(2, [](NodeFacts& facts) { facts.address = "10.84.1.7:8421"; });
  world_.deploy("shop", cluster_stack({networked("web")}));
  EXPECT_EQ(world_.network("shop_default").subnet, subnet("10.84.4.0/22"));
}

TEST_F(AllocationTest, AFullRangeRefusesNetworksUntilOneIsRemoved) {
  world_.use_small_subnets();
  for (int i = 0; i < 8; ++i) world_.apply(CreateNetwork{.name = "net" + std::to_string(i)});
  EXPECT_EQ(world_.run(CreateNetwork{.name = "more"}).verdict, Verdict::invalid);
  EXPECT_THAT(refusal("shop", cluster_stack({networked("web")})),
              HasSubstr("network.range (10.84.0.0/24) has no free /27 subnet for network shop_"));
  world_.apply(RemoveNetwork{.name = "net3"});
  world_.apply(CreateNetwork{.name = "more"});
  EXPECT_EQ(world_.network("more").subnet, subnet("10.84.0.96/27"));
}

TEST_F(AllocationTest, AFullNetworkRefusesPlacementsAndServices) {
  world_.use_small_subnets();
  world_.deploy("shop", cluster_stack({networked("web")}));
  world_.deploy("shop", cluster_stack({networked("web", 15)}));
  for (int slot = 1; slot <= 14; ++slot) world_.place("shop.web." + std::to_string(slot), 1);
  EXPECT_EQ(free_addresses(world_.state(), world_.network("shop_default")), 0U);
  EXPECT_EQ(world_.run(world_.placing("shop.web.15", 1)).verdict, Verdict::changed_since);
  EXPECT_THAT(refusal("shop", cluster_stack({networked("web", 15), networked("api")})),
              HasSubstr("network shop_default (10.84.0.0/27) has no free address for service api"));
  world_.deploy("other", cluster_stack({networked("web")}));
  world_.place("other.web.1", 1);
}

TEST_F(AllocationTest, StacksShareANetworkByItsName) {
  world_.deploy("one", stack_on("proxy", false));
  world_.deploy("two", stack_on("proxy", true));
  world_.deploy("three", stack_on("proxy", false));
  EXPECT_THAT(stacks_on(world_.state(), "proxy"), ElementsAre("one", "three", "two"));
  EXPECT_EQ(world_.network("proxy").virtual_ips.size(), 3U);
  world_.apply(RemoveStack{.name = "one"});
  world_.apply(RemoveStack{.name = "three"});
  EXPECT_EQ(world_.network("proxy").virtual_ips.size(), 1U);
  world_.apply(RemoveStack{.name = "two"});
  EXPECT_FALSE(world_.has_network("proxy"));
}

TEST_F(AllocationTest, AnExternalNetworkMustExist) {
  EXPECT_THAT(refusal("shop", stack_on("proxy", true)), HasSubstr("network create proxy"));
}

TEST_F(AllocationTest, OnlyTheSoleUserOfANetworkChangesItsIsolation) {
  world_.deploy("one", stack_on("data", false));
  world_.deploy("one", stack_on("data", false, true));
  EXPECT_TRUE(world_.network("data").is_internal);
  world_.deploy("two", stack_on("data", false));
  EXPECT_TRUE(world_.network("data").is_internal);
  world_.deploy("three", stack_on("open", false));
  EXPECT_THAT(refusal("four", stack_on("open", false, true)),
              HasSubstr("declares network open as internal"));
}

TEST_F(AllocationTest, AStandaloneNetworkExistsUntilItIsRemoved) {
  world_.apply(CreateNetwork{.name = "data", .is_internal = true});
  EXPECT_EQ(world_.run(CreateNetwork{"data", true}).verdict, Verdict::redundant);
  EXPECT_EQ(world_.run(CreateNetwork{"data", false}).verdict, Verdict::exists);
  world_.deploy("shop", stack_on("data", false));
  EXPECT_TRUE(world_.network("data").is_internal);
  EXPECT_EQ(world_.run(RemoveNetwork{.name = "data"}).verdict, Verdict::invalid);
  world_.apply(RemoveStack{.name = "shop"});
  world_.apply(RemoveNetwork{.name = "data"});
  EXPECT_FALSE(world_.has_network("data"));
  EXPECT_EQ(world_.run(RemoveNetwork{.name = "data"}).verdict, Verdict::not_found);
}

TEST_F(AllocationTest, AStacksNetworkBecomesStandaloneOnlyAfterTheStackIsRemoved) {
  world_.deploy("shop", stack_on("data", false));
  const container::Run run = world_.place("shop.web.1", 1);
  EXPECT_EQ(world_.run(CreateNetwork{.name = "data"}).verdict, Verdict::exists);
  world_.apply(RemoveStack{.name = "shop"});
  EXPECT_EQ(world_.run(RemoveNetwork{.name = "data"}).verdict, Verdict::not_found);
  world_.apply(CreateNetwork{.name = "data"});
  world_.confirm(run);
  EXPECT_TRUE(world_.has_network("data"));
}

TEST_F(AllocationTest, InvalidNetworkNamesAreRefused) {
  for (const std::string& name :
       Words{"", "host", "bridge", "none", "a b", "a\nb", "../a", std::string(64, 'a')}) {
    EXPECT_EQ(world_.run(CreateNetwork{.name = name}).verdict, Verdict::invalid) << name;
  }
}

TEST_F(AllocationTest, AnIngressPortHasOneOwnerPerProtocol) {
  ServiceSpec web = networked("web");
  web.ports = {tests::published(80, PortMode::ingress)};
  world_.deploy("one", cluster_stack({web}));
  EXPECT_THAT(refusal("two", cluster_stack({web})),
              HasSubstr("service one.web already publishes port 80/tcp"));
  web.ports.front().protocol = "udp";
  world_.deploy("two", cluster_stack({web}));
}

TEST_F(AllocationTest, TheStateCheckFindsBrokenAllocations) {
  world_.deploy("shop", cluster_stack({networked("web", 1, {"back", "front"})}));
  world_.place("shop.web.1", 1);
  const auto broken_by = [this](const auto& change) {
    State state = world_.state();
    change(state, state.network.networks.at("shop_back"));
    return check_state(state);
  };
  EXPECT_THAT(broken_by([](State&, NetworkRow& row) { row.virtual_ips.begin()->second += 1; }),
              HasSubstr("10.84.0.17 has two holders"));
  EXPECT_THAT(broken_by([](State&, NetworkRow& row) { row.virtual_ips.begin()->second -= 1; }),
              HasSubstr("10.84.0.15 is not in network shop_back"));
  EXPECT_THAT(broken_by([](State&, NetworkRow& row) { row.subnet.prefix = 21; }),
              HasSubstr("overlap"));
  EXPECT_THAT(broken_by([](State&, NetworkRow& row) { row.subnet.prefix = 40; }),
              HasSubstr("invalid or duplicate subnet"));
  EXPECT_THAT(broken_by([](State& state, NetworkRow&) { state.leases.clear(); }),
              HasSubstr("index of addresses"));
}

}  // namespace allocation_test
}  // namespace
}  // namespace container
