#include <fmt/format.h>

#include <optional>

#include "tests/streams/sim/kafka/reload_world.h"

// A group coordinator reports the same before and after it reloads its groups.

namespace sim {
namespace {

using kafka::TransactionalProducer;

kafka::OffsetCommitRequest commit_of(const std::string& group, std::int32_t partition,
                                     std::int64_t offset, const std::string& member = "",
                                     std::int32_t epoch = -1) {
  return {group, epoch, member, std::nullopt, {{"t", {{partition, offset, -1, ""}}}}};
}

kafka::JoinGroupRequest join_of(const std::string& group) {
  kafka::JoinGroupRequest request;
  request.group = group;
  request.session_ms = request.rebalance_ms = 600'000;
  request.protocol_type = "consumer";
  request.protocols = {{"range", "first"}, {"sticky", "second"}};
  return request;
}

kafka::ConsumerHeartbeatRequest heartbeat_of(const std::string& group, const std::string& member,
                                             std::int32_t epoch) {
  kafka::ConsumerHeartbeatRequest request{.group = group, .member = member, .epoch = epoch};
  request.rebalance_ms = 600'000;
  request.topics = {"t"};
  request.owned.emplace();
  return request;
}

class GroupReloadTest : public ReloadWorld {
 protected:
  ErrorCode commit(const kafka::OffsetCommitRequest& request) {
    return run(front->groups.commits.commit(request)).topics.at(0).partitions.at(0).second;
  }
  ErrorCode stage(const TransactionalProducer& who, const kafka::OffsetCommitRequest& request) {
    EXPECT_EQ(run(front->transactions.join_offsets({who, request.group})), ErrorCode::none);
    const auto answer = run(front->groups.commits.commit_in_transaction({who, request}));
    return answer.topics.at(0).partitions.at(0).second;
  }
  void commit_transaction(const TransactionalProducer& who) {
    EXPECT_EQ(run(front->transactions.end({who, true})), ErrorCode::none);
    wait_for_markers();
  }
  kafka::OffsetFetchAnswer::Partition fetch(const std::string& group, std::int32_t partition = 0,
                                            bool wants_stable = false) {
    kafka::OffsetFetchRequest request;
    request.groups.push_back({group, std::vector<kafka::TopicPartitions>{{"t", {partition}}}});
    request.wants_stable = wants_stable;
    return run(front->groups.commits.offsets(request)).groups.at(0).topics.at(0).partitions.at(0);
  }
  kafka::ConsumerHeartbeatAnswer beat(const kafka::ConsumerHeartbeatRequest& request) {
    return run(front->groups.consumers.beat(request, {"client"}));
  }
  /// Joins the classic group "g", and returns the request that completes the rebalance.
  kafka::SyncGroupRequest join_alone() {
    const auto joined = run(front->groups.classic.join(join_of("g"), 3, {"client"}));
    kafka::SyncGroupRequest sync;
    sync.group = "g";
    sync.generation = joined.generation;
    sync.member = joined.member;
    sync.assignments = {{joined.member, "all"}};
    return sync;
  }
  ErrorCode leave(const std::string& member) {
    return run(front->groups.classic.leave({"g", {{member, std::nullopt}}})).error;
  }
  std::string state_after_restart() {
    restart();
    return run(front->groups.admin.describe({{"g"}}, 5)).at(0).state;
  }
  /// The internal stream that stores the group.
  const stream::StreamRow& stream_of(const std::string& group) {
    const auto id = run(front->groups.shards.stream_of(group));
    return *view().find(id.value());
  }
  /// Another group in the internal stream of "g".
  std::string neighbour() {
    for (int i = 0;; ++i) {
      const std::string name = "n" + std::to_string(i);
      if (core::crc32c(name) % drivers::kGroupShards == core::crc32c("g") % drivers::kGroupShards) {
        return name;
      }
    }
  }
  /// Commits in that other group until the stream is rewritten.
  bool rewrite() {
    const core::Offset before = stream_of("g").start;
    for (int i = 0; i < 30; ++i) EXPECT_EQ(commit(commit_of(neighbour(), 0, i)), ErrorCode::none);
    world.run_for(seconds(2));
    return stream_of("g").start > before;
  }
};

TEST_F(GroupReloadTest, ATransactionDoesNotReplaceAnOffsetThatWasCommittedAfterItsOwn) {
  const TransactionalProducer who = begin("p");
  ASSERT_EQ(stage(who, commit_of("g", 0, 10)), ErrorCode::none);
  ASSERT_EQ(commit(commit_of("g", 0, 20)), ErrorCode::none);
  ASSERT_EQ(commit(commit_of("g", 1, 30)), ErrorCode::none);
  ASSERT_EQ(stage(who, commit_of("g", 1, 25)), ErrorCode::none);
  ASSERT_TRUE(rewrite());
  restart();
  commit_transaction(who);
  EXPECT_EQ(fetch("g", 0).offset, 20);
  EXPECT_EQ(fetch("g", 1).offset, 25) << "the order of writing decides, not the value";
}

TEST_F(GroupReloadTest, AGroupThatCommitsOnlyInTransactionsKeepsItsOffsetsAfterARestart) {
  const TransactionalProducer who = begin("p");
  ASSERT_EQ(stage(who, commit_of("g", 0, 10)), ErrorCode::none);
  commit_transaction(who);
  restart();
  EXPECT_EQ(fetch("g").offset, 10);
  world.run_for(seconds(2));  // Long enough for a retention check.
  EXPECT_EQ(fetch("g").offset, 10);
}

TEST_F(GroupReloadTest, AStreamIsRewrittenWhileOneOfItsGroupsRebalances) {
  const kafka::SyncGroupRequest sync = join_alone();
  ASSERT_EQ(run(front->groups.classic.sync(sync)).assignment, "all");
  kafka::JoinGroupRequest again = join_of("g");
  again.member = sync.member;
  // The leader starts the next generation and never completes it.
  ASSERT_GT(run(front->groups.classic.join(again, 3, {"client"})).generation, sync.generation);
  EXPECT_TRUE(rewrite());
  restart();
  EXPECT_EQ(run(front->groups.classic.sync(sync)).assignment, "all")
      << "the last complete generation";
}

TEST_F(GroupReloadTest, TheLastMemberDoesNotReturnAfterItHasLeft) {
  const kafka::SyncGroupRequest sync = join_alone();
  ASSERT_EQ(run(front->groups.classic.sync(sync)).error, ErrorCode::none);
  ASSERT_EQ(leave(sync.member), ErrorCode::none);
  EXPECT_EQ(state_after_restart(), "Empty");
}

TEST_F(GroupReloadTest, ADepartureThatCannotBeStoredFailsAndIsStoredLater) {
  const kafka::SyncGroupRequest sync = join_alone();
  ASSERT_EQ(run(front->groups.classic.sync(sync)).error, ErrorCode::none);
  wals.faults().unavailable = 100;
  EXPECT_EQ(leave(sync.member), ErrorCode::not_coordinator);
  wals.faults() = {};
  world.run_for(seconds(2));
  EXPECT_EQ(state_after_restart(), "Empty");
}

TEST_F(GroupReloadTest, AnEarlierEpochCommitsOnlyPartitionsThatTheMemberHasOwnedSince) {
  kafka::ConsumerHeartbeatRequest a = heartbeat_of("g", "a", 0);
  a.epoch = beat(a).epoch;
  const std::int32_t first = a.epoch;
  ASSERT_EQ(beat(heartbeat_of("g", "b", 0)).error, ErrorCode::none);
  a.owned = beat(a).assigned;
  ASSERT_EQ(a.owned.value().at(0).partitions, std::vector<std::int32_t>{0});
  a.epoch = beat(a).epoch;
  ASSERT_EQ(beat(heartbeat_of("g", "b", -1)).error, ErrorCode::none);
  const auto last = beat(a);
  ASSERT_EQ(last.assigned.value().at(0).partitions, (std::vector<std::int32_t>{0, 1}));
  const TransactionalProducer who = begin("p");
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(commit(commit_of("g", 0, 5, "a", first)), ErrorCode::none);
    EXPECT_EQ(commit(commit_of("g", 1, 5, "a", first)), ErrorCode::stale_member_epoch);
    EXPECT_EQ(commit(commit_of("g", 0, 5, "a", last.epoch + 1)), ErrorCode::stale_member_epoch);
    EXPECT_EQ(stage(who, commit_of("g", 0, 6, "a", first)), ErrorCode::none);
    EXPECT_EQ(stage(who, commit_of("g", 1, 6, "a", first)), ErrorCode::illegal_generation);
    ASSERT_TRUE(rewrite());
    restart();
  }
}

TEST_F(GroupReloadTest, OffsetsThatAPatternMatchesCanBeDeletedOnlyAfterItsMemberHasLeft) {
  kafka::ConsumerHeartbeatRequest request = heartbeat_of("g", "a", 0);
  request.topics.reset();
  request.pattern = "t.*";
  ASSERT_EQ(commit(commit_of("g", 0, 5, "a", beat(request).epoch)), ErrorCode::none);
  const auto remove = [this] {
    return run(front->groups.admin.forget_offsets({"g", {{"t", {0}}}}))
        .topics.at(0)
        .partitions.at(0);
  };
  restart();
  EXPECT_EQ(remove().second, ErrorCode::group_subscribed_to_topic);
  ASSERT_EQ(beat(heartbeat_of("g", "a", -1)).error, ErrorCode::none);
  EXPECT_EQ(remove().second, ErrorCode::none);
}

/// Sends random requests, several at once, while some WAL writes fail.
class GroupHistoryTest : public GroupReloadTest, public testing::WithParamInterface<int> {
 protected:
  struct Member {
    std::int32_t epoch = 0;
    std::vector<kafka::IdentifiedPartitions> owned;
  };

