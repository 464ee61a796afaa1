#include "containers/model/reconcile/withheld_runs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/apply/generation.h"
#include "containers/model/network/network_plan.h"
#include "tests/containers/model/network/network_world.h"

namespace container::withheld_runs_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr core::NodeId kSurvivor{1};
constexpr core::NodeId kFollower{2};

Found running_container(const Run& run) {
  Found found;
  found.run = run;
  found.networks = {"front"};
  return found;
}

/// The new generation has two runs on the follower, and only the first has a container.
class WithheldRunsTest : public testing::Test {
 protected:
  WithheldRunsTest() {
    world_.deploy("shop", tests::cluster_stack({tests::networked("web", 2, {"front"})}));
    world_.start("shop.web.1", 2);
    world_.start("shop.web.2", 2);
    state_ = begin_generation(world_.state(), {.survivor = kSurvivor});
    found_ = {running_container(web(1)), running_container({{"discarded", "web", 1}, 99})};
  }

  container::Run web(std::uint64_t slot) const {
    const InstanceKey key{"shop", "web", slot};
    return {key, state_.instances.at(key).epoch};
  }
  auto withheld() const { return find_withheld_runs(state_, kFollower, &found_); }

  tests::NetworkWorld world_;
  State state_;
  std::vector<Found> found_;
};

TEST_F(WithheldRunsTest, OnlyRunningContainersKeepTheirAddressesBesideADiscardedOne) {
  ASSERT_THAT(withheld(), ElementsAre(web(2)));
  const NetworkPlan plan = plan_network(without_addresses_of(state_, withheld()), kFollower);
  const Ipv4 kept = state_.instances.at(web(1).instance).addresses.begin()->second;
  EXPECT_THAT(routed_addresses(plan), ElementsAre(kept));
  ASSERT_EQ(plan.names.views.size(), 1U);
  EXPECT_THAT(plan.names.views[0].addresses, ElementsAre(kept));
  found_[1].state = Found::State::ended;
  EXPECT_THAT(withheld(), IsEmpty());
}

TEST_F(WithheldRunsTest, AContainerOfTheSameGenerationWithholdsNothing) {
  EXPECT_THAT(find_withheld_runs(world_.state(), kFollower, &found_), IsEmpty());
  found_[1].run.epoch = core::raw(state_.applied) + 1;
  EXPECT_THAT(withheld(), IsEmpty());
}

TEST_F(WithheldRunsTest, UntilDockerRespondsOnlyReportsOfThisGenerationCount) {
  EXPECT_THAT(find_withheld_runs(state_, kFollower, nullptr), ElementsAre(web(1), web(2)));
  state_.nodes.at(kFollower).facts.has_engine = true;
  EXPECT_THAT(find_withheld_runs(state_, kFollower, nullptr), ElementsAre(web(1), web(2)));
  state_.nodes.at(kFollower).facts.network.public_key = "key";
  state_.instances.at(web(2).instance).seen = {};
  EXPECT_THAT(find_withheld_runs(state_, kFollower, nullptr), ElementsAre(web(2)));
}

TEST_F(WithheldRunsTest, TheSurvivorHasNoTunnelToANodeThatHasNotJoinedItsGeneration) {
  EXPECT_EQ(plan_network(world_.state(), kSurvivor).peers.size(), 2U);
  EXPECT_THAT(plan_network(state_, kSurvivor).peers, IsEmpty());
}

}  // namespace
}  // namespace container::withheld_runs_test
