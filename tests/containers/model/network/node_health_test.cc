#include "containers/model/network/node_health.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "containers/model/network/backends.h"
#include "containers/model/quorum/timing.h"
#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace node_health_test {

using cmdlog::Verdict;
using core::NodeId;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using namespace std::chrono_literals;

/// Node N runs shop.web.N.
class NetworkHealthTest : public testing::Test {
 protected:
  NetworkHealthTest() {
    world_.deploy("shop", tests::cluster_stack({tests::networked("web", 3)}));
    for (const std::uint32_t node : {1u, 2u, 3u})
      world_.start("shop.web." + std::to_string(node), node);
  }

  Words backend_states() const {
    Words states;
    for (const Backend& backend :
         backends_of(world_.state(), NetworkHealth(world_.state()), {"shop", "web"})) {
      states.emplace_back(name_of(backend.state));
    }
    return states;
  }

  bool is_fenced(std::uint32_t node) const {
    return NetworkHealth(world_.state()).is_fenced(NodeId{node});
  }

  std::string problem(std::uint32_t node) const {
    return NetworkHealth(world_.state()).problem(NodeId{node});
  }

  void report_unreached(std::uint32_t node, const std::vector<NodeId>& others) {
    world_.change_facts(node, [&](NodeFacts& facts) { facts.network.unreached = others; });
  }

  SetSuspect mark(std::uint32_t node, bool is_suspect = true) const {
    return {.lead = world_.lead(), .node = NodeId{node}, .is_suspect = is_suspect};
  }

  /// Probes all nodes. All but node 3 respond at once; returns the probe of node 3.
  ProbeTracker::Probe probe_all() {
    for (const NodeId node : {NodeId{1}, NodeId{2}}) respond(node, tracker_.begin_probe(node, {}));
    return tracker_.begin_probe(NodeId{3}, {});
  }

  void respond(NodeId node, ProbeTracker::Probe probe) { tracker_.on_answer(node, probe, {}); }

  void pass(core::Time duration) {
    for (const core::Time end = now_ + duration; now_ < end;) {
      now_ = std::min(end, now_ + kWatchInterval);
      tracker_.look(now_);
    }
  }

  std::vector<SetSuspect> suspects() const { return plan_suspects(world_.state(), tracker_); }

  tests::NetworkWorld world_;
  core::Time now_{};
  ProbeTracker tracker_{now_};
};

TEST_F(NetworkHealthTest, OnlyRunningInstancesServe) {
  for (const RunState state : {RunState::starting, RunState::unhealthy, RunState::waiting,
                               RunState::stopped, RunState::failed, RunState::completed}) {
    world_.report("shop.web.2", state);
    EXPECT_THAT(backend_states(), ElementsAre("serving", "unhealthy", "serving"));
  }
  world_.withdraw("shop.web.3");
  EXPECT_THAT(backend_states(), ElementsAre("serving", "unhealthy"));
}

TEST_F(NetworkHealthTest, SuspectsServeOnlyIfTheServiceHasNoOtherBackend) {
  world_.apply(mark(2));
  world_.apply(mark(3));
  EXPECT_THAT(backend_states(), ElementsAre("serving", "suspect", "suspect"));
  world_.report("shop.web.1", RunState::unhealthy);
  EXPECT_THAT(backend_states(), ElementsAre("unhealthy", "serving", "serving"));
}

TEST_F(NetworkHealthTest, AFencedBackendDoesNotServeEvenIfItIsTheLast) {
  world_.withdraw("shop.web.1");
  world_.withdraw("shop.web.2");
  world_.set_reachable(3, false);
  EXPECT_THAT(backend_states(), ElementsAre("fenced"));
}

TEST_F(NetworkHealthTest, ANodeWithoutDockerOrWithAFailedSetupIsAvoided) {
  world_.change_facts(2, [](NodeFacts& facts) { facts.has_engine = false; });
  world_.change_facts(3, [](NodeFacts& facts) { facts.network.problem = "nft failed"; });
  EXPECT_THAT(backend_states(), ElementsAre("serving", "suspect", "suspect"));
  EXPECT_EQ(problem(3), "nft failed");
}

// Q56.
TEST_F(NetworkHealthTest, ANodeIsMarkedAfterTwoMissedProbesAndClearedByOneResponse) {
  probe_all();
  pass(1s);
  EXPECT_THAT(suspects(), IsEmpty());
  probe_all();
  pass(kWatchInterval - 1ms);
  EXPECT_THAT(suspects(), IsEmpty());
  pass(1ms);
  ASSERT_THAT(suspects(), ElementsAre(mark(3)));
  world_.apply(mark(3));
  for (int i = 0; i < 10; ++i) {
    probe_all();
    EXPECT_THAT(suspects(), IsEmpty());
    pass(1s);
  }
  respond(NodeId{3}, probe_all());
  EXPECT_THAT(suspects(), ElementsAre(mark(3, false)));
}

TEST_F(NetworkHealthTest, EveryOtherProbeMayBeLost) {
  for (int i = 0; i < 6; ++i) {
    const ProbeTracker::Probe probe = probe_all();
    if (i % 2 == 1) respond(NodeId{3}, probe);
    pass(1s);
    EXPECT_THAT(suspects(), IsEmpty()) << i;
  }
}

