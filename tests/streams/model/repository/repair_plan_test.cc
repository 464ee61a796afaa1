#include "streams/model/repository/repair_plan.h"

#include <gtest/gtest.h>

namespace stream {
namespace {
namespace repair_plan_test {

constexpr core::ObjectId kObject{3};
constexpr Extent kFirst{kObject, 0, 4, 56, 400, 70};
constexpr Extent kSecond{core::ObjectId{4}, 4, 6, 56, 200, 80};

DamagedExtent damaged(const Extent& extent) {
  return {core::StreamId{1}, "a", 50, {{core::Epoch{2}, 0}}, extent};
}

View backup_view() {
  View view;
  view.streams.put(core::StreamId{1}, StreamRow{.name = "a",
                                                .owner = {},
                                                .end = 6,
                                                .created_ms = 50,
                                                .extents = {kFirst, kSecond},
                                                .epochs = {{core::Epoch{2}, 0}}});
  return view;
}

TEST(RepairPlanTest, AnObjectOfAnotherHistoryIsNotTheSameObject) {
  const ManifestObject object{kObject, {}, 60, 700};
  BackupManifest manifest{.summary = {}, .objects = {object}};
  const RepairTarget same{.object = object, .extents = {damaged(kFirst)}};
  EXPECT_NE(find_same_object(manifest, backup_view(), same), nullptr);
  std::vector<RepairTarget> others(4, same);
  others[0].object.reserved_ms += 1;
  others[1].object.size += 1;
  others[2].extents[0].created_ms += 1;
  others[3].extents[0].extent.newest_ms += 1;
  for (const RepairTarget& other : others)
    EXPECT_EQ(find_same_object(manifest, backup_view(), other), nullptr);
  manifest.objects[0].state = CopyState::salvaged;
  EXPECT_EQ(find_same_object(manifest, backup_view(), same), nullptr);
}

TEST(RepairPlanTest, AMergedExtentIsRebuiltOnlyFromExactlyItsRecords) {
  const DamagedExtent merged = damaged({core::ObjectId{9}, 0, 6, 56, 600, 80});
  EXPECT_EQ(find_same_records(backup_view(), merged), (std::vector{kFirst, kSecond}));
  std::vector<DamagedExtent> others(5, merged);
  others[0].extent.end += 1;
  others[1].extent.bytes -= 100;  // Key compaction has erased records.
  others[2].extent.newest_ms += 1;
  others[3].epochs[0].epoch = core::Epoch{3};
  others[4].name = "b";
  for (const DamagedExtent& other : others)
    EXPECT_TRUE(find_same_records(backup_view(), other).empty());
}

TEST(RepairPlanTest, TheFirstRecordsOfAnExtentServeUnlessKeyCompactionHasRunSince) {
  DamagedExtent longer = damaged({core::ObjectId{9}, 0, 8, 56, 800, 90});
  EXPECT_EQ(find_same_records(backup_view(), longer), (std::vector{kFirst, kSecond}));
  longer.revision = 1;
  EXPECT_TRUE(find_same_records(backup_view(), longer).empty());
}

}  // namespace repair_plan_test
}  // namespace
}  // namespace stream
