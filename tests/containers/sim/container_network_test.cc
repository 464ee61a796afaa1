#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <list>

#include "containers/model/state/features.h"
#include "containers/service/modules/network/network_module.h"
#include "sim/containers/network/sim_network_probe.h"
#include "tests/containers/sim/container_network_world.h"

namespace sim::container_network_test {
namespace {

using testing::HasSubstr;

// ---- checks ------------------------------------------------------------------------------------

/// Node 3 has no network module, so it responds to no request for a check.
class NetworkChecksTest : public ContainerNetworkTest {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(ContainerNetworkTest::SetUp());
    for (const std::uint32_t node : {1U, 2U}) {
      drivers::ContainerNode& daemon = *host(node).daemon();
      modules_.emplace_back(daemon.module_context(), daemon.network(),
                            std::make_unique<SimNetworkProbe>(world_, host(node).network()));
    }
    add("web", 1).ports = {{.host_ip = "", .host_port = 80, .container_port = 80}};
    deploy(1);
  }

  drivers::ApiJson port() {
    return core::json_of(world_.run(NodeId{1}, modules_.front().check_ports("shop"))->ports.at(0));
  }

  std::list<drivers::NetworkModule> modules_;
};

TEST_F(NetworkChecksTest, APortIsOpenExceptWhereAnotherProgramHasIt) {
  EXPECT_EQ(port()["open_on"].dump(), R"(["n1","n2"])");
  host(2).network().taken_ports["80/tcp"] = "nginx";
  world_.run_for(3s);
  EXPECT_EQ(port()["open_on"].dump(), R"(["n1"])");
  EXPECT_EQ(port()["closed_on"][0].dump(), R"({"node":"n2","reason":"nginx has the port"})");
}

TEST_F(NetworkChecksTest, ANodeOfAnEarlierReleaseIsJudgedByItsReportToTheCluster) {
  container::State state = *view();
  container::NodeFacts& facts = state.nodes.at(NodeId{3}).facts;
  facts.newest_format = 7;
  const drivers::PortsReports reports{{NodeId{3}, core::fail(core::Errc::unavailable, "unknown")}};
  EXPECT_EQ(drivers::stack_ports(state, "shop", reports).ports.at(0).open_on.at(0), "n3");
  facts.network.blocked_ports = {"80/tcp"};
  EXPECT_TRUE(drivers::stack_ports(state, "shop", reports).ports.at(0).open_on.empty());
}

TEST_F(NetworkChecksTest, EachNodeReportsItsOwnProbes) {
  host(2).network().is_tunnel_blocked = true;
  const drivers::ApiJson response =
      core::json_of(world_.run(NodeId{1}, modules_.front().checks()).value());
  std::string results;
  for (const drivers::ApiJson& one : response["checks"]) {
    results += one.value("node", "") + " " + one.value("result", "") + "; ";
  }
  EXPECT_EQ(results, "n1 failed; n1 ok; n2 failed; n2 failed; n3 skipped; ");
}

// ---- early removal -----------------------------------------------------------------------------

TEST_F(ContainerNetworkTest, TwoMissedProbesEndLoadBalancingOnAllNodesAndRescheduleNothing) {
  use_long_timeouts();
  add("client", 3);
  add("web").is_global = true;
  deploy(4);
  const auto instances = view()->instances;
  net_.set_isolated(NodeId{2}, true);
  const core::Time removed = time_until([&] { return backends("web") == Nodes{1, 3}; });
  EXPECT_GT(removed, 500ms);  // One probe interval.
  EXPECT_LT(removed, 2s);
  EXPECT_TRUE(is_suspect(2, 3));
  world_.run_for(10s);
  for (const auto& [key, row] : instances) {
    EXPECT_EQ(view()->instances.at(key).node, row.node);
    EXPECT_EQ(view()->instances.at(key).epoch, row.epoch);
  }
  EXPECT_TRUE(admits(3, 2));  // Existing connections continue.
  net_.set_isolated(NodeId{2}, false);
  EXPECT_TRUE(wait([&] { return backends("web") == Nodes{1, 2, 3}; }));
}

TEST_F(ContainerNetworkTest, OneMissedProbeRemovesNoBackend) {
  ASSERT_NO_FATAL_FAILURE(deploy_web());
  const auto is_marked = [&] { return is_suspect(2); };
  for (int i = 0; i < 10; ++i) {
    net_.set_isolated(NodeId{2}, true);
    EXPECT_FALSE(world_.run_until(is_marked, 450ms));
    net_.set_isolated(NodeId{2}, false);
    EXPECT_FALSE(world_.run_until(is_marked, 1600ms));
  }
}

TEST_F(ContainerNetworkTest, TheLastBackendOfAServiceStaysOnASuspectNode) {
  use_long_timeouts();
  add("database", 2);
  add("client", 1);
  add("web").is_global = true;
  deploy(5);
  host(2).kill_daemon();
  ASSERT_TRUE(wait([&] { return backends("web") == Nodes{1, 3}; }));
  EXPECT_EQ(backends("database"), Nodes{2});
}

TEST_F(ContainerNetworkTest, ANewLeaderCountsOnlyItsOwnProbes) {
  use_long_timeouts();
  change_failover([](auto& settings) { settings.probe_interval_ms = 5000; });
  ASSERT_NO_FATAL_FAILURE(deploy_web());
  host(1).kill_daemon();
  ASSERT_TRUE(wait([&] { return view(2)->lead.life.node != NodeId{1}; }));
  const core::Time marked = time_until([&] { return is_suspect(1, 2); });
  EXPECT_GE(marked, 5s);
  EXPECT_LT(marked, 6s);
}

TEST_F(ContainerNetworkTest, AnInstanceGetsConnectionsOnlyOnceItIsHealthy) {
  host(2).machine().programs["good"].healthy_after = 30s;
  add("client", 1);
  container::ServiceSpec& web = add("web");
  web.is_global = true;
  web.health.emplace().test = {"CMD", "true"};
  deploy(4);
  EXPECT_EQ(backends("web"), (Nodes{1, 3}));
  EXPECT_TRUE(wait([&] { return backends("web") == Nodes{1, 2, 3}; }));
}

TEST_F(ContainerNetworkTest, TheOnlyInstanceGetsConnectionsOnlyWhileItIsHealthy) {
  host(2).machine().programs["good"].healthy_after = 30s;
  add("client", 1);
  add("web", 2).health.emplace().test = {"CMD", "true"};
  start_stack(2);
  EXPECT_FALSE(world_.run_until([&] { return !backends("web").empty(); }, 20s));
  ASSERT_TRUE(wait([&] { return backends("web") == Nodes{2}; }));
  const DataPath now = path();
  for (const Interface& one : now.interfaces()) {
    if (one.run.instance.service == "web") host(2).machine().make_unhealthy(one.container);
  }
  EXPECT_TRUE(wait([&] { return backends("web").empty(); }));
  EXPECT_EQ(nodes_of("web"), Nodes{2});
}

// ---- network fencing ---------------------------------------------------------------------------

TEST_F(ContainerNetworkTest, ANodeStaysFencedUntilItsStaleContainersHaveStopped) {
  ASSERT_NO_FATAL_FAILURE(deploy_web());
  host(2).machine().is_stuck = true;
  net_.set_isolated(NodeId{2}, true);
  ASSERT_TRUE(wait([&] { return !is_reachable(2); }));
  world_.run_for(1s);
  EXPECT_FALSE(admits(1, 2));
  EXPECT_FALSE(admits(3, 2));
  net_.set_isolated(NodeId{2}, false);
  ASSERT_TRUE(wait([&] { return is_reachable(2); }));
  world_.run_for(10s);
  EXPECT_EQ(nodes_of("web"), (Nodes{1, 2, 3}));
  EXPECT_FALSE(admits(1, 2));
  EXPECT_FALSE(admits(3, 2));
  host(2).machine().is_stuck = false;
  EXPECT_TRUE(wait([&] { return admits(1, 2) && backends("web") == Nodes{1, 2, 3}; }));
}

TEST_F(ContainerNetworkTest, NetworkFencingDoesNotShortenTheHandoverOfAWriter) {
  change_failover([](auto& settings) { settings.stop_grace_ms = 10'000; });
  for (const auto& one : hosts_) one->machine().programs["good"].stops_after = 9s;
  ASSERT_NO_FATAL_FAILURE(deploy_writer_on(2));
  net_.set_isolated(NodeId{2}, true);
  const core::Time fenced = time_until([&] { return !admits(1, 2) && !admits(3, 2); });
  EXPECT_EQ(nodes_of("writer"), Nodes{2});
  const core::Time moved = fenced + time_until([&] { return runs(1) || runs(3); });
  EXPECT_GE(moved, container::longest_afterlife(kFenceTimeout, 10s) - 2 * container::kBeatInterval);
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

TEST_F(ContainerNetworkTest, AnAddressIsNotReusedWhileItsContainerRunsEvenWithPromptHandover) {
  change_failover([](auto& settings) { settings.handover = container::Handover::prompt; });
  ASSERT_NO_FATAL_FAILURE(deploy_writer_on(2));
  host(2).machine().is_stuck = true;
  net_.set_isolated(NodeId{2}, true);
  ASSERT_TRUE(wait([&] { return nodes_of("writer").size() == 2; }));
  // Of the 15 addresses, the virtual IPs take two and the writers two.
  add("web").replicas = 12;
  start_stack(13);
  world_.run_for(5s);
  EXPECT_EQ(path().interfaces().size(), 13u);
  host(2).machine().is_stuck = false;
  net_.set_isolated(NodeId{2}, false);
  EXPECT_TRUE(wait([&] { return view()->leaving.empty() && path().interfaces().size() == 13; }));
  EXPECT_EQ(nodes_of("writer").size(), 1u);
}

// ---- reuse of addresses and subnets ------------------------------------------------------------

TEST_F(ContainerNetworkTest, TheAddressOfARemovedNodeIsReusedOnlyAfterTheHandoverWait) {
  use_long_timeouts();
  add("web").replicas = 14;  // With the virtual IP, they fill the standalone network.
  propose(container::CreateNetwork{.name = "shop_default"});
  deploy(14);
  ASSERT_TRUE(runs(2));
  host(2).kill_daemon();
  propose(container::RemoveNode{.node = NodeId{2}});
  world_.run_for(60s);
  EXPECT_TRUE(runs(2));
  EXPECT_EQ(path().interfaces().size(), 14u);
  EXPECT_FALSE(admits(1, 2));
  EXPECT_TRUE(wait([&] { return !runs(2) && path().interfaces().size() == 14; }));
}

TEST_F(ContainerNetworkTest, ASubnetIsReusedOnlyAfterTheLastContainerInItHasStopped) {
  container::NetworkSettings settings = view()->network.settings;
  settings.range.prefix = settings.subnet_prefix = 24;
  propose(container::SetNetworkSettings{.settings = settings,
                                        .seen = view()->network.settings_version});
  ASSERT_NO_FATAL_FAILURE(deploy_web());
  host(2).machine().is_stuck = true;
  propose(container::RemoveStack{.name = "shop"});
  world_.run_for(20s);
  EXPECT_FALSE(propose(container::CreateNetwork{.name = "other"}).holds());
  host(2).machine().is_stuck = false;
  ASSERT_TRUE(wait([&] { return view()->network.networks.empty(); }));
  stack_.networks.at("default").name = "other";
  ASSERT_NO_FATAL_FAILURE(deploy_web());
  EXPECT_EQ(network_judge_->reached().at("subnet reused"), 1u);
}

// ---- the daemon is not in the data path --------------------------------------------------------

TEST_F(ContainerNetworkTest, ARestartedDaemonAppliesNoStalePlan) {
  use_long_timeouts();
  add("client", 3);
  add("web").is_global = true;
  deploy(4);
  const std::uint64_t changes = host(3).network().changes();
  const container::NetworkPlan plan = host(3).network().rules();
  host(3).kill_daemon();
  net_.set_isolated(NodeId{3}, true);
  host(3).start_daemon();
  world_.run_for(10s);
  EXPECT_EQ(host(3).network().changes(), changes);
  EXPECT_EQ(backends("web"), (Nodes{1, 2, 3}));
  net_.set_isolated(NodeId{3}, false);
  ASSERT_TRUE(wait([&] { return host(3).network().changes() > changes; }));
  settle();
  EXPECT_EQ(host(3).network().rules(), plan);
}

class NetworkBeforeUpgradeTest : public ContainerNodeWorld {};

TEST_F(NetworkBeforeUpgradeTest, TheRulesOfAnAbandonedGenerationAreRemoved) {
  founding_level_ = container::feature::kClusterNetwork.level - 1;
  lan_.emplace(SimLan{net_});
  make_host(1);
  const auto stale = std::make_shared<container::NetworkPlan>();
  stale->subnets = {{container::make_ipv4(10, 1, 0, 0), 24}};
  SimHostNetwork earlier_daemon(world_, host(1).network());
  ASSERT_TRUE(world_.run(NodeId{1}, earlier_daemon.apply(stale)));
  ASSERT_EQ(host(1).network().rules().subnets.size(), 1U);
  start_alone();
  EXPECT_TRUE(wait([&] { return host(1).network().rules().subnets.empty(); }));
}

TEST_F(ContainerNetworkTest, TheNetworkReturnsAfterAPowerCutAndAKeyChange) {
  ASSERT_NO_FATAL_FAILURE(deploy_web());
  host(2).cut_power();
  EXPECT_EQ(host(2).network().rules(), container::NetworkPlan());
  host(3).network().key_version += 1;
  host(2).restore_power();
  world_.run_for(10s);
  EXPECT_EQ(host(3).network().tunnel().public_key, "tunnel-key-3-2");
  EXPECT_EQ(backends("web"), (Nodes{1, 2, 3}));
}

TEST_F(ContainerNetworkTest, ANodeWithABrokenTunnelIsReportedAndGetsNoWork) {
  ASSERT_NO_FATAL_FAILURE(deploy_web());
  host(2).network().is_tunnel_blocked = true;
  world_.run_for(12s);
  EXPECT_THAT(warnings_of(network_problems(*view())),
              testing::ElementsAre(testing::AllOf(HasSubstr("node n2"), HasSubstr("tunnel"))));
  EXPECT_TRUE(is_reachable(2));
  EXPECT_EQ(backends("web"), (Nodes{1, 3}));
  add("api").replicas = 3;
  start_stack(7);
  EXPECT_EQ(nodes_of("api"), (Nodes{1, 3}));
  host(2).network().is_tunnel_blocked = false;
  settle();
}

// ---- the floating IP ---------------------------------------------------------------------------

TEST_F(ContainerNetworkTest, TheFloatingIpOfAKilledDaemonExpiresBeforeItMoves) {
  ASSERT_NO_FATAL_FAILURE(float_on_node_2());
  host(2).kill_daemon();
  EXPECT_EQ(holders(), Nodes{2});
  expect_takeover_after_the_wait();
}

TEST_F(ContainerNetworkTest, TheFloatingIpOfAPartitionedNodeExpiresBeforeItMoves) {
  ASSERT_NO_FATAL_FAILURE(float_on_node_2());
  net_.set_isolated(NodeId{2}, true);
  expect_takeover_after_the_wait();
  net_.set_isolated(NodeId{2}, false);
  world_.run_for(10s);
  EXPECT_EQ(holders(), Nodes{1});
}

TEST_F(ContainerNetworkTest, AHolderWhoseViewIsBehindDoesNotRenewTheFloatingIp) {
  ASSERT_NO_FATAL_FAILURE(float_on_node_2());
  host(2).pause_log();  // The node still receives proofs of quorum, but no entries.
  set_floating_ip(0);
  EXPECT_LE(time_until([&] { return holders().empty(); }), kFenceTimeout + 1s);
  EXPECT_EQ(view(2)->network.settings.floating_ip, kFloatingIp);
  EXPECT_TRUE(is_open(2));
}

TEST_F(ContainerNetworkTest, ADrainedNodeReleasesTheFloatingIpWithoutAWait) {
  ASSERT_NO_FATAL_FAILURE(float_on_node_2());
  set_availability(2, container::Availability::drained);
  EXPECT_LT(time_until([&] { return holders() == Nodes{1}; }), 1s);
}

TEST_F(ContainerNetworkTest, APlannedShutdownReleasesTheFloatingIpWithoutAWait) {
  ASSERT_NO_FATAL_FAILURE(float_on_node_2());
  host(2).shut_down();
  EXPECT_LT(time_until([&] { return holders() == Nodes{1}; }), 1s);
}

TEST_F(ContainerNetworkTest, AChangedFloatingIpReplacesTheOldAddress) {
  ASSERT_NO_FATAL_FAILURE(float_on_node_2());
  set_floating_ip(kFloatingIp + 1);
  ASSERT_TRUE(wait([&] { return !holders(kFloatingIp + 1).empty(); }));
  EXPECT_EQ(holders(), Nodes{});
}

}  // namespace
}  // namespace sim::container_network_test
