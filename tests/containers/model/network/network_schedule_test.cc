#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "containers/model/network/allocation.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/schedule/schedule.h"
#include "containers/model/schedule/standby.h"
#include "containers/model/schedule/updates.h"
#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace network_schedule_test {

using core::NodeId;
using testing::ElementsAre;
using testing::HasSubstr;
using tests::cluster_stack;
using tests::networked;

class NetworkScheduleTest : public testing::Test {
 protected:
  /// Every planned command must apply, and nothing may be left to plan.
  void settle() {
    for (const Command& command : plan_schedule(world_.state(), 7)) world_.apply(command);
    EXPECT_EQ(plan_schedule(world_.state(), 7).size(), 0U);
  }

  /// The nodes of a stack's instances. 0 stands for an instance that waits.
  std::multiset<std::uint64_t> nodes_of(const std::string& stack) const {
    std::multiset<std::uint64_t> nodes;
    for (const auto& [key, row] : world_.state().instances) {
      if (key.stack == stack) nodes.insert(core::raw(row.node));
    }
    return nodes;
  }

  std::string why(const std::string& instance) const {
    return explain(world_.state(), *parse_instance_key(instance));
  }

  void break_tunnel_of_node_3() {
    for (const std::uint32_t node : {1u, 2u}) {
      world_.change_facts(node, [](NodeFacts& facts) { facts.network.unreached = {NodeId{3}}; });
    }
  }

  tests::NetworkWorld world_;
};

TEST_F(NetworkScheduleTest, APortOnANodesAddressKeepsTheServiceOnThatNode) {
  world_.change_facts(3, [](NodeFacts& facts) { facts.address = "192.0.2.3:8421"; });
  StackSpec spec = cluster_stack({networked("web", 2)});
  spec.services["web"].ports = {{.host_ip = "192.0.2.3", .host_port = 80, .container_port = 80}};
  spec.has_compose_defaults = true;
  world_.deploy("shop", spec);
  settle();
  EXPECT_THAT(nodes_of("shop"), ElementsAre(0, 3));
  EXPECT_THAT(why("shop.web.2"), HasSubstr("a port is bound to the address of node c (2 nodes)"));
}

TEST_F(NetworkScheduleTest, OnlySingleNodeNetworksGroupServices) {
  const std::vector<ServiceSpec> services{networked("api"), networked("db"), networked("web")};
  world_.deploy("new", cluster_stack(services));
  world_.deploy("old", tests::parsed_stack(services));
  settle();
  EXPECT_THAT(nodes_of("new"), ElementsAre(1, 2, 3));
  EXPECT_THAT(nodes_of("old"), testing::Each(*nodes_of("old").rbegin()));
}

TEST_F(NetworkScheduleTest, ASharedVolumeStillGroupsServices) {
  std::vector<ServiceSpec> services{networked("api"), networked("web")};
  for (ServiceSpec& service : services) service.mounts.emplace_back().source = "files";
  world_.deploy("shop", cluster_stack(services));
  settle();
  EXPECT_THAT(nodes_of("shop"), ElementsAre(1, 1));
}

TEST_F(NetworkScheduleTest, ReplicasShareAnIngressPortButNotAHostPort) {
  ServiceSpec web = networked("web", 4);
  web.ports = {tests::published(80, PortMode::ingress)};
  world_.deploy("ingress", cluster_stack({web}));
  web.ports = {tests::published(81, PortMode::unspecified)};
  world_.deploy("local", cluster_stack({web}));
  settle();
  EXPECT_EQ(nodes_of("ingress").count(0), 0U);
  EXPECT_THAT(nodes_of("local"), ElementsAre(0, 1, 2, 3));
}

TEST_F(NetworkScheduleTest, ChangingAnIngressPortReplacesNoContainer) {
  ServiceSpec web = networked("web");
  web.ports = {tests::published(80, PortMode::ingress)};
  world_.deploy("shop", cluster_stack({web}));
  world_.start("shop.web.1", 2);
  web.ports = {tests::published(443, PortMode::ingress)};
  world_.deploy("shop", cluster_stack({web}));
  EXPECT_THAT(nodes_of("shop"), ElementsAre(2));
}

// Q58.
TEST_F(NetworkScheduleTest, ANodeWithABrokenTunnelGetsOnlyWorkThatDoesNotNeedIt) {
  break_tunnel_of_node_3();
  ServiceSpec agent = networked("agent");
  agent.is_global = true;
  world_.deploy("agents", cluster_stack({agent}));
  world_.deploy("new", cluster_stack({networked("web", 4)}));
  world_.deploy("old", tests::parsed_stack({networked("web", 3)}));
  settle();
  EXPECT_THAT(nodes_of("new"), ElementsAre(1, 1, 2, 2));
  EXPECT_THAT(nodes_of("old"), ElementsAre(1, 2, 3));
  EXPECT_THAT(why("agents.agent.3"), HasSubstr("the cluster network is down"));
}

