#include "containers/model/network/floating_ip.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "containers/model/https/proxy_stack.h"
#include "tests/containers/model/network/network_world.h"

namespace container {
namespace {
namespace floating_ip_test {

using cmdlog::Verdict;
using core::NodeId;
using Kind = FloatingIpStep::Kind;
using namespace std::chrono_literals;

constexpr Ipv4 kAddress = make_ipv4(192, 0, 2, 100);
constexpr core::Time kStart = 100s;
// For the default fence timeout of 15 s: 1.5 s + 15 s + 0.25 s + 1 s, and 0.1 % for clock drift.
constexpr core::Time kHandoverWait = 17'767'750us;

/// Node 2 holds the address and was last heard at kStart.
class FloatingIpTest : public testing::Test {
 protected:
  FloatingIpTest() {
    set_address(kAddress);
    world_.apply(grant(2));
  }

  void set_address(Ipv4 address) {
    world_.change_settings(
        [address](NetworkSettings& settings) { settings.floating_ip = address; });
  }

  const FloatingIpRow& row() const { return world_.state().network.floating; }
  Command withdrawal() const { return WithdrawFloatingIp{world_.lead(), row().version}; }
  Command release(std::uint32_t node) const {
    return ReleaseFloatingIp{world_.life(node), row().version};
  }
  Command grant(std::uint32_t node) const {
    return GrantFloatingIp{world_.lead(), row().version, NodeId{node}, 0};
  }

  /// The leader's plan `silence` after kStart, while nodes 1 and 3 respond.
  std::optional<Command> plan(core::Time silence = 0s, core::Time began = 0s) const {
    const core::Time now = kStart + silence;
    const Contacts contacts{.began = began,
                            .heard = {{NodeId{1}, now}, {NodeId{2}, kStart}, {NodeId{3}, now}},
                            .unsure = {}};
    return plan_floating_ip(world_.state(), contacts, now, 0);
  }

  /// A fence that has opened with a proof from kStart.
  Fence open_fence() const {
    Fence fence(std::nullopt);
    fence.see({.as_of = kStart, .committed = world_.state().applied});
    fence.look({.now = kStart,
                .fence_timeout = 15s,
                .applied = world_.state().applied,
                .is_member = true});
    return fence;
  }

  FloatingIpStep step(const Fence& fence, std::uint32_t node = 2) const {
    return plan_floating_ip_step(world_.state(), NodeId{node}, fence);
  }

