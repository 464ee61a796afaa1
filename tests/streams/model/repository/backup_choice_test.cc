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
  EXPECT_THAT(plan_prune(three(), {2, 0}, core::PlausibleTime::exact(400)).expired,
              ElementsAre("a"));
  EXPECT_THAT(plan_prune(three(), {1, 200}, core::PlausibleTime::exact(400)).expired,
              ElementsAre("a"));
  EXPECT_THAT(plan_prune(three(), {1, 199}, core::PlausibleTime::exact(400)).expired,
              ElementsAre("b", "a"));
  EXPECT_THAT(plan_prune(three(), {3, 1}, core::PlausibleTime::exact(400)).expired, IsEmpty());
}

TEST(PrunePlanTest, TheNewestBackupOfEachClusterIsAlwaysKept) {
  BackupCatalog catalog = three();
  catalog.backups.push_back(backup("other", 50, 2));
  const PrunePlan plan = plan_prune(catalog, {0, 1}, core::PlausibleTime::exact(1'000'000));
  EXPECT_THAT(plan.expired, ElementsAre("b", "a"));
  EXPECT_THAT(plan.newest, ElementsAre("c", "other"));
}

TEST(PrunePlanTest, TheLatestBackupIsKeptAfterTheClockWasSetBack) {
  BackupCatalog catalog = three();
  catalog.backups.back().index = core::Index{999};
  EXPECT_THAT(plan_prune(catalog, {1, 0}, core::PlausibleTime::exact(400)).expired,
              ElementsAre("b"));
}

TEST(PrunePlanTest, APendingBackupIsAbandonedOnlyIfItIsSupersededOrAWeekOld) {
  BackupCatalog catalog = three();
  catalog.pending = {backup("old", 250), backup("c", 300), backup("new", 350), backup("x", 1, 2)};
  const PrunePlan plan = plan_prune(catalog, {9, 0}, core::PlausibleTime::exact(400));
  EXPECT_THAT(plan.abandoned, ElementsAre("old"));
  EXPECT_THAT(plan.finished, ElementsAre("c"));
  EXPECT_THAT(plan_prune(catalog, {9, 0}, core::PlausibleTime::exact(kMaxPendingMs + 2)).abandoned,
              ElementsAre("old", "x"));
}

TEST(PrunePlanTest, APartialBackupDoesNotCountAndGoesOnlyAfterEnoughCompleteOnes) {
  BackupCatalog catalog = three();
  catalog.backups[0].is_partial = catalog.backups[2].is_partial = true;
  EXPECT_THAT(plan_prune(catalog, {1, 0}, core::PlausibleTime::exact(400)).expired,
              ElementsAre("a"));
  EXPECT_THAT(plan_prune(catalog, {1, 0}, core::PlausibleTime::exact(400)).newest,
              ElementsAre("b"));
  EXPECT_THAT(plan_prune(catalog, {2, 0}, core::PlausibleTime::exact(400)).expired, IsEmpty());
  catalog.backups[1].is_partial = true;
  EXPECT_EQ(plan_prune(catalog, {1, 0}, core::PlausibleTime::exact(400)), PrunePlan());
}

TEST(PrunePlanTest, APruneOfOneClusterKeepsAllBackupsOfTheOthers) {
  BackupCatalog catalog = three();
  catalog.backups.insert(catalog.backups.begin(), {backup("y", 500, 2), backup("x", 400, 2)});
  catalog.pending.push_back(backup("killed", 50));
  const PrunePolicy policy{.only_cluster = core::text_of(catalog.backups[0].cluster)};
  const PrunePlan expected{.expired = {"x"}, .abandoned = {}, .finished = {}, .newest = {"y"}};
  EXPECT_EQ(plan_prune(catalog, policy, core::PlausibleTime::exact(600)), expected);
}

TEST(PrunePlanTest, AClusterIsDroppedOnlyInFavorOfANewerCompleteBackup) {
  BackupCatalog catalog{{backup("new", 200, 2), backup("old", 100)}, {}, {}};
  const core::ClusterIdentity old = catalog.backups[1].cluster;
  EXPECT_EQ(find_droppable_cluster(catalog, core::text_of(old)), old);
  EXPECT_THAT(plan_prune(catalog, {9, 0, old}, core::PlausibleTime::exact(400)).expired,
              ElementsAre("old"));
  EXPECT_FALSE(find_droppable_cluster(catalog, core::text_of(catalog.backups[0].cluster)));
  EXPECT_FALSE(find_droppable_cluster(catalog, "unknown"));
  catalog.backups[0].is_partial = true;
  EXPECT_FALSE(find_droppable_cluster(catalog, core::text_of(old)));
}

TEST(NewestBackupTest, ItIsChosenOnlyIfItIsCertain) {
  EXPECT_EQ(choose_newest_backup(three(), 400), "c");
  EXPECT_FALSE(choose_newest_backup({}, 400));
  BackupCatalog shared = three();
  shared.backups.push_back(backup("other", 50, 2));
  EXPECT_THAT(choose_newest_backup(shared, 400).error().context,
              HasSubstr("backups of 2 clusters"));
  BackupCatalog corrupt = three();
  corrupt.unreadable.push_back({"backups/d", "checksum"});
  EXPECT_EQ(choose_newest_backup(corrupt, 400).error().code, core::Errc::corrupt);
}

TEST(PrunePlanTest, ABackupThatIsDatedInTheFutureDisplacesNoLaterOne) {
  BackupCatalog catalog = three();
  catalog.backups.insert(catalog.backups.begin(), backup("future", 9'000'000));
  catalog.backups.front().index = core::Index{50};
  catalog.pending.push_back(backup("running", 350));
  const PrunePlan plan = plan_prune(catalog, {2, 0}, core::PlausibleTime::exact(400));
  EXPECT_EQ(plan, (PrunePlan{.expired = {"a"}, .abandoned = {}, .finished = {}, .newest = {"c"}}));
  EXPECT_EQ(choose_newest_backup(catalog, 400), "c");
}

TEST(PrunePlanTest, NoBackupIsDeletedByAgeWhileClocksDisagree) {
  const core::PlausibleTime disputed(
      {.earliest_ms = 400, .latest_ms = 9'000'000, .is_paused = true});
  EXPECT_THAT(plan_prune(three(), {1, 1}, disputed).expired, IsEmpty());
}

}  // namespace backup_choice_test
}  // namespace
}  // namespace stream
