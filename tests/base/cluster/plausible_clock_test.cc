#include "base/cluster/plausible_clock.h"

#include <gtest/gtest.h>

#include <type_traits>

namespace cluster::plausible_clock_test {

using core::NodeId;
using core::PlausibleTime;
using std::chrono::minutes;

static_assert(!std::is_convertible_v<core::WallMs, PlausibleTime>);
static_assert(!std::is_convertible_v<PlausibleTime, core::WallMs>);

constexpr core::WallMs kDay = 86'400'000;
constexpr core::WallMs kNoon = 1'800'000'000'000;
constexpr NodeId kSelf{1};

/// A reading `after` the start, of a wall clock that is `ahead_ms` from noon at the start.
ClockReading at(minutes after, core::WallMs ahead_ms = 0) {
  return {after, kNoon + after.count() * 60'000 + ahead_ms};
}

Nodes reports(const std::map<std::uint32_t, core::WallMs>& times) {
  Nodes nodes;
  for (const auto& [id, time_ms] : times) nodes.rows[NodeId{id}].told_ms = time_ms;
  return nodes;
}

TEST(PlausibleClockTest, AfterADowntimeNewDataHasTheNewDateAndOldDataItsOldAge) {
  PlausibleClock clock({.self = kSelf, .last_report_ms = kNoon - 3 * kDay}, at(minutes(0)));
  const PlausibleTime doubted = clock.now(at(minutes(0)));
  EXPECT_EQ(doubted.date_ms(), kNoon);
  EXPECT_FALSE(doubted.is_exact());
  EXPECT_FALSE(doubted.has_aged(kNoon - 3 * kDay, kDay));
  const PlausibleTime accepted = clock.now(at(minutes(61)));
  EXPECT_TRUE(accepted.has_aged(kNoon - 3 * kDay, kDay));
  EXPECT_FALSE(accepted.has_aged(doubted.date_ms(), kDay));
}

TEST(PlausibleClockTest, AClockThatWentBackDatesNothingEarly) {
  PlausibleClock clock({.self = kSelf}, at(minutes(0)));
  const PlausibleTime now = clock.now(at(minutes(0), -kDay));
  EXPECT_EQ(now.date_ms(), kNoon);
  EXPECT_FALSE(now.has_passed(kNoon - 1));
}

TEST(PlausibleClockTest, AStartWithADeadBatteryAllowsForADowntime) {
  PlausibleClock clock({.self = kSelf, .last_report_ms = kNoon}, at(minutes(0), -9'000 * kDay));
  EXPECT_GE(clock.now(at(minutes(0), -9'000 * kDay)).date_ms(), kNoon + 29 * kDay);
  EXPECT_EQ(clock.now(at(minutes(1), 3 * kDay)).date_ms(), at(minutes(1), 3 * kDay).wall_ms);
}

TEST(PlausibleClockTest, WhileClocksDisagreeNothingAgesAndTheLatestOneDates) {
  for (const core::WallMs ahead_ms : {kDay, -kDay}) {
    PlausibleClock clock({.self = kSelf}, at(minutes(0)));
    clock.compare(reports({{2, kNoon + ahead_ms}}), at(minutes(0)));
    clock.compare(reports({{2, at(minutes(1), ahead_ms).wall_ms}}), at(minutes(1)));
    const PlausibleTime now = clock.now(at(minutes(2)));
    EXPECT_EQ(clock.dissenters(), std::vector{NodeId{2}});
    EXPECT_GE(now.date_ms(), at(minutes(2), std::max<core::WallMs>(ahead_ms, 0)).wall_ms);
    EXPECT_FALSE(now.has_aged(0, 1));
    EXPECT_FALSE(now.has_passed(0));
    EXPECT_FALSE(now.has_elapsed(minutes(0), 1));
  }
}

TEST(PlausibleClockTest, AnAcceptedJumpDeletesNothingBeforeTheOthersHaveReportedAgain) {
  for (const core::WallMs jump_ms : {kDay, -kDay}) {
    PlausibleClock clock({.self = kSelf}, at(minutes(0)));
    clock.compare(reports({{2, kNoon}}), at(minutes(0)));
    EXPECT_EQ(clock.believe(at(minutes(1), jump_ms)), jump_ms);
    const PlausibleTime now = clock.now(at(minutes(1), jump_ms));
    EXPECT_TRUE(now.is_paused());
    EXPECT_GE(now.date_ms(), at(minutes(1)).wall_ms);
  }
}

TEST(PlausibleClockTest, ANodeThatLeftCountsForAnHourUnlessAnotherAgrees) {
  const auto after_departure = [](const Nodes& remaining, minutes later) {
    PlausibleClock clock({.self = kSelf}, at(minutes(0)));
    clock.compare(reports({{2, kNoon + kDay}}), at(minutes(0)));
    clock.compare(remaining, at(minutes(0)));
    clock.compare(remaining, at(later));
    return clock.now(at(later));
  };
  EXPECT_TRUE(after_departure({}, minutes(59)).is_paused());
  EXPECT_FALSE(after_departure({}, minutes(60)).is_paused());
  EXPECT_FALSE(after_departure(reports({{3, kNoon}}), minutes(0)).is_paused());
}

}  // namespace cluster::plausible_clock_test
