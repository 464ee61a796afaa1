#include "streams/model/erasure/erasure_plan.h"
#include "streams/model/erasure/erasure_report.h"
#include "streams/model/erasure/removed_records.h"
#include "streams/model/features.h"
#include "streams/model/state/retention.h"
#include "tests/streams/model/cleaner/stored_batches.h"
#include "tests/streams/model/state/apply_world.h"

namespace stream {
namespace {
namespace erasure_test {

constexpr core::WallMs kHour = 3'600'000;
constexpr core::WallMs kNow = 1'000 * kHour;

class ErasureTest : public ApplyTest {
 protected:
  ErasureTest() : id(create_open("a")) {
    state.nodes.cluster.format_level = feature::kErasure.level;
    write(id, 30);
  }

  std::optional<Command> plan(core::WallMs now) {
    return plan_erasure(state, kLife, 24 * kHour, now);
  }

  StreamId id;
};

TEST_F(ErasureTest, ARoundBeginsHalfwayToTheDeadlineOfTheOldestRemoval) {
  EXPECT_EQ(plan(kNow), std::nullopt);
  trim(id, 5);
  ASSERT_EQ(plan(kNow), Command(ScheduleErasure{kLife, kNow}));
  ASSERT_EQ(run(*plan(kNow)).verdict, Verdict::applied);
  trim(id, 6);
  EXPECT_EQ(refused(ScheduleErasure{kLife, kNow + kHour}), Verdict::redundant);
  EXPECT_EQ(plan(kNow + 12 * kHour - 1), std::nullopt);
  ASSERT_EQ(run(plan(kNow + 12 * kHour).value()).value, 1U);
  EXPECT_EQ(erasure_age_ms(state.erasure, kNow + 13 * kHour), 13 * kHour);

  EXPECT_EQ(run(ReportErasedWal{kLife, 1}).verdict, Verdict::applied);
  EXPECT_EQ(nodes_with_unerased_wals(state), std::vector{kOther.node});
  EXPECT_EQ(run(FinishErasure{kLife, 1}).verdict, Verdict::applied);
  EXPECT_EQ(erasure_age_ms(state.erasure, kNow + 13 * kHour), 0);
  EXPECT_EQ(plan(kNow + 100 * kHour), std::nullopt);
}

TEST_F(ErasureTest, AStuckRoundDelaysNoLaterRemovalAndKeepsItsAge) {
  run(BeginErasure{kLife, kNow});
  run(ReportErasedWal{kLife, 1});
  remove(id);
  run(plan(kNow + kHour).value());
  EXPECT_EQ(plan(kNow + 12 * kHour), std::nullopt);
  EXPECT_EQ(run(plan(kNow + 13 * kHour).value()).value, 2U);
  EXPECT_EQ(oldest_removal(state.erasure), kNow);
  EXPECT_EQ(nodes_with_unerased_wals(state).size(), 2U);
  EXPECT_EQ(refused(ReportErasedWal{kOther, 1}), Verdict::changed_since);
  EXPECT_EQ(refused(FinishErasure{kLife, 1}), Verdict::changed_since);
}

TEST_F(ErasureTest, AShortDeadlineDoesNotKeepRestartingARound) {
  run(BeginErasure{kLife, kNow});
  remove(id);
  run(ScheduleErasure{kLife, kNow});
  EXPECT_EQ(plan_erasure(state, kLife, 1'000, kNow + 60'000), std::nullopt);
}

TEST_F(ErasureTest, ADateFromAClockThatWasFarAheadDoesNotDelayTheRound) {
  remove(id);
  run(ScheduleErasure{kLife, kNow + 1'000 * kHour});
  EXPECT_EQ(plan(kNow), Command(BeginErasure{kLife, kNow}));
}

TEST_F(ErasureTest, BelowItsLevelNothingIsRecorded) {
  state.nodes.cluster.format_level = feature::kErasure.level - 1;
  remove(id);
  EXPECT_EQ(state.erasure, ErasureState{});
  EXPECT_EQ(refused(BeginErasure{kLife, kNow}), Verdict::invalid);
}

TEST_F(ErasureTest, ForksKeepOnlyWhatTheyInherit) {
  trim(id, 5);
  EXPECT_EQ(removed_ranges(state, id), (RemovedRanges{{0, 5}}));
  EXPECT_EQ(ranges_to_erase(state, id), RemovedRanges{}) << "no round is running";
  const StreamId child = fork("b", id, 10);
  EXPECT_TRUE(report_erasure(state).spared.empty());
  trim(id, 20);
  EXPECT_EQ(removed_ranges(state, id), (RemovedRanges{{0, 5}, {10, 20}}));
  remove(id);
  EXPECT_EQ(removed_ranges(state, id), (RemovedRanges{{0, 5}, {10, kNobody}}));
  EXPECT_EQ(report_erasure(state).spared,
            (std::vector<SparedHolder>{{"fork", "b", "inherits 5 deleted records of a"}}));
  remove(child);
  EXPECT_EQ(removed_ranges(state, id), (RemovedRanges{{0, kNobody}}));
}

TEST_F(ErasureTest, ADeletedForkKeepsOnlyWhatItsOwnForksInherit) {
  const StreamId middle = fork("b", id, 30);
  fork("c", middle, 1);
  remove(id);
  EXPECT_EQ(removed_ranges(state, id), (RemovedRanges{{30, kNobody}}));
  remove(middle);
  EXPECT_EQ(removed_ranges(state, id), (RemovedRanges{{1, kNobody}}));
  EXPECT_EQ(report_erasure(state).spared,
            (std::vector<SparedHolder>{{"fork", "c", "inherits 1 deleted records of b"}}));
}

TEST_F(ErasureTest, AForkOfAForkIsNamed) {
  const StreamId middle = fork("b", id, 10);
  const StreamId leaf = fork("c", middle, 10);
  trim(id, 3);
  EXPECT_EQ(report_erasure(state).spared,
            (std::vector<SparedHolder>{{"fork", "b", "inherits 3 trimmed records of a"},
                                       {"fork", "c", "inherits 3 trimmed records of a"}}));
  trim(middle, 5);
  EXPECT_EQ(
      report_erasure(state).spared,
      (std::vector<SparedHolder>{{"fork", "b", "keeps 3 trimmed records of a for its own forks"},
                                 {"fork", "c", "inherits 5 trimmed records of b"}}));
  trim(leaf, 5);
  EXPECT_TRUE(report_erasure(state).spared.empty());
}

TEST_F(ErasureTest, AForkThatCopiedAPartOfARecordIsNamed) {
  create("b", {.life = kLife, .name = "", .fork = ForkPoint{.parent = id, .sub_offset = 7}});
  EXPECT_TRUE(report_erasure(state).spared.empty());
  remove(id);
  EXPECT_EQ(
      report_erasure(state).spared,
      (std::vector<SparedHolder>{{"fork", "b", "begins with 7 bytes of a deleted record of a"}}));
}

TEST(EraseRecordsTest, ExactlyTheRecordsInTheRangesGoAndAllOffsetsStayCovered) {
  for (int codec = 0; codec <= 4; ++codec) {
    StoredBatches stored;
    for (int batch = 0; batch < 4; ++batch) stored.add({"a=1", "b=2", "c=3"}, {.codec = codec});
    const core::Bytes all{std::string(stored.bytes)};
    const RemovedRanges ranges{{0, 7}, {10, 11}};
    const core::Bytes erased = erase_records(all, ranges).value();
    std::vector<core::Offset> offsets;
    core::Offset end = 0;
    for (const std::string_view batch : tests::split_batches(erased.view())) {
      EXPECT_EQ(peek_batch(batch)->base, std::exchange(end, peek_batch(batch)->end));
      for (const auto& record : tests::records_in(batch)) offsets.push_back(record.offset);
    }
    EXPECT_EQ(end, 12U);
    EXPECT_EQ(offsets, (std::vector<core::Offset>{7, 8, 9, 11})) << codec;
    EXPECT_EQ(erase_records(erased, ranges)->view().data(), erased.view().data());
  }
}

}  // namespace erasure_test
}  // namespace
}  // namespace stream
