#include "containers/model/network/network_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/network/rules.h"
#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace network_plan_test {

using core::NodeId;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using tests::ip;
using tests::subnet;

/// shop.web (front) runs on nodes 1 and 2, and shop.db (back) on node 3.
class NetworkPlanTest : public testing::Test {
 protected:
  NetworkPlanTest() {
    ServiceSpec web = tests::networked("web", 2, {"front"});
    web.ports = {tests::published(80, PortMode::ingress),
                 tests::published(81, PortMode::unspecified)};
    world_.deploy("shop", tests::cluster_stack({web, tests::networked("db", 1, {"back"})}));
    world_.start("shop.web.1", 1);
    world_.start("shop.web.2", 2);
    world_.start("shop.db.1", 3);
  }

  NetworkPlan plan(std::uint32_t node) const { return plan_network(world_.state(), NodeId{node}); }

  tests::NetworkWorld world_;
  const Ipv4 db_ = ip("10.84.0.17");
  const Ipv4 web1_ = ip("10.84.4.17");
  const Ipv4 web2_ = ip("10.84.4.18");
};

TEST_F(NetworkPlanTest, NothingIsInstalledWithoutANetworkOrMembership) {
  EXPECT_EQ(plan_network(tests::NetworkWorld().state(), NodeId{1}), NetworkPlan());
  EXPECT_EQ(plan(9), NetworkPlan());
}

TEST_F(NetworkPlanTest, ANodeGetsOnlyTheNetworksAndVirtualIpsOfItsRuns) {
  const NetworkPlan planned = plan(1);
  EXPECT_THAT(planned.subnets, ElementsAre(subnet("10.84.0.0/22"), subnet("10.84.4.0/22")));
  EXPECT_THAT(planned.networks, ElementsAre(LocalNetwork{subnet("10.84.4.0/22"), {web1_}}));
  EXPECT_THAT(planned.virtual_ips, ElementsAre(VirtualIp{ip("10.84.4.16"), {web1_, web2_}}));
  EXPECT_THAT(planned.peers, ElementsAre(TunnelPeer{NodeId{2}, "key-b", "b", false, {web2_}},
                                         TunnelPeer{NodeId{3}, "key-c", "c", false, {db_}}));
}

TEST_F(NetworkPlanTest, EveryNodePublishesTheIngressPorts) {
  for (const std::uint32_t node : {1u, 2u, 3u}) {
    EXPECT_THAT(plan(node).ingress, ElementsAre(IngressPort{false, 80, 8080, {web1_, web2_}}));
  }
}

TEST_F(NetworkPlanTest, SuspectAndStoppingRunsKeepTheirConnectionsButGetNoNewOnes) {
  world_.apply(SetSuspect{.lead = world_.lead(), .node = NodeId{2}, .is_suspect = true});
  EXPECT_THAT(plan(1).virtual_ips.at(0).backends, ElementsAre(web1_));
  const container::Run run = world_.run_of("shop.web.1");
  world_.withdraw("shop.web.1");
  EXPECT_THAT(plan(3).ingress.at(0).backends, ElementsAre(web2_));
  EXPECT_THAT(routed_addresses(plan(3)), ElementsAre(db_, web1_, web2_));
  EXPECT_THAT(plan(1).views.at(0).clients, ElementsAre(web1_));
  world_.confirm(run);
  EXPECT_THAT(routed_addresses(plan(3)), ElementsAre(db_, web2_));
  EXPECT_THAT(plan(1).networks, IsEmpty());
}

TEST_F(NetworkPlanTest, AFencedPeerKeepsItsKeyAndLosesItsAddresses) {
  EXPECT_THAT(router_rules(plan(1), {}), HasSubstr("10.84.4.18"));
  EXPECT_THAT(router_rules(plan(1), {}), HasSubstr("240.0.0.2"));
  world_.set_reachable(2, false);
  EXPECT_EQ(plan(1).peers.at(0), (TunnelPeer{NodeId{2}, "key-b", "b", true, {}}));
  EXPECT_THAT(router_rules(plan(1), {}), Not(HasSubstr("10.84.4.18")));
  EXPECT_THAT(router_rules(plan(1), {}), Not(HasSubstr("240.0.0.2")));
}

// Q54.
TEST_F(NetworkPlanTest, RemovedNodesAndNodesWithoutAKeyAreNoPeers) {
  world_.apply(RemoveNode{.node = NodeId{3}});
  world_.change_facts(2, [](NodeFacts& facts) { facts.network = {.missing = "wg is missing"}; });
  EXPECT_THAT(plan(1).peers, IsEmpty());
  EXPECT_THAT(routed_addresses(plan(1)), ElementsAre(web1_));
}

TEST_F(NetworkPlanTest, AHostKeepsItsOwnRouteToAClusterSubnet) {
  world_.change_facts(1, [](NodeFacts& facts) {
    facts.network.routes = {{subnet("10.84.1.0/24"), true}};
  });
  EXPECT_THAT(plan(1).subnets, ElementsAre(subnet("10.84.4.0/22")));
  EXPECT_THAT(host_rules(plan(1), {}), Not(HasSubstr("10.84.0.0/22")));
  EXPECT_THAT(host_rules(plan(2), {}), HasSubstr("10.84.0.0/22"));
}

TEST_F(NetworkPlanTest, ABlockedPortIsLeftToTheHostsProgram) {
  EXPECT_THAT(host_rules(plan(1), {"80/udp"}), HasSubstr("tcp . 80"));
  EXPECT_THAT(host_rules(plan(1), {"80/tcp"}), Not(HasSubstr("tcp . 80")));
}

}  // namespace network_plan_test
}  // namespace
}  // namespace container