  ports::Task<void> consume(std::string group, std::string id) {
    Member& member = members[{group, id}];
    const bool leaves = chance.chance(25);
    kafka::ConsumerHeartbeatRequest request = heartbeat_of(group, id, leaves ? -1 : member.epoch);
    request.owned = member.owned;
    const drivers::GroupClient from{"client"};
    const auto answer = co_await front->groups.consumers.beat(request, from);
    member.epoch = std::max(answer.epoch, 0);
    member.owned.clear();
    if (answer.assigned) member.owned = *answer.assigned;
  }

  /// The group's one classic member joins if it is not in the group, and leaves if it is.
  ports::Task<void> toggle_classic(std::string group) {
    if (!busy.insert(group).second) co_return;
    std::string& id = classic[group];
    if (!id.empty()) {
      const kafka::LeaveGroupRequest request{group, {{std::exchange(id, ""), std::nullopt}}};
      (void)co_await front->groups.classic.leave(request);
    } else {
      const kafka::JoinGroupRequest request = join_of(group);
      const drivers::GroupClient from{"client"};
      const auto joined = co_await front->groups.classic.join(request, 3, from);
      id = joined.member;
      kafka::SyncGroupRequest sync;
      sync.group = group;
      sync.generation = joined.generation;
      sync.member = id;
      sync.assignments = {{id, std::to_string(chance.next())}};
      for (bool is_done = id.empty(); !is_done;) {
        const auto synced = co_await front->groups.classic.sync(sync);
        is_done = synced.error != ErrorCode::not_coordinator;
      }
    }
    busy.erase(group);
  }

