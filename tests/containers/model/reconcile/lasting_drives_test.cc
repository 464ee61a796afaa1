#include "containers/model/reconcile/lasting_drives.h"

#include <gtest/gtest.h>

#include <chrono>

namespace container {
namespace {

using std::chrono::seconds;

TEST(LastingDrivesTest, ADriveThatStandsStillForAMomentIsNotLost) {
  const std::map<std::string, Drive> all{{"shared", {.is_replicated = true, .id = "s"}}};
  LastingDrives drives(seconds(100));
  drives.look(all, seconds(110));
  drives.look({}, seconds(113));
  EXPECT_EQ(drives.within(seconds(15), seconds(125)), all);
  EXPECT_TRUE(drives.within(seconds(15), seconds(126)).empty());
  drives.look(all, seconds(130));
  EXPECT_EQ(drives.within(seconds(15), seconds(130)), all);
}

TEST(LastingDrivesTest, OneThatWasNeverSeenIsLostOnceThereWasTimeToSeeIt) {
  const LastingDrives drives(seconds(100));
  EXPECT_FALSE(drives.is_sure(seconds(15), seconds(115)));
  EXPECT_TRUE(drives.is_sure(seconds(15), seconds(116)));
}

}  // namespace
}  // namespace container
