#include "tests/streams/sim/kafka/kafka_world.h"

namespace sim {
namespace {

using kafka::ErrorCode;

/// P25
TEST_F(KafkaTest, AGroupOutlivesItsCoordinatorWithItsMembersAndPositions) {
  find();
  EXPECT_EQ(commit("", -1, 1), ErrorCode::unknown_topic_or_partition);
  ASSERT_EQ(create("t"), ErrorCode::none);
  const auto joined = join("");
  ASSERT_EQ(joined.error, ErrorCode::none);
  EXPECT_EQ(joined.leader, joined.member);
  ASSERT_EQ(sync(joined.member, joined.generation).assignment, "all of it");
  ASSERT_EQ(commit(joined.member, joined.generation, 42), ErrorCode::none);
  restart();
  EXPECT_EQ(beat(joined.member, joined.generation), ErrorCode::none);
  EXPECT_EQ(committed(), 42);
  EXPECT_EQ(sync(joined.member, joined.generation).assignment, "all of it");
  EXPECT_EQ(commit(joined.member, joined.generation, 43), ErrorCode::none);
  EXPECT_EQ(committed(), 43);
  EXPECT_EQ(commit("stranger", joined.generation, 1), ErrorCode::unknown_member_id);
}

TEST_F(KafkaTest, ACommitThatWasGivenUpAndStoredLateCountsBeforeARestartAsAfterIt) {
  find();
  ASSERT_EQ(create("t"), ErrorCode::none);
  ASSERT_EQ(commit("", -1, 1), ErrorCode::none);
  wals.faults().least_latency = wals.faults().most_latency = seconds(60);
  ASSERT_NE(commit("", -1, 2), ErrorCode::none);
  wals.faults() = {};
  world.run_for(seconds(60));
  EXPECT_EQ(committed(), 2);
  restart();
  EXPECT_EQ(committed(), 2);
}

// Between the answer to its join and the leader's assignment.
TEST_F(KafkaTest, WhoWaitsForItsShareHearsThatSomebodyElseJoins) {
  find();
  const auto first = join("");
  ASSERT_EQ(sync(first.member, first.generation).error, ErrorCode::none);
  std::optional<kafka::JoinGroupAnswer> second;
  begin(groups->classic.join(to_join(""), 3, {"client"}), second);
  world.run_for(seconds(1));
  const auto again = join(first.member);
  ASSERT_TRUE(world.run_until([&] { return second.has_value(); }));
  ASSERT_EQ(second->generation, again.generation);

  std::optional<kafka::SyncGroupAnswer> share;
  kafka::SyncGroupRequest request;
  request.group = "g";
  request.generation = again.generation;
  request.member = second->member;
  begin(groups->classic.sync(std::move(request)), share);
  world.run_for(seconds(1));
  ASSERT_FALSE(share);
  std::optional<kafka::JoinGroupAnswer> third;
  begin(groups->classic.join(to_join(""), 3, {"client"}), third);
  ASSERT_TRUE(world.run_until([&] { return share.has_value(); }, seconds(1)));
  EXPECT_EQ(share->error, ErrorCode::rebalance_in_progress);
  groups->janitor.end();
  EXPECT_TRUE(world.run_until([&] { return third.has_value(); }));
}

// Else two processes of one static member would take its place from each other for ever.
TEST_F(KafkaTest, AStaticMembersOldProcessIsToldToStopWhateverItWaitsFor) {
  find();
  const auto join_as = [this](const std::string& member) {
    kafka::JoinGroupRequest request = to_join(member);
    request.instance = "one";
    return groups->classic.join(std::move(request), 9, {"client"});
  };
  const auto first = world.run(kNode, join_as(""));
  ASSERT_EQ(first.error, ErrorCode::none);
  ASSERT_EQ(sync(first.member, first.generation).assignment, "all of it");
  const auto second = world.run(kNode, join_as(""));
  EXPECT_EQ(second.generation, first.generation) << "nobody else has to hear of it";
  EXPECT_TRUE(second.skips_assignment);

  restart();  // Whoever coordinates next knows as much.
  EXPECT_EQ(
      world.run(kNode, groups->classic.heartbeat({"g", first.generation, first.member, "one"})),
      ErrorCode::fenced_instance_id);
  EXPECT_EQ(
      world.run(kNode, groups->classic.heartbeat({"g", first.generation, second.member, "one"})),
      ErrorCode::none);
  EXPECT_EQ(world.run(kNode, join_as(first.member)).error, ErrorCode::fenced_instance_id);

  std::optional<kafka::JoinGroupAnswer> other;
  begin(groups->classic.join(to_join(""), 3, {"client"}), other);
  world.run_for(seconds(1));
  const auto both = world.run(kNode, join_as(second.member));
  ASSERT_TRUE(world.run_until([&] { return other.has_value(); }));
  ASSERT_EQ(both.leader, second.member);
  ASSERT_EQ(sync(second.member, both.generation).error, ErrorCode::none);
  std::optional<kafka::JoinGroupAnswer> old;  // It waits for the other one to come again...
  begin(join_as(second.member), old);
  world.run_for(seconds(1));
  ASSERT_FALSE(old);
  std::optional<kafka::JoinGroupAnswer> next;  // ...and its successor is there first.
  begin(join_as(""), next);
  ASSERT_TRUE(world.run_until([&] { return old.has_value(); }, seconds(1)));
  EXPECT_EQ(old->error, ErrorCode::fenced_instance_id);
  groups->janitor.end();
  EXPECT_TRUE(world.run_until([&] { return next.has_value(); }));
}

TEST_F(KafkaTest, ATopicThatIsMadeAgainIsReadFromItsBeginning) {
  find();
  for (int i = 0; i < 2; ++i) {
    ASSERT_EQ(create("t"), ErrorCode::none);
    EXPECT_EQ(committed(), -1);
    ASSERT_EQ(commit("", -1, 5), ErrorCode::none);
    EXPECT_EQ(committed(), 5);
    if (i == 1) restart();
    EXPECT_EQ(committed(), 5);
    remove("t");
    EXPECT_EQ(committed(), -1);
  }
}

TEST_F(KafkaTest, OperatorsSeeWhereAGroupIsAndWhereItsPartitionsEnd) {
  find();
  ASSERT_EQ(create("t"), ErrorCode::none);
  ASSERT_EQ(produce("t", batch(5)).error, ErrorCode::none);
  ASSERT_EQ(commit("", -1, 2), ErrorCode::none);
  restart();
  auto standings = world.run(kNode, groups->admin.standings(10));
  ASSERT_TRUE(standings) << standings.error().context;
  ASSERT_EQ(standings->size(), 1u);
  const admin::ConsumerGroup& group = standings->front();
  EXPECT_EQ(group.name + " " + group.state, "g Empty");
  ASSERT_EQ(group.positions.size(), 1u);
  EXPECT_EQ(group.positions.front().committed, 2u);
  EXPECT_EQ(group.positions.front().end, 5u);
  EXPECT_EQ(group.positions.front().lag, 3u);

  EXPECT_TRUE(world.run(kNode, groups->admin.standings(0))->front().positions.empty());
  remove("t");
  EXPECT_TRUE(world.run(kNode, groups->admin.standings(10))->front().positions.empty());
}

TEST_F(KafkaTest, APositionIsForgottenOnceNoMemberNeedsIt) {
  find();
  EXPECT_EQ(forget("t").error, ErrorCode::group_id_not_found);
  ASSERT_EQ(create("t"), ErrorCode::none);
  const auto joined = consume("a", 0);
  ASSERT_EQ(commit("a", joined.epoch, 42), ErrorCode::none);
  EXPECT_EQ(forget("t").topics.at(0).partitions.at(0).second, ErrorCode::group_subscribed_to_topic);
  EXPECT_EQ(committed(), 42);
  EXPECT_EQ(consume("a", -1).error, ErrorCode::none);
  EXPECT_EQ(forget("t").topics.at(0).partitions.at(0).second, ErrorCode::none);
  EXPECT_EQ(committed(), -1);
  restart();
  EXPECT_EQ(committed(), -1);
}

TEST_F(KafkaTest, AJumpOfTheClockDeletesNoCommittedOffsets) {
  find();
  ASSERT_EQ(create("t"), ErrorCode::none);
  ASSERT_EQ(commit("a", consume("a", 0).epoch, 42), ErrorCode::none);
  ASSERT_EQ(consume("a", -1).error, ErrorCode::none);
  world.run_for(std::chrono::seconds(20));
  timers.set_wall(timers.wall_now() + core::WallMs{90} * 86'400'000);
  world.run_for(std::chrono::seconds(20));
  EXPECT_EQ(committed(), 42);
}

/// P25, for groups whose partitions the server shares out.
TEST_F(KafkaTest, ConsumersKeepTheirSharesWhoeverCoordinates) {
  find();
  ASSERT_EQ(create("t"), ErrorCode::none);
  const auto joined = consume("a", 0);
  ASSERT_EQ(joined.error, ErrorCode::none) << joined.message;
  ASSERT_TRUE(joined.assigned);
  ASSERT_EQ(joined.assigned->size(), 1U);
  ASSERT_EQ(commit("a", joined.epoch, 42), ErrorCode::none);
  restart();
  EXPECT_EQ(commit("a", joined.epoch, 43), ErrorCode::none);
  const auto told = consume("a", joined.epoch);
  EXPECT_EQ(told.error, ErrorCode::none);
  EXPECT_EQ(told.epoch, joined.epoch) << "nothing has happened for it";
  EXPECT_FALSE(told.assigned);
  EXPECT_EQ(commit("a", joined.epoch - 1, 1), ErrorCode::stale_member_epoch);
  EXPECT_EQ(committed(), 43);
}

TEST_F(KafkaTest, AGroupIsOfTheKindOfItsMembers) {
  find();
  ASSERT_EQ(create("t"), ErrorCode::none);
  const auto joined = consume("a", 0);
  EXPECT_EQ(join("").error, ErrorCode::inconsistent_group_protocol);
  EXPECT_EQ(consume("a", -1).epoch, -1);
  const auto classic = join("");
  ASSERT_EQ(classic.error, ErrorCode::none);
  ASSERT_EQ(sync(classic.member, classic.generation).assignment, "all of it");
  EXPECT_EQ(consume("a", 0).error, ErrorCode::group_id_not_found);
  EXPECT_EQ(consume("a", joined.epoch).error, ErrorCode::unknown_member_id);
  restart();
  EXPECT_EQ(beat(classic.member, classic.generation), ErrorCode::none);
}

TEST_F(KafkaTest, WhatGroupsStoreIsWrittenAnewAndWhatCameBeforeIsDropped) {
  find();
  ASSERT_EQ(create("t"), ErrorCode::none);
  groups.reset();
  drivers::GroupOptions how;
  how.snapshot_records = 20;
  groups = std::make_unique<drivers::GroupCoordinator>(*node.engine(), how, core::Random(9));
  for (int i = 0; i < 40; ++i) ASSERT_EQ(commit("", -1, i), ErrorCode::none);
  world.spawn(kNode, groups->janitor.run());
  const auto has_trimmed = [this] {
    for (const auto& [id, row] : view().streams) {
      if (row.name.starts_with("__groups/") && row.start > 0) return true;
    }
    return false;
  };
  ASSERT_TRUE(world.run_until(has_trimmed, seconds(30)));
  groups->janitor.end();
  world.run_for(seconds(1));
  restart();
  EXPECT_EQ(committed(), 39);
}

}  // namespace
}  // namespace sim
