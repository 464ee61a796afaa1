#include "streams/model/groups/consumer_group.h"

#include <gtest/gtest.h>

namespace stream {
namespace {
namespace consumer_group_test {

using std::chrono::seconds;

const TopicId kJobs{7, 1};

GroupParts parts(std::vector<std::int32_t> indexes) {
  GroupParts all;
  for (const std::int32_t index : indexes) all.insert({kJobs, index});
  return all;
}

class ConsumerGroupTest : public testing::Test {
 protected:
  static ConsumerBeat joining(const std::string& member) {
    return {.member = member,
            .client_id = "c",
            .rebalance_timeout = seconds(60),
            .topics = std::vector<std::string>{"jobs"},
            .owned = GroupParts()};
  }
  ConsumerVerdict say(const ConsumerBeat& beat) { return group.beat(beat, find, now); }
  ConsumerVerdict join(const std::string& member) { return say(joining(member)); }
  /// With what it has, if that changed.
  ConsumerVerdict beat(const std::string& member, std::int32_t epoch,
                       std::optional<GroupParts> owned = {}) {
    return say({.member = member, .epoch = epoch, .client_id = "c", .owned = std::move(owned)});
  }
  /// `a` and `b` with two partitions each, at epoch 2.
  void settle_two() {
    ASSERT_EQ(join("a").assigned, parts({0, 1, 2, 3}));
    (void)join("b");
    (void)beat("a", 1);
    (void)beat("a", 1, parts({0, 1}));
    ASSERT_EQ(beat("b", 2).assigned, parts({2, 3}));
  }
  static GroupError error_of(const ConsumerVerdict& verdict) { return verdict.error; }

