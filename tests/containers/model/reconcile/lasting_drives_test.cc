#include "containers/model/reconcile/lasting_drives.h"

#include <gtest/gtest.h>

#include <chrono>

namespace container {
namespace {

using std::chrono::seconds;

constexpr DriveTimeouts kDriveTimeouts{seconds(15), seconds(300)};

TEST(LastingDrivesTest, ADriveThatStandsStillForAMomentIsNotLost) {
  const std::map<std::string, Drive> all{{"shared", {.is_replicated = true, .id = "s"}}};
  LastingDrives drives(seconds(100));
  drives.look(all, {}, seconds(110));
  drives.look({}, {}, seconds(113));
  EXPECT_EQ(drives.within(kDriveTimeouts, seconds(125)), all);
  EXPECT_TRUE(drives.within(kDriveTimeouts, seconds(126)).empty());
  drives.look(all, {}, seconds(130));
  EXPECT_EQ(drives.within(kDriveTimeouts, seconds(130)), all);
}

TEST(LastingDrivesTest, OnlyAnUninterruptedWitnessOfTheSameStorageShowsALocalFault) {
  LastingDrives drives(seconds(0));
  drives.look({{"shared", {.is_replicated = true, .id = "s"}}}, {}, seconds(0));
  drives.look({}, {{"shared", {.state = DriveState::hung}}}, seconds(1));
  const auto lost_after = [&](int second, DriveState state, const char* id) {
    drives.witness(core::NodeId{2}, {{"shared", {.state = state, .id = id}}}, seconds(second));
    return drives.lost_at("shared", kDriveTimeouts);
  };
  EXPECT_EQ(lost_after(1, DriveState::mounted, "other"), seconds(300));
  EXPECT_EQ(lost_after(9, DriveState::mounted, "s"), seconds(300));
  EXPECT_EQ(lost_after(12, DriveState::hung, "s"), seconds(300));
  EXPECT_EQ(lost_after(20, DriveState::mounted, "s"), seconds(300));
  EXPECT_EQ(lost_after(34, DriveState::mounted, "s"), seconds(300));
  EXPECT_EQ(lost_after(35, DriveState::mounted, "s"), seconds(35));
}

TEST(LastingDrivesTest, AWitnessNeedsLongerAfterACommonStall) {
  const auto lost_at = [](int witness_hangs_until) {
    LastingDrives drives(seconds(0));
    drives.look({{"shared", {.is_replicated = true, .id = "s"}}}, {}, seconds(0));
    drives.look({}, {{"shared", {.state = DriveState::hung}}}, seconds(5));
    for (int second = 5; second < 300; ++second) {
      const auto state = second < witness_hangs_until ? DriveState::hung : DriveState::mounted;
      drives.witness(core::NodeId{2}, {{"shared", {.state = state, .id = "s"}}}, seconds(second));
    }
    return drives.lost_at("shared", {seconds(1), seconds(300)});
  };
  EXPECT_EQ(lost_at(0), seconds(10));
  EXPECT_EQ(lost_at(9), seconds(24));
  EXPECT_EQ(lost_at(100), seconds(150));
}

TEST(LastingDrivesTest, OneThatWasNeverSeenIsLostOnceThereWasTimeToSeeIt) {
  const LastingDrives drives(seconds(100));
  EXPECT_FALSE(drives.is_sure(seconds(15), seconds(115)));
  EXPECT_TRUE(drives.is_sure(seconds(15), seconds(116)));
}

}  // namespace
}  // namespace container
