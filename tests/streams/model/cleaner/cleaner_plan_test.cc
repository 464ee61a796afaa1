#include "tests/streams/model/cleaner/cleaner_world.h"

namespace stream {
namespace {
namespace cleaner_plan_test {

using CleanerPlanTest = CleanerWorld;

// Each call of write() stores 10 bytes.

TEST_F(CleanerPlanTest, AnEmptyOrCleanPartitionIsNeverDue) {
  const StreamId id = create_compacted("t", {{"segment.ms", "1"}, {"max.compaction.lag.ms", "1"}});
  EXPECT_FALSE(plan(id, 1'000'000).is_due);
  write(id, 10);
  finish(id, {.end = 10, .bytes = 10}, 1'000'000);
  EXPECT_FALSE(plan(id, 9'000'000).is_due);
  EXPECT_EQ(cleaner_backlog(state, id), (CleanerBacklog{.clean_bytes = 10, .dirty_bytes = 0}));
}

TEST_F(CleanerPlanTest, DirtyRecordsWaitForTheSegmentTime) {
  const StreamId id = create_compacted("t", {{"segment.ms", "1000"}});
  write(id, 10);
  EXPECT_FALSE(plan(id, 999).is_due);
  EXPECT_TRUE(plan(id, 1'000).is_due);
  EXPECT_FALSE(plan(id, 1'000).is_forced);
}

TEST_F(CleanerPlanTest, APassWithAClockThatWasAheadPostponesNoLaterPass) {
  const StreamId id = create_compacted("t", {{"max.compaction.lag.ms", "1000"}});
  write(id, 10);
  finish(id, {.end = 10, .bytes = 10}, 86'400'000);
  write(id, 20);
  EXPECT_TRUE(plan(id, 5'000).is_due);
  finish(id, {.end = 20, .bytes = 20}, 5'000);
  EXPECT_EQ(cleaner(id).progress.passes.size(), 1U);
  write(id, 30);
  EXPECT_FALSE(plan(id, 5'999).is_due);
  EXPECT_TRUE(plan(id, 6'000).is_due);
}

TEST_F(CleanerPlanTest, AFullSegmentDoesNotWait) {
  const StreamId id = create_compacted("t", {{"segment.bytes", "20"}});
  write(id, 10);
  EXPECT_FALSE(plan(id, 1).is_due);
  write(id, 20);
  EXPECT_TRUE(plan(id, 1).is_due);
}

TEST_F(CleanerPlanTest, TheDirtyRatioMustBeExceededUntilTheMaximumLagHasPassed) {
  const StreamId id =
      create_compacted("t", {{"segment.ms", "1"}, {"max.compaction.lag.ms", "1000"}});
  write(id, 10);
  finish(id, {.end = 10, .bytes = 10}, 100);
  write(id, 20);
  EXPECT_FALSE(plan(id, 1'099).is_due) << "exactly half is dirty";
  EXPECT_TRUE(plan(id, 1'100).is_forced);
  write(id, 30);
  const CleanerPlan due = plan(id, 200);
  EXPECT_TRUE(due.is_due);
  EXPECT_EQ(due.dirty_from, 10U);
  EXPECT_EQ(due.end, 30U);
  EXPECT_TRUE(has_work(due, 30, 20));
  EXPECT_FALSE(has_work(due, 20, 10)) << "the minimum lag protects the other dirty bytes";
}

TEST_F(CleanerPlanTest, ARequestForcesPassesUntilOneIsComplete) {
  const StreamId id = create_compacted("t");
  write(id, 10);
  request(id);
  EXPECT_TRUE(plan(id, 1).is_due);
  finish(id, {.end = 4, .bytes = 4, .is_partial = true}, 1);
  EXPECT_TRUE(plan(id, 2).is_forced);
  EXPECT_EQ(plan(id, 2).dirty_from, 4U);
  EXPECT_EQ(plan(id, 2).backlog, (CleanerBacklog{.clean_bytes = 4, .dirty_bytes = 6}));
  finish(id, {.end = 10, .bytes = 10}, 2);
  EXPECT_FALSE(plan(id, 3).is_due);
}

TEST_F(CleanerPlanTest, TombstonesExpireFromThePassThatCleanedThem) {
  const StreamId id = create_compacted("t", {{"delete.retention.ms", "1000"}});
  write(id, 10);
  EXPECT_EQ(plan(id, 50'000).expired_end, 0U);
  finish(id, {.end = 10, .bytes = 10, .first_expirable = 3}, 50'000);
  EXPECT_EQ(plan(id, 50'999).expired_end, 0U);
  EXPECT_FALSE(plan(id, 50'999).is_due);
  EXPECT_EQ(plan(id, 51'000).expired_end, 10U);
  EXPECT_TRUE(plan(id, 51'000).is_due) << "without any new record";
  finish(id, {.end = 10, .bytes = 10}, 51'000);
  EXPECT_FALSE(plan(id, 90'000).is_due);
}

TEST_F(CleanerPlanTest, FrequentPassesStayFewAndExpireNothingEarlyOrMuchLater) {
  constexpr core::WallMs kRetention = 3'200;
  constexpr core::WallMs kStep = 10;
  const StreamId id = create_compacted("t", {{"delete.retention.ms", std::to_string(kRetention)}});
  write(id, 10'000);
  for (core::WallMs now = kStep; now <= 10'000; now += kStep) {
    finish(id, {.end = static_cast<core::Offset>(now)}, now);  // Offsets equal times.
    const auto expired = static_cast<core::WallMs>(plan(id, now).expired_end);
    ASSERT_LE(expired, std::max<core::WallMs>(now - kRetention, 0));
    ASSERT_GE(expired, now - kRetention - kRetention / 8);
    ASSERT_LE(cleaner(id).progress.passes.size(), kMaxCleanerPasses / 2);
  }
}

TEST_F(CleanerPlanTest, InheritedAndTrimmedRecordsAreLeftOut) {
  const StreamId id = create_compacted("t");
  for (const core::Offset end : {10U, 20U, 30U}) write(id, end);
  trim(id, 12);
  EXPECT_EQ(plan(id, 1).first, 12U);
  EXPECT_EQ(plan(id, 1).from, 10U);
  fork("f", id, 20);
  EXPECT_EQ(plan(id, 1).from, 20U);
  EXPECT_EQ(plan(id, 1).dirty_from, 20U);
  EXPECT_EQ(cleaner_backlog(state, id).dirty_bytes, 10U);
  fork("beyond_the_uploads", id, 35);
  EXPECT_EQ(plan(id, 1).from, 30U);
}

TEST_F(CleanerPlanTest, DeletingAForkMakesAllRecordsDirtyAndRestartsTheExpiry) {
  const StreamId id = create_compacted("t", {{"delete.retention.ms", "1000"}});
  write(id, 10);
  write(id, 20);
  const StreamId child = fork("f", id, 10);
  finish(id, {.end = 20, .bytes = 10}, 1);
  EXPECT_EQ(plan(id, 5'000).expired_end, 20U);
  remove(child);
  const CleanerPlan after = plan(id, 5'000);
  EXPECT_EQ(after.dirty_from, 0U);
  EXPECT_EQ(after.expired_end, 0U) << "a tombstone must outlive the values that the fork kept";
  EXPECT_EQ(after.backlog, (CleanerBacklog{.clean_bytes = 0, .dirty_bytes = 20}));
}

TEST_F(CleanerPlanTest, TombstonesAreDatedByTheLatestTimeAndExpireByTheEarliest) {
  const StreamId id = create_compacted("t", {{"delete.retention.ms", "1000"}});
  write(id, 10);
  const core::PlausibleTime doubted({.earliest_ms = 0, .latest_ms = 900'000, .is_exact = false});
  FinishCleaning command =
      finish_cleaning(plan(id, 0), {.end = 10, .bytes = 10, .first_expirable = 5}, doubted);
  command.life = kLife;
  ASSERT_EQ(run(command).verdict, Verdict::applied);
  EXPECT_EQ(plan(id, 900'999).expired_end, 0U);
  EXPECT_EQ(plan(id, 901'000).expired_end, 10U);
  const core::PlausibleTime ahead(
      {.earliest_ms = 900'999, .latest_ms = 9'000'000, .is_exact = false});
  EXPECT_EQ(plan_cleaning(state, id, ahead)->expired_end, 0U);
  EXPECT_TRUE(plan(id, 1'000).is_due) << "a pass must replace a date in the future";
}

}  // namespace cleaner_plan_test
}  // namespace
}  // namespace stream
