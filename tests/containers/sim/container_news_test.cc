#include <chrono>

#include "tests/containers/sim/container_node_world.h"

namespace sim {
namespace {

using core::NodeId;
using std::chrono::seconds;

/// What only the leader knows, as the other nodes show it.
using ContainerNewsTest = ContainerNodeWorld;

// Q26.
TEST_F(ContainerNewsTest, AFollowerTellsWhenAHandOverIsSafeAsTheLeaderDoes) {
  start_all();
  deploy_writer(20'000);
  ASSERT_EQ(leader(), 1u);
  host(2).cut_power();
  ASSERT_TRUE(wait([&] { return !host(3).daemon()->status().handovers.empty(); }));
  world_.run_for(std::chrono::milliseconds(1600));
  const auto told = host(3).daemon()->status().handovers.begin()->second;
  const auto known = host(1).daemon()->status().handovers.begin()->second;
  EXPECT_LT(std::chrono::abs(told.safe_in - known.safe_in), std::chrono::milliseconds(300));
  EXPECT_NE(told.why, "");
  EXPECT_TRUE(wait([&] { return host(3).daemon()->status().handovers.empty(); }));
}

TEST_F(ContainerNewsTest, ProbesGrowOldOnANodeThatHearsOfNoMore) {
  start_all();
  world_.run_for(seconds(10));
  net_.set_isolated(NodeId{3}, true);
  world_.run_for(seconds(30));
  EXPECT_GE(host(3).daemon()->status().probes.at(NodeId{2}).answered_ago, seconds(30));
}

TEST_F(ContainerNewsTest, ANewLeaderKnowsOfNoAnswerFromANodeThatWasGoneBefore) {
  start_all();
  host(2).cut_power();
  host(1).kill_daemon();
  world_.run_for(seconds(5));
  host(1).start_daemon();
  world_.run_for(seconds(10));
  const auto probes = host(1).daemon()->status().probes;
  EXPECT_FALSE(probes.at(NodeId{2}).answered_ago);
  EXPECT_TRUE(probes.at(NodeId{3}).answered_ago);
}

// Q18.
TEST_F(ContainerNewsTest, AReleaseThatIsTooOldForItsClusterSaysSo) {
  founding_level_ = container::kNewestFormat + 1;
  make_host(1);
  std::string why;
  host(1).on_fatal = [&](const core::Error& error) { why = error.context; };
  host(1).start_daemon();
  ASSERT_TRUE(wait([&] { return !why.empty(); }));
  EXPECT_TRUE(why.ends_with("install a newer release")) << why;
}

}  // namespace
}  // namespace sim
