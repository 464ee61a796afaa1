#include "streams/model/cleaner/minimum_lag.h"

#include "streams/model/cleaner/key_scan.h"
#include "streams/model/plan/retention_plan.h"
#include "tests/streams/model/cleaner/cleaner_world.h"
#include "tests/streams/model/cleaner/stored_batches.h"

namespace stream {
namespace {
namespace minimum_lag_test {

constexpr core::WallMs kFuture = 1'000'000'000'000;

class MinimumLagTest : public CleanerWorld {
 protected:
  void write_dated(StreamId id, core::WallMs timestamp) {
    write(id, row(id).end + 1);
    state.streams.mutate(id).extents.back().newest_ms = timestamp;
  }

  /// Carries out the retention plan. Returns whether it dated a partition.
  bool sweep(core::WallMs now) {
    const RetentionPlan planned =
        plan_retention(state, kLife, {}, 100, core::PlausibleTime::exact(now), memory);
    for (const auto& trim : planned.trims) run(TrimStream{kLife, trim.stream, trim.start});
    run(DateStreams{kLife, planned.undated, now});
    return !planned.undated.empty();
  }

  RetentionMemory memory;
};

TEST_F(MinimumLagTest, AFutureRecordIsProtectedForTheLagAfterItsAppend) {
  const StreamId id = create_compacted("t", {{"min.compaction.lag.ms", "5000"}});
  write_dated(id, kFuture);
  EXPECT_EQ(plan(id, 10'000).aged_end, 0U);
  EXPECT_TRUE(sweep(10'000));
  EXPECT_FALSE(sweep(12'000));
  write_dated(id, kFuture);
  EXPECT_TRUE(sweep(13'000));
  EXPECT_EQ(plan(id, 14'999).aged_end, 0U);
  EXPECT_EQ(plan(id, 15'000).aged_end, 1U);
  EXPECT_EQ(plan(id, 18'000).aged_end, 2U);
}

TEST_F(MinimumLagTest, OtherPartitionsCauseNoCommands) {
  write_dated(create_compacted("current", {{"min.compaction.lag.ms", "5000"}}), 10'500);
  write_dated(create_compacted("no-lag"), kFuture);
  EXPECT_FALSE(sweep(10'000));
}

TEST_F(MinimumLagTest, AClockThatIsAlwaysAheadStopsNeitherCompactionNorRetention) {
  const StreamId compacted = create_compacted("a", {{"min.compaction.lag.ms", "16000"}});
  const StreamId both = create_compacted("b", {{"cleanup.policy", "compact,delete"},
                                               {"min.compaction.lag.ms", "1000"},
                                               {"retention.ms", "320000"}});
  for (core::Offset second = 1; second <= 400; ++second) {
    const auto now = static_cast<core::WallMs>(second) * 1'000;
    write_dated(compacted, kFuture);
    write_dated(both, kFuture);
    sweep(now);
    ASSERT_GE(plan(compacted, now).aged_end + 18, second);
    ASSERT_GE(plan(both, now).aged_end + 21, second);
    ASSERT_GE(row(both).start + 340, second);
  }
}

TEST_F(MinimumLagTest, TheKeyScanIgnoresTheTimestampsOfAgedRecords) {
  StoredBatches log;
  log.add({"a=0", "a=1"});
  log.add({"a=2"});
  KeyIndex keys(1'000);
  KeyScan scan(keys, 0, -1, 2);
  ASSERT_TRUE(scan.take(log.bytes, nullptr));
  EXPECT_EQ(scan.state(), KeyScan::State::blocked);
  EXPECT_EQ(scan.end(), 2U);
}

}  // namespace minimum_lag_test
}  // namespace
}  // namespace stream