TEST_F(NetworkHealthTest, ALateResponseToAnOldProbeDoesNotClearTheMark) {
  const ProbeTracker::Probe first = probe_all();
  for (int i = 0; i < 6; ++i) {
    pass(1s);
    probe_all();
  }
  world_.apply(mark(3));
  respond(NodeId{3}, first);
  EXPECT_THAT(suspects(), IsEmpty());
}

TEST_F(NetworkHealthTest, ANewLeaderKeepsAMarkUntilTheNodeRespondsToIt) {
  world_.apply(mark(3));
  const SetSuspect of_old_leader = mark(2);
  world_.apply(TakeLead{.life = world_.life(2), .term = 2});
  EXPECT_EQ(world_.run(of_old_leader).verdict, Verdict::changed_since);
  const ProbeTracker::Probe probe = probe_all();
  EXPECT_THAT(suspects(), IsEmpty());
  respond(NodeId{3}, probe);
  EXPECT_THAT(suspects(), ElementsAre(mark(3, false)));
}

TEST_F(NetworkHealthTest, NoNodeIsMarkedInAClusterWithoutNetworks) {
  for (int i = 0; i < 3; ++i) {
    probe_all();
    pass(1s);
  }
  EXPECT_EQ(suspects().size(), 1U);
  EXPECT_THAT(plan_suspects(tests::ContainerWorld().state(), tracker_), IsEmpty());
}

TEST_F(NetworkHealthTest, AMarkEndsWithTheNodesMembership) {
  world_.apply(mark(3));
  EXPECT_EQ(world_.run(mark(3)).verdict, Verdict::redundant);
  world_.apply(RemoveNode{.node = NodeId{3}});
  EXPECT_TRUE(world_.state().network.suspects.empty());
  EXPECT_EQ(world_.run(mark(3)).verdict, Verdict::not_found);
  EXPECT_TRUE(is_fenced(3));
}

// Q55.
TEST_F(NetworkHealthTest, AnUnreachableNodeIsFencedUntilItHasStoppedItsStaleRuns) {
  const container::Run run = world_.run_of("shop.web.3");
  world_.set_reachable(3, false);
  EXPECT_TRUE(is_fenced(3));
  world_.withdraw("shop.web.3");
  world_.set_reachable(3, true);
  EXPECT_TRUE(is_fenced(3));
  EXPECT_THAT(problem(3), HasSubstr("still stopping containers"));
  world_.confirm(run);
  EXPECT_FALSE(is_fenced(3));
  EXPECT_EQ(problem(3), "");
}

TEST_F(NetworkHealthTest, AnOrdinaryStopDoesNotFenceItsNode) {
  world_.set_reachable(3, false);
  world_.set_reachable(3, true);
  world_.withdraw("shop.web.3");
  EXPECT_FALSE(is_fenced(3));
}

TEST_F(NetworkHealthTest, ANodeThatShutsDownIsAvoidedButNotFenced) {
  world_.apply(StopNode{.life = world_.life(3)});
  EXPECT_THAT(backend_states(), ElementsAre("serving", "serving", "suspect"));
  world_.set_reachable(3, true);
  world_.set_reachable(3, false);
  EXPECT_TRUE(is_fenced(3));
}

TEST_F(NetworkHealthTest, TheNodeThatMostOthersCannotReachIsBlamed) {
  report_unreached(1, {NodeId{2}, NodeId{3}});
  report_unreached(2, {NodeId{1}});
  report_unreached(3, {NodeId{1}});
  EXPECT_THAT(problem(1), HasSubstr("as seen from b, c; check that UDP port 8422"));
  EXPECT_EQ(problem(2), "");
  EXPECT_EQ(problem(3), "");
  EXPECT_THAT(warnings_of(network_problems(world_.state())),
              ElementsAre(HasSubstr("node a gets no instances")));
}

TEST_F(NetworkHealthTest, IfAllTunnelsAreDownOneNodeRemainsUsable) {
  report_unreached(1, {NodeId{2}, NodeId{3}});
  report_unreached(2, {NodeId{1}, NodeId{3}});
  report_unreached(3, {NodeId{1}, NodeId{2}});
  EXPECT_THAT(backend_states(), ElementsAre("serving", "suspect", "suspect"));
}

TEST_F(NetworkHealthTest, ReportsOfAndAboutAbsentNodesAreIgnored) {
  report_unreached(3, {NodeId{1}, NodeId{2}});
  report_unreached(1, {NodeId{3}, NodeId{99}});
  world_.set_reachable(3, false);
  EXPECT_EQ(problem(1), "");
  EXPECT_EQ(problem(2), "");
  EXPECT_THAT(warnings_of(network_problems(world_.state())), IsEmpty());
}

TEST_F(NetworkHealthTest, RouteConflictsBlockedPortsAndAnUnusableFloatingIpAreReported) {
  world_.change_facts(1, [](NodeFacts& facts) { facts.network.blocked_ports = {"80/tcp"}; });
  world_.change_facts(2, [](NodeFacts& facts) {
    facts.network.routes = {{tests::subnet("10.84.1.0/24"), true}};
  });
  world_.change_settings(
      [](NetworkSettings& settings) { settings.floating_ip = tests::ip("198.51.100.1"); });
  EXPECT_THAT(warnings_of(network_problems(world_.state())),
              ElementsAre(HasSubstr("port 80/tcp is not published on node a"),
                          HasSubstr("route to 10.84.1.0/24 overlaps network shop_default"),
                          HasSubstr("no node can hold the floating IP 198.51.100.1")));
}

}  // namespace node_health_test
}  // namespace
}  // namespace container