  core::Time now = seconds(100);
  std::int32_t partitions = 4;
  ConsumerGroup::FindTopics find = [this](const TopicWishes& wishes) {
    FoundTopics found;
    if (wishes.names.contains("jobs")) found.shapes["jobs"] = {kJobs, partitions};
    for (const TopicPattern& pattern : wishes.patterns) {
      found.matches[pattern] = {"jobs"};
      found.shapes["jobs"] = {kJobs, partitions};
    }
    return found;
  };
  ConsumerGroup group{"g"};
};

TEST_F(ConsumerGroupTest, TheFirstMemberHasEverythingAtOnce) {
  const ConsumerVerdict verdict = join("a");
  EXPECT_EQ(verdict.epoch, 1);
  EXPECT_EQ(verdict.assigned, parts({0, 1, 2, 3}));
  EXPECT_EQ(beat("a", 1).assigned, std::nullopt) << "it knows";
}

TEST_F(ConsumerGroupTest, NobodyGetsAPartitionBeforeItWasGivenUp) {
  (void)join("a");
  const ConsumerVerdict second = join("b");
  EXPECT_EQ(second.epoch, 2);
  EXPECT_EQ(second.assigned, GroupParts());
  EXPECT_FALSE(second.is_settled);
  const ConsumerVerdict told = beat("a", 1);
  EXPECT_EQ(told.epoch, 1) << "until it has done what it was told";
  EXPECT_EQ(told.assigned, parts({0, 1}));
  EXPECT_EQ(beat("b", 2).assigned, std::nullopt);
  EXPECT_EQ(beat("a", 1).epoch, 1) << "it says nothing of what it has";
  EXPECT_EQ(beat("a", 1, parts({0, 1})).epoch, 2);
  EXPECT_EQ(beat("b", 2).assigned, parts({2, 3}));
  EXPECT_TRUE(beat("b", 2).is_settled);
}

TEST_F(ConsumerGroupTest, WhatALeavingMemberHadGoesToTheOthers) {
  settle_two();
  EXPECT_EQ(beat("a", ConsumerBeat::kLeaves).epoch, -1);
  const ConsumerVerdict told = beat("b", 2);
  EXPECT_EQ(told.epoch, 3);
  EXPECT_EQ(told.assigned, parts({0, 1, 2, 3}));
}

TEST_F(ConsumerGroupTest, ASilentMemberIsLetGo) {
  settle_two();
  now += seconds(44);
  (void)beat("b", 2);
  now += seconds(2);
  group.tick(now);
  EXPECT_EQ(error_of(beat("a", 2)), GroupError::unknown_member);
  EXPECT_EQ(beat("b", 2).assigned, parts({0, 1, 2, 3}));
}

TEST_F(ConsumerGroupTest, SoIsOneThatDoesNotGiveUpWhatItWasToldTo) {
  (void)join("a");
  (void)join("b");
  (void)beat("a", 1);
  for (int i = 0; i < 3; ++i) {
    now += seconds(20);
    for (const auto& [member, epoch] : {std::pair("a", 1), std::pair("b", 2)})
      (void)beat(member, epoch);
    group.tick(now);
  }
  EXPECT_EQ(error_of(beat("a", 1)), GroupError::unknown_member);
  EXPECT_EQ(beat("b", 2).assigned, parts({0, 1, 2, 3}));
}

TEST_F(ConsumerGroupTest, AMemberOfAnotherEpochIsFencedUnlessItOnlyMissedAnAnswer) {
  settle_two();
  EXPECT_EQ(error_of(beat("a", 7)), GroupError::fenced_epoch);
  EXPECT_EQ(error_of(beat("a", 1)), GroupError::fenced_epoch);
  EXPECT_EQ(error_of(beat("a", 1, parts({0, 1, 2}))), GroupError::fenced_epoch);
  ConsumerBeat again = joining("a");
  again.epoch = 1;
  again.owned = parts({0, 1});
  const ConsumerVerdict told = say(again);
  EXPECT_EQ(told.epoch, 2);
  EXPECT_EQ(told.assigned, parts({0, 1})) << "it asks for all, since it may know nothing";
  EXPECT_EQ(join("a").assigned, parts({0, 1})) << "whoever is fenced begins anew";
}

TEST_F(ConsumerGroupTest, PositionsAreThoseOfTheMembersEpoch) {
  EXPECT_EQ(group.check("", -1), GroupError::none);
  settle_two();
  EXPECT_EQ(group.check("", -1), GroupError::unknown_member);
  EXPECT_EQ(group.check("a", 2), GroupError::none);
  EXPECT_EQ(group.check("a", 1), GroupError::stale_epoch);
  EXPECT_EQ(group.check("c", 2), GroupError::unknown_member);
}

TEST_F(ConsumerGroupTest, TheNextProcessOfAStaticMemberHasItsShareAndNobodyNotices) {
  ConsumerBeat first = joining("a");
  first.instance = "one";
  (void)say(first);
  ConsumerBeat second = joining("b");
  second.instance = "one";
  EXPECT_EQ(error_of(say(second)), GroupError::unreleased_instance);
  EXPECT_EQ(beat("a", ConsumerBeat::kPauses).epoch, -2);
  const ConsumerVerdict told = say(second);
  EXPECT_EQ(told.epoch, 1);
  EXPECT_EQ(told.assigned, parts({0, 1, 2, 3}));
  EXPECT_EQ(error_of(beat("a", 1)), GroupError::unknown_member);
  first.epoch = 1;
  EXPECT_EQ(error_of(say(first)), GroupError::fenced_instance);
}

TEST_F(ConsumerGroupTest, NewPartitionsAreSharedOut) {
  settle_two();
  group.look_at_topics(find);
  EXPECT_EQ(group.epoch(), 2);
  partitions = 6;
  group.look_at_topics(find);
  EXPECT_EQ(beat("a", 2).assigned, parts({0, 1, 4}));
  EXPECT_EQ(beat("b", 2).assigned, parts({2, 3, 5}));
}

TEST_F(ConsumerGroupTest, TopicsAreFoundByAPattern) {
  ConsumerBeat beat = joining("a");
  beat.topics.reset();
  beat.pattern = TopicPattern{"jo.*", {""}};
  EXPECT_EQ(say(beat).assigned, parts({0, 1, 2, 3}));
  beat.pattern = TopicPattern{"jo(", {""}};
  EXPECT_EQ(error_of(say(beat)), GroupError::invalid_pattern);
}

TEST_F(ConsumerGroupTest, WhenManyComeAtOnceSharesAreFoundForAllOfThemTogether) {
  partitions = 400;
  int looks = 0;
  const auto counted = [&](const TopicWishes& wishes) {
    looks += 1;
    return find(wishes);
  };
  for (int i = 0; i < 200; ++i) (void)group.beat(joining(std::to_string(i)), counted, now);
  EXPECT_LE(looks, 101);
  EXPECT_FALSE(join("last").is_settled);
  now += seconds(1);
  EXPECT_EQ(beat("last", group.epoch()).is_settled, false) << "the others have everything still";
  for (int round = 0; round < 2; ++round) {
    for (const auto& [id, member] : std::map(group.members())) {
      (void)beat(id, member.epoch, member.assigned);
    }
  }
  for (const auto& [id, member] : group.members()) EXPECT_LE(member.assigned.size(), 2U) << id;
  EXPECT_TRUE(beat("last", group.epoch()).is_settled);
}

TEST_F(ConsumerGroupTest, WhatMakesNoSenseIsRefused) {
  ConsumerBeat beat = joining("a");
  beat.assignor = "sticky";
  EXPECT_EQ(error_of(say(beat)), GroupError::unknown_assignor);
  beat = joining("a");
  beat.owned = parts({1});
  EXPECT_EQ(error_of(say(beat)), GroupError::invalid_request);
  beat = joining("a");
  beat.rebalance_timeout.reset();
  EXPECT_EQ(error_of(say(beat)), GroupError::invalid_request);
  EXPECT_TRUE(group.members().empty());
}

/// P25: in the middle of handing partitions over, too.
TEST_F(ConsumerGroupTest, WhoeverReadsWhatIsStoredGoesOnWithTheSameMembers) {
  std::vector<StoredConsumers> log;
  const auto store = [&] {
    log.push_back(group.changes(5));
    group.note_stored(group.version());
  };
  (void)join("a");
  store();
  (void)join("b");
  (void)join("c");
  (void)beat("c", ConsumerBeat::kLeaves);
  (void)beat("a", 1);
  store();
  EXPECT_EQ(log.back().gone, std::vector<std::string>{"c"});
  EXPECT_TRUE(group.changes(5).members.empty());

  ConsumerGroup next("g");
  for (const StoredConsumers& one : log) next.restore(one, now);
  EXPECT_EQ(next.whole(5), group.whole(5));
  const ConsumerBeat has_two{.member = "a", .epoch = 1, .client_id = "c", .owned = parts({0, 1})};
  const ConsumerVerdict told = next.beat(has_two, find, now);
  EXPECT_EQ(told.error, GroupError::none);
  EXPECT_EQ(told.assigned, std::nullopt);
  const ConsumerBeat waits{.member = "b", .epoch = 2, .client_id = "c"};
  EXPECT_EQ(next.beat(waits, find, now).assigned, parts({2, 3}));
}

}  // namespace consumer_group_test
}  // namespace
}  // namespace stream
