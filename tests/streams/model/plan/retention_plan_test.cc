#include "streams/model/plan/retention_plan.h"

#include <gtest/gtest.h>

#include "streams/model/state/ownership.h"

namespace stream {
namespace {
namespace retention_plan_test {

using core::Epoch;
using core::Life;
using core::NodeId;
using core::ObjectId;
using core::StreamId;

constexpr Life kMine{.node = NodeId{1}, .epoch = Epoch{4}};
constexpr Life kOther{.node = NodeId{2}, .epoch = Epoch{1}};
constexpr core::WallMs kHour = 3'600'000;
constexpr core::WallMs kNow = 1'000 * kHour;

/// Three extents of 100 bytes: [0, 10), [10, 20), [20, 30).
StreamRow partition(std::vector<StreamAge> ages = {}) {
  StreamRow row{.name = "t/0", .owner = kMine, .end = 30};
  for (std::uint64_t i = 0; i < 3; ++i) {
    row.extents.push_back(
        {.object = ObjectId{i + 1}, .base = i * 10, .end = i * 10 + 10, .bytes = 100});
  }
  if (!ages.empty()) row.ages = std::move(ages);
  return row;
}

/// Objects 1, 2 and 3 of the partition, with the times at which they were reserved.
View objects(core::WallMs first, core::WallMs second, core::WallMs third) {
  View view;
  std::uint64_t id = 0;
  for (const core::WallMs at_ms : {first, second, third}) {
    view.objects.put(ObjectId{++id}, ObjectRow{.life = kMine, .reserved_ms = at_ms});
  }
  return view;
}

core::Offset kept(const View& view, const StreamRow& row, const TopicRules& rules) {
  return kept_from(view, row, rules, core::PlausibleTime::exact(kNow));
}

RetentionPlan plan_afresh(const View& view, core::Life owner, RetentionPlace from, std::size_t most,
                          core::WallMs now) {
  RetentionMemory memory;
  return plan_retention(view, owner, from, most, core::PlausibleTime::exact(now), memory);
}

TEST(RetentionPlanTest, WithoutRulesEverythingIsKept) {
  EXPECT_EQ(kept(objects(0, 0, 0), partition({{0, 30}}), {}), 0u);
}

TEST(RetentionPlanTest, WhatIsKnownToBeTooOldGoesRecordByRecord) {
  const View view = objects(kNow, kNow, kNow);
  const StreamRow row = partition({{kNow - 3 * kHour, 4}, {kNow - 2 * kHour, 17}, {kNow, 30}});
  EXPECT_EQ(kept(view, row, {.keep_ms = 4 * kHour}), 0u);
  EXPECT_EQ(kept(view, row, {.keep_ms = 3 * kHour}), 4u);
  EXPECT_EQ(kept(view, row, {.keep_ms = 2 * kHour}), 17u);
  EXPECT_EQ(kept(view, row, {.keep_ms = kHour}), 17u);
  EXPECT_EQ(kept(view, row, {.keep_ms = 0}), 30u);
}

TEST(RetentionPlanTest, WhatCameBeforeAnybodyNotedAgesIsAsOldAsItsObject) {
  EXPECT_EQ(
      kept(objects(kNow - 5 * kHour, kNow - 3 * kHour, kNow), partition(), {.keep_ms = 2 * kHour}),
      20u);
  // The first two were merged a moment ago; what comes after them is old, so they are older.
  EXPECT_EQ(kept(objects(kNow, kNow, kNow - 3 * kHour), partition(), {.keep_ms = 2 * kHour}), 30u);
  // Some of its records may have come after it was reserved.
  EXPECT_EQ(kept(objects(kNow - 2 * kHour, kNow, kNow), partition(), {.keep_ms = 2 * kHour}), 0u);
}

TEST(RetentionPlanTest, NoMoreGoesThanLeavesTheBytesThatAreToBeKept) {
  const View view = objects(kNow, kNow, kNow);
  EXPECT_EQ(kept(view, partition(), {.keep_bytes = 300}), 0u);
  EXPECT_EQ(kept(view, partition(), {.keep_bytes = 201}), 0u);
  EXPECT_EQ(kept(view, partition(), {.keep_bytes = 200}), 10u);
  EXPECT_EQ(kept(view, partition(), {.keep_bytes = 1}), 20u);
  EXPECT_EQ(kept(view, partition(), {.keep_bytes = 0}), 30u);
}

TEST(RetentionPlanTest, NothingThatWasTrimmedComesBack) {
  StreamRow row = partition();
  row.start = 15;
  EXPECT_EQ(kept(objects(kNow, kNow, kNow), row, {.keep_ms = kHour, .keep_bytes = 200}), 15u);
}

TEST(RetentionPlanTest, AgesAreNotedSixteenTimesInTheTimeThatRecordsAreKept) {
  const TopicRules rules{.keep_ms = 16 * kHour};
  EXPECT_TRUE(wants_age(partition(), rules, core::PlausibleTime::exact(kNow)));
  EXPECT_FALSE(wants_age(partition(), {.keep_bytes = 5}, core::PlausibleTime::exact(kNow)));
  EXPECT_FALSE(
      wants_age(partition({{kNow - kHour + 1, 5}}), rules, core::PlausibleTime::exact(kNow)));
  EXPECT_TRUE(wants_age(partition({{kNow - kHour, 5}}), rules, core::PlausibleTime::exact(kNow)));
  EXPECT_FALSE(wants_age(partition({{kNow - kHour, 30}}), rules, core::PlausibleTime::exact(kNow)))
      << "nothing is new";
  EXPECT_FALSE(
      wants_age(partition({{kNow - 999, 5}}), {.keep_ms = 1}, core::PlausibleTime::exact(kNow)));
  EXPECT_FALSE(wants_age(StreamRow{.name = "empty", .owner = kMine}, rules,
                         core::PlausibleTime::exact(kNow)));
}

/// Two topics with settings: `a` of three partitions, the second of which is another node's, and
/// `b` of one.
View two_topics() {
  View view = objects(kNow, kNow, kNow);
  const auto add = [&view](std::uint64_t id, const char* name, Life owner, TopicSettings settings) {
    StreamRow row = partition();
    row.name = name;
    row.owner = owner;
    if (!settings.empty()) row.topic = std::move(settings);
    count_owned(view, StreamId{id}, row);
    view.names.put(name, StreamId{id});
    view.streams.put(StreamId{id}, std::move(row));
  };
  const TopicSettings settings{{"retention.bytes", "200"}, {"retention.ms", "3600000"}};
  add(1, "a/2", kMine, {});
  add(2, "a/1", kOther, {});
  add(3, "a/0", kMine, settings);
  add(4, "b/0", kMine, settings);
  return view;
}

TEST(RetentionPlanTest, AnOwnerSeesToItsOwnPartitions) {
  const RetentionPlan expected{.trims = {{StreamId{3}, 10}, {StreamId{1}, 10}, {StreamId{4}, 10}},
                               .undated = {StreamId{3}, StreamId{1}, StreamId{4}},
                               .next = {}};
  EXPECT_EQ(plan_afresh(two_topics(), kMine, {}, 100, kNow), expected);
}

TEST(RetentionPlanTest, ARoundGoesOnWhereTheLastOneEnded) {
  const View view = two_topics();
  const RetentionPlan first = plan_afresh(view, kMine, {}, 2, kNow);
  EXPECT_EQ(first.undated, (std::vector<StreamId>{StreamId{3}}));
  EXPECT_EQ(first.next, (RetentionPlace{StreamId{3}, 2}));
  const RetentionPlan second = plan_afresh(view, kMine, first.next, 3, kNow);
  EXPECT_EQ(second.undated, (std::vector<StreamId>{StreamId{1}, StreamId{4}}));
  EXPECT_EQ(second.next, (RetentionPlace{StreamId{4}, 1}));
  EXPECT_EQ(plan_afresh(view, kMine, second.next, 3, kNow), RetentionPlan{});
}

}  // namespace retention_plan_test
}  // namespace
}  // namespace stream