TEST_F(NetworkScheduleTest, NeitherASuspectMarkNorABrokenTunnelMovesAnInstance) {
  world_.deploy("shop", cluster_stack({networked("web", 3)}));
  settle();
  world_.apply(SetSuspect{.lead = world_.lead(), .node = NodeId{2}, .is_suspect = true});
  break_tunnel_of_node_3();
  EXPECT_EQ(plan_schedule(world_.state(), 7).size(), 0U);
}

TEST_F(NetworkScheduleTest, AStandbyNodeSupportsTheNetwork) {
  world_.deploy("shop", cluster_stack({networked("web")}));
  const InstanceKey key{"shop", "web", 1};
  const NodeId first = standby_of(world_.state(), key, NodeId{1}).value();
  world_.change_facts(static_cast<std::uint32_t>(core::raw(first)),
                      [](NodeFacts& facts) { facts.network = {.missing = "wg is missing"}; });
  EXPECT_NE(standby_of(world_.state(), key, NodeId{1}).value(), first);
}

// Seed 28 of the container simulation.
TEST_F(NetworkScheduleTest, AServingRunGivesUpTheAddressThatAnotherServiceWaitsFor) {
  world_.use_small_subnets();
  world_.deploy("shop", cluster_stack({networked("web")}));
  ServiceSpec web = networked("web", 11);
  web.update.is_start_first = true;
  world_.deploy("shop", cluster_stack({web, networked("db")}));
  settle();
  const container::Run db = world_.run_of("shop.db.1");
  world_.withdraw("shop.db.1");
  world_.confirm(db);
  for (std::uint64_t slot = 1; find_full_network(world_.state(), db.instance).empty(); ++slot) {
    const std::string id = "shop.web." + std::to_string(slot);
    const container::Run old = world_.run_of(id);
    Seen running;
    running.state = RunState::running;
    const auto node = static_cast<std::uint32_t>(core::raw(world_.row(id).node));
    world_.apply(ReportInstances{world_.life(node), {{old, running}}});
    world_.apply(WithdrawInstance{world_.lead(), old.instance, old.epoch, 0, true});
    world_.place(id, node);
  }
  const std::vector<Command> planned = Updates().plan(world_.state(), core::Time{}, 0);
  EXPECT_TRUE(std::ranges::any_of(
      planned, [](const Command& one) { return std::holds_alternative<ReleaseRun>(one); }));
}

// Seed 2481 of the container simulation.
TEST_F(NetworkScheduleTest, OneServingRunGivesUpTheAddressThatItsOwnReplacementWaitsFor) {
  world_.use_small_subnets();
  world_.deploy("shop", cluster_stack({networked("web")}));
  ServiceSpec web = networked("web", 14);
  web.update.is_start_first = true;
  world_.deploy("shop", cluster_stack({web}));
  settle();
  const container::Run first = world_.run_of("shop.web.1");
  for (const char* id : {"shop.web.1", "shop.web.2"}) {
    world_.report(id, RunState::running);
    const container::Run old = world_.run_of(id);
    world_.apply(WithdrawInstance{world_.lead(), old.instance, old.epoch, 0, true});
  }
  const auto release = [this] {
    std::vector<container::Run> released;
    for (const Command& command : Updates().plan(world_.state(), core::Time{}, 0)) {
      if (!std::holds_alternative<ReleaseRun>(command)) continue;
      released.push_back(std::get<ReleaseRun>(command).run);
      world_.apply(command);
    }
    return released;
  };
  EXPECT_THAT(release(), ElementsAre(first));
  EXPECT_THAT(release(), ElementsAre());
  world_.confirm(first);
  settle();
  EXPECT_EQ(nodes_of("shop").count(0), 1U);
}

TEST_F(NetworkScheduleTest, AnInstanceWaitsForAFreeAddress) {
  world_.use_small_subnets();
  world_.deploy("shop", cluster_stack({networked("web")}));
  world_.deploy("shop", cluster_stack({networked("web", 15)}));
  settle();
  EXPECT_EQ(nodes_of("shop").count(0), 1U);
  EXPECT_THAT(why("shop.web.15"), HasSubstr("network shop_default has no free address"));
  const container::Run run = world_.run_of("shop.web.1");
  world_.withdraw("shop.web.1");
  settle();
  EXPECT_EQ(nodes_of("shop").count(0), 2U);
  world_.confirm(run);
  settle();
  EXPECT_EQ(nodes_of("shop").count(0), 1U);
}

}  // namespace network_schedule_test
}  // namespace
}  // namespace container