  ports::Task<void> send_one(std::string group) {
    co_await world.pass(std::chrono::microseconds(chance.below(2'000)));
    const std::string id = "m" + std::to_string(chance.below(2));
    const auto partition = static_cast<std::int32_t>(chance.below(2));
    kafka::OffsetCommitRequest request = commit_of(group, partition, ++offsets);
    const TransactionalProducer& who = producers[chance.below(producers.size())];
    const std::uint64_t kind = chance.below(12);
    if (kind < 3) {
      request.member = id;
      if (members[{group, id}].epoch > 0) request.generation = members[{group, id}].epoch;
      (void)co_await front->groups.commits.commit(request);
    } else if (kind < 5) {
      const kafka::AddOffsetsRequest adding{who, group};
      (void)co_await front->transactions.join_offsets(adding);
      const kafka::TransactionOffsetsRequest staging{who, request};
      (void)co_await front->groups.commits.commit_in_transaction(staging);
    } else if (kind < 6) {
      const kafka::EndTransactionRequest ending{who, chance.chance(70)};
      (void)co_await front->transactions.end(ending);
    } else if (kind < 7) {
      const kafka::OffsetDeleteRequest deleting{group, {{"t", {partition}}}};
      (void)co_await front->groups.admin.forget_offsets(deleting);
    } else if (kind < 8) {
      const kafka::GroupNames names{{group}};
      (void)co_await front->groups.admin.remove(names);
    } else if (kind < 9) {
      co_await toggle_classic(group);
    } else {
      co_await consume(group, id);
    }
    in_flight -= 1;
  }

  /// Offsets and members, as clients see them.
  std::string describe(const std::string& group) {
    std::string text;
    for (const std::int32_t partition : {0, 1}) {
      text += fmt::format("offset {} {}\n", fetch(group, partition).offset,
                          kafka::name_of(fetch(group, partition, true).error));
    }
    const kafka::GroupNames names{{group}};
    const auto old = run(front->groups.admin.describe(names, 5)).at(0);
    for (const auto& one : old.members) {
      text += fmt::format("{} {} {} {} {}\n", old.state, old.protocol, one.id, one.metadata,
                          one.assignment);
    }
    const auto modern = run(front->groups.consumers.describe_consumers(names)).at(0);
    for (const auto& one : modern.members) {
      text += fmt::format("{} {} {} {}", modern.state, modern.epoch, one.id, one.epoch);
      for (const auto* topics : {&one.assigned, &one.target}) {
        text += " /";
        for (const auto& topic : *topics) {
          text += fmt::format(" {} {}", topic.name, fmt::join(topic.partitions, ","));
        }
      }
      text += "\n";
    }
    return text;
  }

  core::Random chance{static_cast<std::uint64_t>(GetParam())};
  const std::vector<TransactionalProducer> producers{begin("p"), begin("q")};
  std::map<std::pair<std::string, std::string>, Member> members;
  std::map<std::string, std::string> classic;  // Member IDs, by group.
  std::set<std::string> busy;                  // Groups whose classic member has a request open.
  std::int64_t offsets = 0;
  int in_flight = 0;
};

TEST_P(GroupHistoryTest, ClientsSeeTheSameGroupsAfterACrash) {
  const std::vector<std::string> groups{"g", neighbour()};
  for (int life = 0; life < 12; ++life) {
    wals.faults().unavailable = chance.chance(50) ? 10 : 0;
    for (std::uint64_t round = chance.below(8) + 1; round > 0; --round) {
      for (std::uint64_t i = chance.below(6) + 1; i > 0; --i) {
        in_flight += 1;
        world.spawn(kNode, send_one(groups[chance.below(groups.size())]));
      }
      ASSERT_TRUE(world.run_until([this] { return in_flight == 0; }, seconds(30)));
      world.run_for(milliseconds(chance.below(200)));
    }
    wals.faults() = {};
    wait_for_markers();
    world.run_for(seconds(2));  // Departures and new targets are stored in the background.
    const std::string before = describe(groups[0]) + describe(groups[1]);
    restart();
    ASSERT_EQ(describe(groups[0]) + describe(groups[1]), before) << "restart " << life;
  }
  EXPECT_GT(stream_of("g").start, 0u) << "the stream was never rewritten";
}

INSTANTIATE_TEST_SUITE_P(Seeds, GroupHistoryTest, testing::Range(1, 13));

}  // namespace
}  // namespace sim
