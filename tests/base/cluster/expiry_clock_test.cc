#include "base/cluster/expiry_clock.h"

#include <gtest/gtest.h>

namespace cluster {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

constexpr core::WallMs kDay = 86'400'000;
constexpr core::WallMs kNoon = 1'800'000'000'000;

TEST(ExpiryClockTest, AClockThatGoesOnIsBelieved) {
  ExpiryClock clock(seconds(100), kNoon, 0);
  EXPECT_EQ(clock.look(seconds(110), kNoon + 10'000), kNoon + 10'000);
  EXPECT_EQ(clock.look(seconds(120), kNoon + 21'500), kNoon + 21'500);  // Slewed.
  EXPECT_EQ(clock.look(seconds(130), kNoon + 30'000), kNoon + 30'000);
  EXPECT_EQ(clock.doubted(), 0);
}

TEST(ExpiryClockTest, AJumpEitherWayIsNotBelievedAndLeavesNoTrace) {
  for (const core::WallMs jump : {kDay, -kDay}) {
    ExpiryClock clock(seconds(100), kNoon, 0);
    EXPECT_EQ(clock.look(seconds(110), kNoon + 10'000 + jump), kNoon + 10'000);
    EXPECT_EQ(clock.doubted(), jump);
    EXPECT_EQ(clock.look(seconds(120), kNoon + 20'000 + jump), kNoon + 20'000);
    EXPECT_EQ(clock.look(seconds(130), kNoon + 30'000), kNoon + 30'000);
    EXPECT_EQ(clock.doubted(), 0);
  }
}

TEST(ExpiryClockTest, AJumpThatHasHeldForAnHourIsBelieved) {
  ExpiryClock clock(seconds(0), kNoon, 0);
  EXPECT_EQ(clock.look(minutes(1), kNoon + 60'000 + kDay), kNoon + 60'000);
  EXPECT_EQ(clock.look(minutes(60), kNoon + 3'600'000 + kDay), kNoon + 3'600'000);
  EXPECT_EQ(clock.look(minutes(61), kNoon + 3'660'000 + kDay), kNoon + 3'660'000 + kDay);
  EXPECT_EQ(clock.doubted(), 0);
}

TEST(ExpiryClockTest, AJumpThatAnOperatorConfirmsIsBelievedAtOnce) {
  ExpiryClock late(seconds(0), kNoon, kNoon - kDay);  // A day without power.
  EXPECT_EQ(late.look(seconds(1), kNoon + 1'000), kNoon - kDay + 1'000);
  EXPECT_EQ(late.doubted(), kDay);
  late.believe();
  EXPECT_EQ(late.look(seconds(2), kNoon + 2'000), kNoon + 2'000);
  EXPECT_EQ(late.doubted(), 0);
  late.believe();  // Nothing is doubted.
  EXPECT_EQ(late.look(seconds(3), kNoon + 3'000), kNoon + 3'000);
}

TEST(ExpiryClockTest, AnotherJumpBeginsItsOwnHour) {
  ExpiryClock clock(seconds(0), kNoon, 0);
  EXPECT_EQ(clock.look(minutes(1), kNoon + 60'000 + kDay), kNoon + 60'000);
  EXPECT_EQ(clock.look(minutes(50), kNoon + 3'000'000 + 2 * kDay), kNoon + 3'000'000);
  EXPECT_EQ(clock.look(minutes(62), kNoon + 3'720'000 + 2 * kDay), kNoon + 3'720'000);
}

TEST(ExpiryClockTest, AStartGoesOnFromWhatTheLogHeardLast) {
  ExpiryClock soon(seconds(0), kNoon, kNoon - 60'000);
  EXPECT_EQ(soon.look(seconds(1), kNoon + 1'000), kNoon + 1'000);
  ExpiryClock late(seconds(0), kNoon, kNoon - kDay);  // It was down, or the clock was set.
  EXPECT_EQ(late.look(seconds(1), kNoon + 1'000), kNoon - kDay + 1'000);
  EXPECT_EQ(late.look(minutes(61), kNoon + 3'660'000), kNoon + 3'660'000);
  ExpiryClock back(seconds(0), kNoon, kNoon + kDay);
  EXPECT_EQ(back.look(seconds(1), kNoon + 1'000), kNoon + kDay + 1'000);
}

}  // namespace
}  // namespace cluster
