#include "streams/model/repository/backup_choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace stream {
namespace {
namespace backup_choice_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

BackupSummary backup(const char* id, core::WallMs at_ms, std::uint64_t cluster = 1) {
  return {.id = id,
          .cluster = {cluster, 0},
          .began_ms = at_ms,
          .index = core::Index{static_cast<std::uint64_t>(at_ms)}};
}

BackupCatalog three() {
  return {{backup("c", 300), backup("b", 200), backup("a", 100)}, {}, {}};
}

TEST(PrunePlanTest, ABackupIsDeletedOnlyIfItIsOutsideBothLimits) {
  EXPECT_THAT(plan_prune(three(), {2, 0}, 400).expired, ElementsAre("a"));
  EXPECT_THAT(plan_prune(three(), {1, 200}, 400).expired, ElementsAre("a"));
  EXPECT_THAT(plan_prune(three(), {1, 199}, 400).expired, ElementsAre("b", "a"));
  EXPECT_THAT(plan_prune(three(), {3, 1}, 400).expired, IsEmpty());
}

TEST(PrunePlanTest, TheNewestBackupOfEachClusterIsAlwaysKept) {
  BackupCatalog catalog = three();
  catalog.backups.push_back(backup("other", 50, 2));
  const PrunePlan plan = plan_prune(catalog, {0, 1}, 1'000'000);
  EXPECT_THAT(plan.expired, ElementsAre("b", "a"));
  EXPECT_THAT(plan.newest, ElementsAre("c", "other"));
}

TEST(PrunePlanTest, TheLatestBackupIsKeptAfterTheClockWasSetBack) {
  BackupCatalog catalog = three();
  catalog.backups.back().index = core::Index{999};
  EXPECT_THAT(plan_prune(catalog, {1, 0}, 400).expired, ElementsAre("b"));
}

TEST(PrunePlanTest, APendingBackupIsAbandonedOnlyIfItIsSupersededOrAWeekOld) {
  BackupCatalog catalog = three();
  catalog.pending = {backup("old", 250), backup("c", 300), backup("new", 350), backup("x", 1, 2)};
  const PrunePlan plan = plan_prune(catalog, {9, 0}, 400);
  EXPECT_THAT(plan.abandoned, ElementsAre("old"));
  EXPECT_THAT(plan.finished, ElementsAre("c"));
  EXPECT_THAT(plan_prune(catalog, {9, 0}, kMaxPendingMs + 2).abandoned, ElementsAre("old", "x"));
}

TEST(PrunePlanTest, APartialBackupDoesNotCountAndGoesOnlyAfterEnoughCompleteOnes) {
  BackupCatalog catalog = three();
  catalog.backups[0].is_partial = catalog.backups[2].is_partial = true;
  EXPECT_THAT(plan_prune(catalog, {1, 0}, 400).expired, ElementsAre("a"));
  EXPECT_THAT(plan_prune(catalog, {1, 0}, 400).newest, ElementsAre("b"));
  EXPECT_THAT(plan_prune(catalog, {2, 0}, 400).expired, IsEmpty());
  catalog.backups[1].is_partial = true;
  EXPECT_EQ(plan_prune(catalog, {1, 0}, 400), PrunePlan());
}

TEST(PrunePlanTest, AClusterIsDroppedOnlyInFavorOfANewerCompleteBackup) {
  BackupCatalog catalog{{backup("new", 200, 2), backup("old", 100)}, {}, {}};
  const core::ClusterIdentity old = catalog.backups[1].cluster;
  EXPECT_EQ(find_droppable_cluster(catalog, core::text_of(old)), old);
  EXPECT_THAT(plan_prune(catalog, {9, 0, old}, 400).expired, ElementsAre("old"));
  EXPECT_FALSE(find_droppable_cluster(catalog, core::text_of(catalog.backups[0].cluster)));
  EXPECT_FALSE(find_droppable_cluster(catalog, "unknown"));
  catalog.backups[0].is_partial = true;
  EXPECT_FALSE(find_droppable_cluster(catalog, core::text_of(old)));
}

TEST(NewestBackupTest, ItIsChosenOnlyIfItIsCertain) {
  EXPECT_EQ(choose_newest_backup(three()), "c");
  EXPECT_FALSE(choose_newest_backup({}));
  BackupCatalog shared = three();
  shared.backups.push_back(backup("other", 50, 2));
  EXPECT_THAT(choose_newest_backup(shared).error().context, HasSubstr("backups of 2 clusters"));
  BackupCatalog corrupt = three();
  corrupt.unreadable.push_back({"backups/d", "checksum"});
  EXPECT_EQ(choose_newest_backup(corrupt).error().code, core::Errc::corrupt);
}

}  // namespace backup_choice_test
}  // namespace
}  // namespace stream
