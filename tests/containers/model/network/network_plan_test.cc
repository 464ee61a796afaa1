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
  EXPECT_THAT(plan(1).names.views.at(0).addresses, ElementsAre(web1_));
  world_.confirm(run);
  EXPECT_THAT(routed_addresses(plan(3)), ElementsAre(db_, web2_));
  EXPECT_THAT(plan(1).networks, IsEmpty());
}

TEST_F(NetworkPlanTest, AFencedPeerKeepsItsKeyAndLosesItsAddresses) {
  EXPECT_THAT(router_rules(plan(1)), HasSubstr("10.84.4.18"));
  EXPECT_THAT(router_rules(plan(1)), HasSubstr("240.0.0.2"));
  world_.set_reachable(2, false);
  EXPECT_EQ(plan(1).peers.at(0), (TunnelPeer{NodeId{2}, "key-b", "b", true, {}}));
  EXPECT_THAT(router_rules(plan(1)), Not(HasSubstr("10.84.4.18")));
  EXPECT_THAT(router_rules(plan(1)), Not(HasSubstr("240.0.0.2")));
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
  EXPECT_THAT(host_rules(plan(1).subnets, {}), Not(HasSubstr("10.84.0.0/22")));
  EXPECT_THAT(host_rules(plan(2).subnets, {}), HasSubstr("10.84.0.0/22"));
}

TEST_F(NetworkPlanTest, APortInHostModeTakesPrecedenceOnItsNode) {
  ServiceSpec own = tests::networked("own");
  own.ports = {tests::published(80, PortMode::unspecified)};
  world_.deploy("other", tests::cluster_stack({own}));
  world_.place("other.own.1", 3);
  EXPECT_THAT(plan(3).ingress, IsEmpty());
  EXPECT_EQ(plan(2).ingress.size(), 1U);
}

TEST_F(NetworkPlanTest, AnEarlierStackKeepsItsHiddenClientsAndGetsNoIpv6) {
  EXPECT_THAT(plan(1).ingress.at(0).direct, IsEmpty());
  EXPECT_FALSE(plan(1).ingress.at(0).has_ipv6);
  EXPECT_THAT(plan(1).shown_addresses, IsEmpty());
  world_.report("shop.web.1", RunState::unhealthy);
  world_.report("shop.web.2", RunState::starting);
  EXPECT_THAT(plan(1).ingress.at(0).backends, IsEmpty());
}

TEST_F(NetworkPlanTest, ProbesCoverARunningContainerThePortsAndTheReachablePeers) {
  world_.set_reachable(3, false);
  const ProbePlan probes = plan(1).probes;
  EXPECT_THAT(probes.containers, ElementsAre(ProbedContainer{"shop.web.1", web1_, ip("10.84.4.2"),
                                                             "web", ip("10.84.4.16")}));
  EXPECT_THAT(probes.ports, ElementsAre(ProbedPort{80, web1_, 8080}));
  EXPECT_THAT(probes.tunnels, ElementsAre(ProbedTunnel{"b", ip("240.0.0.2")}));
}

/// The same stack after it has opted in to the compose defaults.
class ComposeNetworkPlanTest : public NetworkPlanTest {
 protected:
  ComposeNetworkPlanTest() {
    change([](StackSpec& spec) { spec.has_compose_defaults = true; });
  }

  void change(const std::function<void(StackSpec&)>& edit) {
    StackSpec spec = world_.state().stacks.at("shop").spec;
    edit(spec);
    world_.deploy("shop", spec);
  }

  std::vector<Ipv4> backends() const { return plan(3).ingress.at(0).backends; }
};

TEST_F(ComposeNetworkPlanTest, OnlyABackendOnTheSameNodeIsReachedDirectly) {
  EXPECT_THAT(plan(1).ingress,
              ElementsAre(IngressPort{false, 80, 8080, {web1_, web2_}, {web1_}, true}));
  EXPECT_THAT(plan(3).ingress.at(0).direct, IsEmpty());
  EXPECT_EQ(plan(1).shown_addresses.at(web1_), ip("10.84.4.16"));
}

TEST_F(ComposeNetworkPlanTest, ABackendIsReachedOnTheNetworkOfItsDefaultRoute) {
  ServiceSpec api = tests::networked("api", 1, {"a", "b"});
  ServiceSpec hidden = tests::networked("hidden", 1, {"a"});
  api.ports = {tests::published(90, PortMode::ingress)};
  hidden.ports = {tests::published(91, PortMode::ingress)};
  StackSpec spec = tests::cluster_stack({api, hidden});
  spec.has_compose_defaults = spec.networks["a"].is_internal = true;
  world_.deploy("app", spec);
  world_.start("app.api.1", 3);
  world_.start("app.hidden.1", 3);
  EXPECT_THAT(plan(3).ingress.at(0).direct, ElementsAre(world_.address("app.api.1", "app_b")));
  EXPECT_THAT(plan(3).ingress.at(1).direct, IsEmpty());
  EXPECT_THAT(plan(3).ingress.at(1).backends, ElementsAre(world_.address("app.hidden.1")));
}

TEST_F(ComposeNetworkPlanTest, RunningInstancesGetTrafficOnlyWhileNoneIsHealthy) {
  world_.report("shop.web.1", RunState::unhealthy);
  EXPECT_THAT(backends(), ElementsAre(web2_));
  world_.report("shop.web.2", RunState::starting);
  EXPECT_THAT(backends(), ElementsAre(web1_, web2_));
  world_.report("shop.web.2", RunState::waiting);
  EXPECT_THAT(backends(), ElementsAre(web1_));
  change([](StackSpec& spec) { spec.is_swarm = true; });
  EXPECT_THAT(backends(), IsEmpty());
}

TEST_F(ComposeNetworkPlanTest, FencedAndStoppingInstancesAreNoLastResort) {
  world_.report("shop.web.1", RunState::unhealthy);
  world_.report("shop.web.2", RunState::unhealthy);
  world_.set_reachable(2, false);
  EXPECT_THAT(backends(), ElementsAre(web1_));
  world_.withdraw("shop.web.1");
  EXPECT_THAT(backends(), IsEmpty());
}

}  // namespace network_plan_test
}  // namespace
}  // namespace container
