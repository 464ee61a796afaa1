#include "streams/model/plan/compaction_plan.h"

#include <gtest/gtest.h>

namespace stream {
namespace {

using core::ObjectId;
using core::StreamId;

constexpr CompactionLimits kMergeLimits{.small_bytes = 100, .count = 3, .output_bytes = 250};

void add_object(View& view, std::uint64_t id, std::uint64_t bytes, std::uint32_t extents = 1,
                ObjectState state = ObjectState::committed) {
  ObjectRow row;
  row.state = state;
  row.bytes = bytes;
  row.extents = extents;
  row.live = extents > 0 ? 10 : 0;
  view.objects.put(ObjectId{id}, row);
}

Extent extent(std::uint64_t object, core::Offset base, core::Offset end) {
  return Extent{ObjectId{object}, base, end, 0, 10};
}

std::vector<ObjectId> ids(std::vector<std::uint64_t> numbers) {
  std::vector<ObjectId> found;
  for (const std::uint64_t number : numbers) found.push_back(ObjectId{number});
  return found;
}

CompactionSearch search(const View& view, const CompactionLimits& limits,
                        const std::set<ObjectId>& stuck) {
  CompactionSearch search(limits, stuck);
  for (const auto& [id, row] : view.objects) search.look(id, row);
  return search;
}

std::vector<ObjectId> small_ones(const View& view, const CompactionLimits& limits,
                                 const std::set<ObjectId>& stuck = {}) {
  return search(view, limits, stuck).small_ones();
}

TEST(CompactionPlanTest, FewSmallObjectsAreLeftAlone) {
  View view;
  add_object(view, 1, 10);
  add_object(view, 2, 10);
  EXPECT_EQ(small_ones(view, kMergeLimits), ids({}));
}

TEST(CompactionPlanTest, TheOldestSmallCommittedObjectsAreChosen) {
  View view;
  add_object(view, 1, 10);
  add_object(view, 2, 100);  // Not small.
  add_object(view, 3, 10, 0, ObjectState::reserved);
  add_object(view, 4, 10, 0, ObjectState::doomed);
  add_object(view, 5, 12);
  add_object(view, 6, 10);
  EXPECT_EQ(small_ones(view, kMergeLimits), ids({1, 5, 6}));
}

TEST(CompactionPlanTest, TheResultIsNotTooLarge) {
  View view;
  for (std::uint64_t id = 1; id <= 5; ++id) add_object(view, id, 80);
  EXPECT_EQ(small_ones(view, kMergeLimits), ids({1, 2, 3}));
}

TEST(CompactionPlanTest, LargeOnesInFrontDoNotHoldUpThoseBehindThem) {
  View view;
  std::uint64_t id = 0;
  for (const std::uint64_t bytes : {99U, 99U, 99U, 10U, 10U}) add_object(view, ++id, bytes);
  EXPECT_EQ(small_ones(view, kMergeLimits), ids({}));
  add_object(view, ++id, 10);
  EXPECT_EQ(small_ones(view, kMergeLimits), ids({4, 5, 6}));
  View alternating;
  id = 0;
  const CompactionLimits narrow{.small_bytes = 100, .count = 3, .output_bytes = 120};
  for (const std::uint64_t bytes : {99U, 20U, 99U, 20U, 20U, 20U})
    add_object(alternating, ++id, bytes);
  EXPECT_EQ(small_ones(alternating, narrow), ids({4, 5, 6}));
}

TEST(CompactionPlanTest, AMergedObjectWaitsForOthersOfItsSize) {
  View view;
  std::uint64_t id = 0;
  for (const std::uint64_t bytes : {30U, 10U, 10U, 10U}) add_object(view, ++id, bytes);
  EXPECT_EQ(small_ones(view, kMergeLimits), ids({2, 3, 4}));
  add_object(view, 5, 30);
  EXPECT_EQ(small_ones(view, kMergeLimits), ids({1, 2, 3, 4, 5}));
}

TEST(CompactionPlanTest, SmallObjectsBeforeAMuchLargerOneAreMerged) {
  View view;
  std::uint64_t id = 0;
  for (const std::uint64_t bytes : {5U, 5U, 5U, 90U}) add_object(view, ++id, bytes);
  EXPECT_EQ(small_ones(view, kMergeLimits), ids({1, 2, 3}));
}

// One command replaces them all, and each node applies it in one go.
TEST(CompactionPlanTest, NoMoreExtentsAreMovedAtOnceThanOneCommandMayHave) {
  CompactionLimits limits = kMergeLimits;
  limits.extents = 10;
  View view;
  std::uint64_t id = 0;
  for (const std::uint32_t extents : {5U, 11U, 5U, 2U, 3U, 5U, 1U}) {
    add_object(view, ++id, 80, extents);
  }
  EXPECT_EQ(small_ones(view, limits), ids({3, 4, 5}));
  EXPECT_EQ(search(view, limits, {}).hollow_ones(), ids({1}));
  EXPECT_EQ(search(view, limits, {ObjectId{1}, ObjectId{2}}).hollow_ones(), ids({3, 4, 5}));
}

TEST(CompactionPlanTest, WhatLedNowhereIsPassedOver) {
  View view;
  for (std::uint64_t id = 1; id <= 4; ++id) add_object(view, id, 10);
  EXPECT_EQ(small_ones(view, kMergeLimits, {ObjectId{1}}), ids({2, 3, 4}));
}

TEST(CompactionPlanTest, TheLongestRunOfAStreamMoves) {
  StreamRow row;
  row.extents = {extent(1, 0, 5), extent(9, 5, 6), extent(2, 6, 8), extent(3, 8, 9)};
  const StreamRewrite rewrite = plan_rewrite(StreamId{7}, row, ids({1, 2, 3}));
  EXPECT_EQ(rewrite.stream, StreamId{7});
  EXPECT_EQ(rewrite.from, (std::vector<Extent>{extent(2, 6, 8), extent(3, 8, 9)}));
}

TEST(CompactionPlanTest, AStreamWithNothingThereHasNothingToMove) {
  StreamRow row;
  row.extents = {extent(9, 0, 5)};
  EXPECT_TRUE(plan_rewrite(StreamId{7}, row, ids({1, 2})).from.empty());
}

TEST(CompactionPlanTest, ObjectsThatKeepAnExtentAreNotEmptied) {
  View view;
  add_object(view, 1, 10, 2);  // One of its two extents moves.
  view.objects.mutate(ObjectId{1}).live = 20;
  add_object(view, 2, 10);
  add_object(view, 3, 10);
  StreamRewrite rewrite;
  rewrite.stream = StreamId{7};
  rewrite.from = {extent(1, 0, 5), extent(2, 5, 6), extent(3, 6, 7)};
  EXPECT_EQ(count_emptied(view, {rewrite}), 2u);
  EXPECT_TRUE(is_worth_merging(view, {rewrite}, kMergeLimits));
  rewrite.from[0].bytes = 100;
  EXPECT_FALSE(is_worth_merging(view, {rewrite}, kMergeLimits)) << "it mostly copies one object";
}

TEST(CompactionPlanTest, ObjectsThatAreMostlyGarbageAreCollectedAsFarAsTheyFitTogether) {
  View view;
  const auto add = [&](std::uint64_t id, std::uint64_t bytes, std::uint64_t live) {
    add_object(view, id, bytes);
    view.objects.mutate(ObjectId{id}).live = live;
  };
  add(1, 1000, 250);  // A quarter lives: not yet.
  add(2, 1000, 249);
  add(3, 1000, 0);
  add(4, 1000, 1);
  add(5, 1000, 1);
  EXPECT_EQ(search(view, kMergeLimits, {ObjectId{3}}).hollow_ones(), ids({2, 4}));
}

TEST(CompactionPlanTest, AStreamOfManySmallExtentsGetsOneForThem) {
  StreamRow row;
  const auto add = [&row](std::size_t count, std::uint64_t bytes) {
    for (std::size_t i = 0; i < count; ++i) {
      const core::Offset base = row.extents.size();
      row.extents.push_back(Extent{ObjectId{base + 1}, base, base + 1, 0, bytes});
    }
  };
  constexpr std::uint64_t kOutput = 64 << 20;
  const auto planned = [&] { return plan_defragmentation(StreamId{7}, row, kOutput).from; };
  add(31, 1000);
  EXPECT_TRUE(planned().empty());
  add(1, 16 << 20);
  add(31, 1000);
  EXPECT_TRUE(planned().empty());  // Something larger lies between.
  add(1, 1000);
  ASSERT_EQ(planned().size(), 32u);
  EXPECT_EQ(planned().front().base, 32u);
  add(1, 1000);
  EXPECT_EQ(planned().size(), 33u);
}

TEST(CompactionPlanTest, ABytesMoveIsWorthLessTheLargerItsExtentIs) {
  StreamRow row;
  const std::uint64_t output = 64 << 20;
  for (std::uint64_t i = 0; i < 40; ++i) {
    row.extents.push_back(Extent{ObjectId{i + 1}, i, i + 1, 0, i < 8 ? 512U << 10 : 100});
  }
  // The small ones by themselves, though the large ones before them would fit.
  EXPECT_EQ(plan_defragmentation(StreamId{7}, row, output).from.size(), 32u);
  row.extents.clear();
  for (std::uint64_t i = 0; i < 40; ++i) {
    row.extents.push_back(Extent{ObjectId{i + 1}, i, i + 1, 0, 4U << 20});
  }
  EXPECT_TRUE(
      plan_defragmentation(StreamId{7}, row, output).from.empty());  // Only 16 fit together.
  EXPECT_EQ(plan_defragmentation(StreamId{7}, row, 4 * output).from.size(), 40u);
  row.extents.assign(100, Extent{ObjectId{1}, 0, 1, 0, 16U << 20});
  EXPECT_TRUE(plan_defragmentation(StreamId{7}, row, output).from.empty());
}

TEST(CompactionPlanTest, AnErasureSeparatesLargeStreamsFromSmallOnesIfThatSavesEnough) {
  const auto groups_of = [](std::uint64_t moved_bytes) {
    View view;
    std::vector<StreamRewrite> rewrites;
    for (std::uint64_t id = 1; id <= 3; ++id) {
      const Extent moved{ObjectId{1}, 0, 1, 0, id == 2 ? moved_bytes : 100};
      const Extent other{ObjectId{2}, 1, 2, 0, id == 2 ? std::uint64_t{1} << 30 : 100};
      view.streams.put(StreamId{id},
                       StreamRow{.name = "s", .owner = {}, .extents = {moved, other}});
      rewrites.push_back({StreamId{id}, {moved}, {}});
    }
    std::vector<std::vector<std::uint64_t>> groups;
    for (const auto& group : group_by_stream_size(view, rewrites)) {
      groups.emplace_back();
      for (const StreamRewrite& one : group) groups.back().push_back(raw(one.stream));
    }
    return groups;
  };
  EXPECT_EQ(groups_of(1 << 20), (std::vector<std::vector<std::uint64_t>>{{1, 3}, {2}}));
  EXPECT_EQ(groups_of(1'000), (std::vector<std::vector<std::uint64_t>>{{1, 2, 3}}));
}

}  // namespace
}  // namespace stream
