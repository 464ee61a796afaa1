#include <gtest/gtest.h>

#include "containers/model/apply/generation.h"
#include "containers/service/kept_state.h"
#include "tests/containers/sim/container_network_world.h"

namespace sim::container_network_test {
namespace {

// Found by seed 2964 of the cluster simulation.
TEST_F(ContainerNetworkTest, AContainerOfADiscardedHistoryGetsNoNamesOfTheNextHolderOfItsAddress) {
  use_long_timeouts();
  change_failover([](auto& settings) { settings.stop_grace_ms = 30'000; });
  host(1).on_fatal = [](const core::Error& error) { ADD_FAILURE() << error.context; };
  const container::State kept = *view();
  host(1).machine().programs["good"].ignores_signals = true;
  add("discarded", 1);
  deploy(1);
  const Interface discarded = path().interfaces().at(0);

  for (std::uint32_t node = 1; node <= 3; ++node) host(node).kill_daemon();
  const container::State state = begin_generation(kept, {.survivor = NodeId{1}});
  host(1).enter(state.cluster.generation, {{NodeId{1}, "n1"}}, drivers::snapshot_of({state, {}}));
  ASSERT_NO_FATAL_FAILURE(start_alone());
  stack_.services.clear();
  add("secret", 1);
  start_stack(1);
  world_.run_for(5s);

  ASSERT_EQ(nodes_of("discarded"), Nodes{1});
  const container::Addresses reused = view()->instances.at({"shop", "secret", 1}).addresses;
  ASSERT_EQ(reused.size(), 1U);
  ASSERT_EQ(reused.begin()->second, discarded.endpoint.address);
  EXPECT_TRUE(DataPath::resolve(discarded, "secret").empty());

  ASSERT_TRUE(wait([&] { return nodes_of("secret") == Nodes{1}; }));
  EXPECT_FALSE(DataPath::resolve(path().interfaces().at(0), "secret").empty());
}

class ReturningNodeTest : public ContainerNetworkTest {
 protected:
  /// Node 1 takes the cluster over from `kept`, and node 2 follows it.
  void recover(const container::State& kept) {
    for (std::uint32_t node = 1; node <= 3; ++node) host(node).kill_daemon();
    const container::State state = begin_generation(kept, {.survivor = NodeId{1}});
    const std::map<NodeId, std::string> members{{NodeId{1}, "n1"}, {NodeId{2}, "n2"}};
    host(1).enter(state.cluster.generation, members, drivers::snapshot_of({state, {}}));
    ASSERT_NO_FATAL_FAILURE(start_alone());
    propose(container::IssueToken{
        .hash = "again", .role = container::NodeRole::learner, .expires_ms = 1'900'000'000'000});
    propose(
        container::AddNode{.token_hash = "again", .name = "n2", .address = "n2:1", .key = "n2"});
    host(2).enter(state.cluster.generation, members, std::nullopt);
    host(2).start_daemon();
    ASSERT_TRUE(wait([&] { return reported().has_engine; }));
    world_.run_for(5s);
  }

  container::NodeFacts reported() { return view()->nodes.at(NodeId{2}).facts; }
  bool has_tunnel() { return !reported().network.public_key.empty(); }
};

TEST_F(ReturningNodeTest, GetsNoTunnelWhileItCannotReplaceItsRoutes) {
  use_long_timeouts();
  const container::State kept = *view();
  add("discarded", 2);
  deploy(1);
  MachineNetwork& network = host(2).network();
  network.on_apply = [&network] { network.faults.failures = 100; };
  ASSERT_NO_FATAL_FAILURE(recover(kept));
  ASSERT_NE(reported().network.problem, "");
  EXPECT_FALSE(has_tunnel());

  network.on_apply = [] {};
  network.faults = {};
  EXPECT_TRUE(wait([&] { return has_tunnel(); }));
}

TEST_F(ReturningNodeTest, GetsNoTunnelWhileADiscardedContainerMayHaveTheAddressOfARun) {
  use_long_timeouts();
  change_failover([](auto& settings) { settings.stop_grace_ms = 30'000; });
  add("kept", 2);
  deploy(1);
  const container::State kept = *view();
  stack_.services.clear();
  add("discarded", 2);
  deploy(1);
  ASSERT_TRUE(wait([&] { return nodes_of("kept").empty() && !nodes_of("discarded").empty(); }));
  host(2).machine().programs["good"].ignores_signals = true;
  ASSERT_NO_FATAL_FAILURE(recover(kept));
  ASSERT_EQ(nodes_of("discarded"), Nodes{2});
  EXPECT_FALSE(has_tunnel());
  EXPECT_TRUE(wait([&] { return has_tunnel() && nodes_of("kept") == Nodes{2}; }));
}

}  // namespace
}  // namespace sim::container_network_test
