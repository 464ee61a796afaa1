#include "sim/streams/lease.h"

#include <gtest/gtest.h>

namespace sim {
namespace {
namespace lease_test {

using namespace std::chrono_literals;
using core::Errc;
using core::Life;

constexpr core::NodeId kNode{1};
constexpr Life kSelf{core::NodeId{1}, core::Epoch{1}};
constexpr Life kOther{core::NodeId{2}, core::Epoch{1}};

class SimLeaseTest : public testing::Test {
 protected:
  core::Result<Life> acquire() { return world_.run(kNode, link_.acquire(kSelf, 10s)); }

  SimWorld world_{1};
  SimLeaseStore store_{world_};
  SimLease link_{world_, store_};
};

TEST_F(SimLeaseTest, ACutLinkChangesNothing) {
  link_.faults().is_cut = true;
  EXPECT_EQ(acquire().error().code, Errc::unavailable);
  EXPECT_EQ(store_.holder(), std::nullopt);
}

TEST_F(SimLeaseTest, AnUnknownOutcomeMayHaveHappenedOrNot) {
  link_.faults().lost_requests = 100;
  EXPECT_EQ(acquire().error().code, Errc::unknown);
  EXPECT_EQ(store_.holder(), std::nullopt);
  link_.faults() = {.lost_answers = 100};
  EXPECT_EQ(acquire().error().code, Errc::unknown);
  EXPECT_EQ(store_.holder(), kSelf);
}

TEST_F(SimLeaseTest, ALateRequestTakesTheLeaseWhenItsSenderHasGivenUp) {
  link_.faults().late_requests = 100;
  EXPECT_EQ(acquire().error().code, Errc::unknown);
  EXPECT_EQ(store_.holder(), std::nullopt);
  EXPECT_TRUE(world_.run_until([&] { return store_.holder() == kSelf; }, 31s));
}

TEST_F(SimLeaseTest, ALateAnswerTellsOfALeaseThatAnotherOneHasByNow) {
  link_.faults().late_answers = 100;
  link_.faults().late_by = std::chrono::hours(1);
  bool is_taken_by_other = false;
  world_.at(world_.now() + 11s, [&] { is_taken_by_other = store_.acquire(kOther, 2h) == kOther; });
  EXPECT_EQ(acquire(), kSelf);
  EXPECT_TRUE(is_taken_by_other);
  EXPECT_EQ(store_.holder(), kOther);
}

TEST_F(SimLeaseTest, ItRunsOutOnTheWorldsTime) {
  ASSERT_EQ(acquire(), kSelf);
  world_.run_for(11s);
  EXPECT_EQ(store_.holder(), std::nullopt);
}

}  // namespace lease_test
}  // namespace
}  // namespace sim