  tests::NetworkWorld world_;
};

TEST_F(FloatingIpTest, OnlyAnAddressThatAHolderFoundFreeIsTakenWithoutAProbe) {
  const auto checked = [this](Ipv4 before = 0) {
    return checked_floating_ip(world_.state(), NodeId{1}, before);
  };
  EXPECT_EQ(checked(), 0U);
  world_.change_facts(2, [](NodeFacts& facts) { facts.network.floating = {kAddress, "02:00"}; });
  EXPECT_EQ(checked(), 0U);
  world_.change_facts(2, [](NodeFacts& facts) { facts.network.floating = {kAddress, ""}; });
  EXPECT_EQ(checked(), kAddress);
  world_.change_facts(2, [](NodeFacts& facts) { facts.network.floating = {}; });
  EXPECT_EQ(checked(kAddress), kAddress);
  set_address(kAddress + 1);
  EXPECT_EQ(checked(kAddress), 0U);
}

TEST_F(FloatingIpTest, BeforeAnUpgradeIsFinalizedOnlyTheFirstHolderProbes) {
  State state = world_.state();
  state.cluster.format_level = feature::kComposeParity.level - 1;
  EXPECT_EQ(checked_floating_ip(state, NodeId{1}, 0), kAddress);
  EXPECT_EQ(checked_floating_ip(state, NodeId{2}, 0), 0U);
}

TEST_F(FloatingIpTest, ASilentHolderIsWithdrawnAfterItsFenceTimeout) {
  EXPECT_EQ(plan(15s), std::nullopt);
  EXPECT_EQ(plan(15s + 1us), withdrawal());
}

TEST_F(FloatingIpTest, WithHttpsTheAddressMovesOnlyToANodeWhoseProxyRuns) {
  world_.apply(SetHttps{{.is_enabled = true}, world_.state().https.version, 0});
  world_.deploy(kProxyStack, tests::stack({tests::service(kProxyService)}));
  EXPECT_EQ(plan(), std::nullopt);
  world_.start("clouduler-https.proxy.1", 3);
  ASSERT_EQ(plan(), withdrawal());
  world_.apply(withdrawal());
  world_.apply(release(2));
  EXPECT_EQ(plan(), grant(3));
}

// Q57.
TEST_F(FloatingIpTest, TheNextHolderWaitsAsForAWriterWithoutAGracePeriod) {
  world_.apply(withdrawal());
  EXPECT_EQ(plan(kHandoverWait), std::nullopt);
  ASSERT_EQ(plan(kHandoverWait + 1us), grant(1));
  world_.apply(grant(1));
  EXPECT_EQ(plan(kHandoverWait + 1us), std::nullopt);
  EXPECT_EQ(world_.state().events.back().text, "node a now holds the floating IP 192.0.2.100");
}

TEST_F(FloatingIpTest, ANewLeaderCountsFromItsOwnStart) {
  world_.apply(withdrawal());
  const core::Time began = kStart + 10s;
  EXPECT_EQ(plan(11'500ms + kHandoverWait, began), std::nullopt);
  EXPECT_EQ(plan(11'500ms + kHandoverWait + 1us, began), grant(1));
}

TEST_F(FloatingIpTest, NeitherPromptHandoverNorAnUnacknowledgedTimeoutShortensTheWait) {
  world_.apply(
      SetFailoverSettings{.settings = {.fence_timeout_ms = 10'000, .handover = Handover::prompt}});
  world_.set_reachable(2, false);
  ASSERT_EQ(plan(), withdrawal());
  world_.apply(withdrawal());
  EXPECT_EQ(plan(kHandoverWait), std::nullopt);
}

TEST_F(FloatingIpTest, ARemovedHolderIsWaitedForWithTheLongestTimeoutItMayHaveSeen) {
  world_.apply(RemoveNode{.node = NodeId{2}});
  ASSERT_EQ(plan(), withdrawal());
  world_.apply(withdrawal());
  EXPECT_EQ(plan(kHandoverWait), std::nullopt);
  EXPECT_EQ(plan(kHandoverWait + 1us), grant(1));
  world_.apply(SetFailoverSettings{.settings = {.fence_timeout_ms = 20'000}});
  EXPECT_EQ(plan(kHandoverWait + 5s), std::nullopt);
}

TEST_F(FloatingIpTest, AHolderThatReleasesIsReplacedWithoutAWait) {
  world_.apply(SetAvailability{.node = NodeId{2}, .availability = Availability::drained});
  ASSERT_EQ(plan(), withdrawal());
  world_.apply(withdrawal());
  world_.apply(release(2));
  EXPECT_EQ(plan(), grant(1));
}

TEST_F(FloatingIpTest, AnImpairedHolderStaysIfNoNodeIsBetter) {
  world_.change_facts(2, [](NodeFacts& facts) { facts.network.problem = "nft failed"; });
  EXPECT_EQ(plan(), withdrawal());
  world_.apply(SetAvailability{.node = NodeId{1}, .availability = Availability::paused});
  world_.change_facts(3, [](NodeFacts& facts) { facts.network.routes.front().is_on_link = false; });
  EXPECT_EQ(plan(), std::nullopt);
}

TEST_F(FloatingIpTest, OnlyANodeThatRespondsGetsTheAddress) {
  world_.apply(withdrawal());
  world_.apply(release(2));
  world_.set_reachable(1, false);
  EXPECT_EQ(plan(1'500ms), grant(2));
  EXPECT_EQ(plan(1'501ms), grant(3));
}

TEST_F(FloatingIpTest, ANewAddressIsGrantedOnlyAfterTheOldOneIsReleased) {
  set_address(kAddress + 1);
  EXPECT_EQ(row().address, kAddress);
  ASSERT_EQ(plan(), withdrawal());
  world_.apply(withdrawal());
  world_.apply(release(2));
  world_.apply(plan().value());
  EXPECT_EQ(row().address, kAddress + 1);
}

TEST_F(FloatingIpTest, ClearingTheSettingLeavesNoHolder) {
  set_address(0);
  world_.apply(plan().value());
  ASSERT_EQ(plan(1min), grant(0));
  world_.apply(grant(0));
  EXPECT_EQ(plan(1min), std::nullopt);
  EXPECT_EQ(world_.run(grant(1)).verdict, Verdict::changed_since);
}

TEST_F(FloatingIpTest, ApplyRefusesEveryShortcut) {
  const auto verdict_of = [this](const Command& command) { return world_.run(command).verdict; };
  const Command early_grant = grant(1);
  EXPECT_EQ(verdict_of(early_grant), Verdict::changed_since);
  EXPECT_EQ(verdict_of(release(2)), Verdict::changed_since);
  world_.apply(withdrawal());
  EXPECT_EQ(verdict_of(withdrawal()), Verdict::redundant);
  EXPECT_EQ(verdict_of(early_grant), Verdict::changed_since);
  EXPECT_EQ(verdict_of(release(1)), Verdict::changed_since);
  EXPECT_EQ(verdict_of(grant(9)), Verdict::not_found);
  world_.set_reachable(3, false);
  EXPECT_EQ(verdict_of(grant(3)), Verdict::changed_since);
  const Command of_old_process = release(2);
  const Command of_old_leader = grant(1);
  const NodeFacts facts = world_.state().nodes.at(NodeId{2}).facts;
  world_.apply(StartNode{.node = NodeId{2}, .token = 9, .facts = facts});
  world_.apply(TakeLead{.life = world_.life(2), .term = 2});
  EXPECT_EQ(verdict_of(of_old_process), Verdict::not_live);
  EXPECT_EQ(verdict_of(of_old_leader), Verdict::changed_since);
}

TEST_F(FloatingIpTest, OnlyTheHolderRenewsAndOnlyUntilItsFenceDeadline) {
  Fence fence = open_fence();
  EXPECT_EQ(step(fence), (FloatingIpStep{Kind::renew, kStart + 15s}));
  EXPECT_EQ(step(fence, 1).kind, Kind::drop);
  fence.look({.now = kStart + 16s, .fence_timeout = 15s, .is_member = true});
  EXPECT_EQ(step(fence).kind, Kind::drop);
  EXPECT_EQ(step(Fence(kStart + 1min)).kind, Kind::drop);
}

TEST_F(FloatingIpTest, AProofCountsOnlyOnceItsCommittedEntriesAreApplied) {
  Fence fence = open_fence();
  fence.see({.as_of = kStart + 1s, .committed = next(world_.state().applied)});
  EXPECT_EQ(step(fence).kind, Kind::wait);
  world_.apply(withdrawal());
  EXPECT_EQ(step(fence).kind, Kind::release);
  EXPECT_EQ(step(Fence(std::nullopt)).kind, Kind::drop);
}

TEST(AddressLifetimeTest, ALateKernelTimerStillEndsByTheDeadline) {
  EXPECT_EQ(address_lifetime(-5s), 0U);
  EXPECT_EQ(address_lifetime(1'142ms), 0U);
  EXPECT_EQ(address_lifetime(1'143ms), 1U);
  EXPECT_EQ(address_lifetime(15s), 13U);
  for (core::Time remaining = 0s; remaining < 2min; remaining += 37ms) {
    ASSERT_LE(core::Time(1s) * address_lifetime(remaining) * 9 / 8, remaining);
  }
}

}  // namespace floating_ip_test
}  // namespace
}  // namespace container
