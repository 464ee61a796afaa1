#include "streams/model/plan/read_plan.h"

#include <gtest/gtest.h>

namespace stream {
namespace {
namespace read_plan_test {

constexpr core::StreamId kId{1};

TEST(ReadPlanTest, CoversTheWantedBytesAndEndsAtAbandonedRecords) {
  View view;
  StreamRow row;
  for (std::uint64_t i = 0; i < 3; ++i) {
    row.extents.push_back({core::ObjectId{i + 1}, 10 * i, 10 * i + 10, 0, i < 2 ? 1'000U : 0U});
    view.objects.put(core::ObjectId{i + 1}, {});
  }
  view.streams.put(kId, row);
  const std::vector<StoredRange> expected{{kId, row.extents[0], 5, 10},
                                          {kId, row.extents[1], 10, 13}};
  EXPECT_EQ(plan_read(view, kId, 5, 30, 750).ranges, expected);
  EXPECT_EQ(plan_read(view, kId, 5, 13, 9'000).ranges, expected);
  EXPECT_EQ(plan_read(view, kId, 5, 30, 9'000).ranges.back().until, 20U);
  EXPECT_TRUE(plan_read(view, kId, 5, 30, 0).ranges.empty());
}

TEST(ReadAheadTest, OnlyAReaderThatAdvancesGetsAWindowAndItIsRefilledInSteps) {
  ReadAhead ahead(1'000, 10'000);
  const auto read = [&ahead](core::Offset from) {
    return ahead.note({kId, from, from + 1, 100, true}, {});
  };
  EXPECT_EQ(read(0), 0U);
  EXPECT_EQ(read(0), 0U);
  EXPECT_EQ(read(500), 0U) << "another reader";
  EXPECT_EQ(read(1), 800U);
  EXPECT_EQ(read(2), 1'000U);
  EXPECT_EQ(read(3) + read(4), 0U);
  EXPECT_EQ(read(5), 1'000U);
}

TEST(ReadAheadTest, ReadersShareTheBudgetUntilTheyAreForgotten) {
  ReadAhead ahead(1'000, 1'000);
  for (std::uint64_t id = 1; id <= 10; ++id)
    (void)ahead.note({core::StreamId{id}, 0, 1, 500, true}, {});
  EXPECT_EQ(ahead.note({kId, 1, 2, 500, true}, core::Time(2)), 100U);
  ahead.forget_before(core::Time(1));
  EXPECT_EQ(ahead.note({kId, 2, 3, 500, true}, core::Time(3)), 1'000U);
}

}  // namespace read_plan_test
}  // namespace
}  // namespace stream
