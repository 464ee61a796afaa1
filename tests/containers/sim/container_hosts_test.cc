// The cluster network on hosts that have leftover Docker networks, firewalls and neighbors.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/network/address_layout.h"
#include "containers/model/reconcile/labels.h"
#include "sim/containers/engine.h"
#include "tests/containers/sim/container_network_world.h"

namespace sim::container_network_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class ContainerHostsTest : public ContainerNetworkTest {
 protected:
  ContainerHostsTest() { stack_.has_compose_defaults = true; }

  /// Creates a Docker network on node 1.
  void leave_network(const std::string& name, const std::string& subnet,
                     container::Texts labels = {}) {
    ports::NetworkConfig network{name, false, std::move(labels), {}};
    network.addressing.subnet = subnet;
    SimEngine engine(world_, host(1).machine(), world_.executor(NodeId{1}));
    ASSERT_TRUE(world_.run(NodeId{1}, engine.ensure_network(network)));
  }

  void deploy_without_waiting() {
    container::StackSpec stack = stack_;
    choose_network(*view(), "shop", stack);
    propose(container::DeployStack{.name = "shop", .spec = stack, .source = {}, .variables = {}});
  }

  std::string why_web_waits() { return view()->instances.at({"shop", "web", 1}).seen.why; }

  container::Words docker_networks() {
    container::Words all;
    for (const auto& [name, network] : host(1).machine().networks()) {
      all.push_back(name + " " + network.addressing.subnet);
    }
    return all;
  }

  void enable(bool is_on) {
    container::NetworkSettings settings = view()->network.settings;
    settings.is_enabled = is_on;
    propose(container::SetNetworkSettings{.settings = settings,
                                          .seen = view()->network.settings_version});
  }
};

TEST_F(ContainerHostsTest, DockerGetsTheNamesOfServicesButNotOfOneOffRuns) {
  add("web", 1).networks.front().aliases = {"www"};
  container::ServiceSpec& run = add("run", 1);
  run.runs_once = true;
  run.restart = {};
  start_stack(2);
  std::set<container::Words> names;
  for (const SimMachine::Span& span : host(1).machine().spans()) {
    names.insert(span.config.networks.at("shop_default"));
  }
  EXPECT_THAT(names, ElementsAre(container::Words(), container::Words{"www", "web"}));
  propose(container::RemoveStack{.name = "shop"});
  EXPECT_TRUE(wait([&] { return docker_networks().empty(); }));
}

TEST_F(ContainerHostsTest, AnUnusedNetworkOfTheSameNameIsReplacedOnce) {
  leave_network("shop_default", "172.18.0.0/16");
  leave_network("unrelated", "172.19.0.0/16");
  host(1).machine().network_removal_takes = 300ms;
  add("web", 1).replicas = 4;
  deploy(4);
  EXPECT_THAT(docker_networks(),
              ElementsAre("shop_default 10.84.0.0/27", "unrelated 172.19.0.0/16"));
  EXPECT_EQ(host(1).machine().starts_without_network, 0U);
}

TEST_F(ContainerHostsTest, ANetworkOfTheSameNameThatIsInUseIsReportedAndNeverJoined) {
  leave_network("shop_default", "172.18.0.0/16");
  ports::ContainerConfig other;
  other.image = "good";
  host(1).machine().images.insert("good");
  other.networks["shop_default"];
  const std::string id = host(1).machine().run_foreign(other);
  add("web", 1);
  deploy_without_waiting();
  world_.run_for(10s);
  EXPECT_THAT(why_web_waits(),
              HasSubstr("shop_default (172.18.0.0/16) has the same name and is in use"));
  EXPECT_EQ(host(1).machine().spans().size(), 1U);
  host(1).machine().end(id, 0);
  EXPECT_TRUE(wait([&] { return why_web_waits().find("stopped container") != std::string::npos; }));
  SimEngine engine(world_, host(1).machine(), world_.executor(NodeId{1}));
  EXPECT_TRUE(world_.run(NodeId{1}, engine.remove(id)));
  EXPECT_TRUE(wait([&] { return nodes_of("web") == Nodes{1}; }));
}

TEST_F(ContainerHostsTest, TheBridgesOfAnEarlierClusterGiveWay) {
  const core::ClusterIdentity earlier{1, 1};
  leave_network("blog_default", "10.84.0.0/22",
                container::cluster_network_labels(earlier, "blog_default.0a540000"));
  leave_network("shop_default", "10.84.4.0/22",
                container::cluster_network_labels(earlier, "shop_default.0a540400"));
  add("web", 1);
  deploy(1);
  EXPECT_THAT(docker_networks(), ElementsAre("shop_default 10.84.0.0/27"));
}

