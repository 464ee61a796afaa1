#include "streams/model/retention/retention_memory.h"

#include "streams/model/plan/retention_plan.h"
#include "tests/streams/model/state/apply_world.h"

namespace stream::retention_memory_test {

using core::PlausibleTime;

constexpr core::WallMs kHour = 3'600'000;
constexpr core::WallMs kDay = 24 * kHour;
constexpr core::WallMs kFriday = 1'000 * kDay;
constexpr core::WallMs kMonday = kFriday + 3 * kDay;

/// A stream with a retention of one day.
class RetentionMemoryTest : public ApplyTest {
 protected:
  RetentionMemoryTest() { open(id); }

  /// Stores a record whose object and age have the date `date_ms`.
  void store(core::WallMs timestamp_ms, core::WallMs date_ms) {
    write(id, row(id).end + 1);
    Extent& extent = state.streams.mutate(id).extents.back();
    extent.newest_ms = timestamp_ms;
    state.objects.mutate(extent.object).reserved_ms = date_ms;
    run(DateStreams{kLife, {id}, date_ms});
  }

  core::Offset start_at(core::WallMs now_ms) {
    const RetentionPlan plan =
        plan_retention(state, kLife, {}, 9, PlausibleTime::exact(now_ms), memory);
    return plan.trims.empty() ? row(id).start : plan.trims.front().start;
  }

  StreamId id = create("a", {.life = kLife, .name = "a", .retention = {.max_age_ms = kDay}});
  RetentionMemory memory;
};

TEST_F(RetentionMemoryTest, ARecordWhoseDateLagsIsKeptFromItsTimestamp) {
  store(kFriday, kFriday);
  store(kMonday, kFriday + 1'000);
  EXPECT_EQ(start_at(kMonday + kDay - 1), 1U);
  EXPECT_EQ(start_at(kMonday + kDay), 2U);
}

TEST_F(RetentionMemoryTest, ALagFromAnEarlierIncarnationIsRememberedAfterAMerge) {
  store(kMonday, kFriday);
  state.objects.mutate(row(id).extents.back().object).life = kOther;
  EXPECT_EQ(start_at(kMonday), 0U);
  store(kMonday + kHour, kMonday + kHour);
  state.streams.mutate(id).extents.front().newest_ms = kFriday;  // As a merge hides the timestamp.
  EXPECT_EQ(start_at(kMonday + kDay - 1), 0U);
  EXPECT_EQ(start_at(kMonday + kDay), 1U);
}

TEST_F(RetentionMemoryTest, AProducersTimestampInTheFutureSuspendsNothing) {
  store(kFriday + 100 * kDay, kFriday);
  EXPECT_EQ(start_at(kFriday + kDay), 1U);
}

TEST_F(RetentionMemoryTest, RecordsThatAreDatedInTheFutureGoByTheMonotonicClock) {
  store(kFriday + 900 * kDay, kFriday + 900 * kDay);
  EXPECT_EQ(start_at(kFriday), 0U);
  EXPECT_EQ(start_at(kFriday + kDay - 1), 0U);
  EXPECT_EQ(start_at(kFriday + kDay), 1U);
}

TEST_F(RetentionMemoryTest, ARestoreCountsTheStreamsThatWouldLoseRecords) {
  store(kFriday, kFriday);
  EXPECT_EQ(count_expiring(state, PlausibleTime::exact(kFriday + kHour)), 0U);
  EXPECT_EQ(count_expiring(state, PlausibleTime::exact(kMonday)), 1U);
}

}  // namespace stream::retention_memory_test
