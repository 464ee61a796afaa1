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

}  // namespace
}  // namespace sim::container_network_test