// Seed 2742: after a forced quorum recovery, a network had its old name with another prefix length.
TEST_F(ContainerHostsTest, ABridgeWithAnotherPrefixLengthIsReplaced) {
  stack_.has_compose_defaults = false;
  const std::string name = "shop_default.0a540000";
  add("web", 1);
  world_.run_for(6s);  // The sweep has run, and would not remove a network that is needed.
  leave_network(name, "10.84.0.0/26", container::cluster_network_labels(kIdentity, name));
  deploy(1);
  EXPECT_THAT(docker_networks(), ElementsAre(name + " 10.84.0.0/27"));
}

TEST_F(ContainerHostsTest, AnOverlappingNetworkOfAUserIsReportedAndKept) {
  leave_network("mine", "10.84.0.0/24");
  add("web", 1);
  deploy_without_waiting();
  world_.run_for(10s);
  EXPECT_THAT(why_web_waits(), HasSubstr("mine (10.84.0.0/24) has an overlapping subnet"));
  EXPECT_THAT(docker_networks(), ElementsAre("mine 10.84.0.0/24"));
}

TEST_F(ContainerHostsTest, ARollingUpdateMovesAStackOffTheClusterNetworkAndBack) {
  container::ServiceSpec& web = add("web", 1);
  web.replicas = 2;
  web.updates_at_once = 1;
  deploy(2);
  const auto both_run_on = [this](const std::string& network) {
    const auto is_on_it = [&network](const SimMachine::Span& span) {
      return !span.ended && span.config.networks.contains(network);
    };
    return wait([&] { return std::ranges::count_if(host(1).machine().spans(), is_on_it) == 2; });
  };
  enable(false);
  deploy_without_waiting();
  EXPECT_TRUE(both_run_on("shop_default.single-node"));
  ASSERT_TRUE(wait([&] { return view()->network.networks.empty(); }));
  enable(true);
  deploy_without_waiting();
  EXPECT_TRUE(both_run_on("shop_default"));
}

TEST_F(ContainerHostsTest, TheOnlyReplicaLeavesANodeWithABlockedTunnelAndDoesNotReturn) {
  add("client", 1);
  ASSERT_NO_FATAL_FAILURE(deploy_writer_on(2));
  host(2).network().is_tunnel_blocked = true;
  ASSERT_TRUE(wait([&] { return !runs(2) && nodes_of("writer").size() == 1; }));
  const Nodes moved = nodes_of("writer");
  host(2).network().is_tunnel_blocked = false;
  world_.run_for(30s);
  EXPECT_EQ(backends("writer"), moved);
  EXPECT_EQ(find_two_writers(hosts_, world_.now()), "");
}

TEST_F(ContainerHostsTest, NothingMovesWhileAllTunnelsAreBlocked) {
  ASSERT_NO_FATAL_FAILURE(deploy_writer_on(2));
  const std::uint64_t epoch = view()->instances.at(kWriter).epoch;
  for (const auto& one : hosts_) one->network().is_tunnel_blocked = true;
  world_.run_for(40s);
  for (const auto& one : hosts_) one->network().is_tunnel_blocked = false;
  settle();
  EXPECT_EQ(view()->instances.at(kWriter).epoch, epoch);
}

TEST_F(ContainerHostsTest, NoNodeTakesAFloatingIpThatAnotherMachineUses) {
  lan_->others[kFloatingIp] = "02:00:00:00:00:99";
  set_floating_ip(kFloatingIp);
  const auto is_held = [this] { return !holders().empty(); };
  EXPECT_FALSE(world_.run_until(is_held, 5s));
  set_availability(1, container::Availability::drained);
  EXPECT_FALSE(world_.run_until(is_held, 10s));
  EXPECT_EQ(view()->network.floating.holder, NodeId{2});
  EXPECT_THAT(warnings_of(network_problems(*view())),
              ElementsAre(HasSubstr("02:00:00:00:00:99 uses it")));
  lan_->others.clear();
  EXPECT_LT(time_until(is_held), 4s);
  world_.run_for(2s);
  EXPECT_THAT(warnings_of(network_problems(*view())), testing::IsEmpty());
}

TEST_F(ContainerHostsTest, ASwitchThatAnswersForTheFailedHolderDoesNotDelayAHandover) {
  ASSERT_NO_FATAL_FAILURE(float_on_node_2());
  lan_->others[kFloatingIp] = "the hardware address of node 2";
  host(2).kill_daemon();
  expect_takeover_after_the_wait();
}

}  // namespace
}  // namespace sim::container_network_test
