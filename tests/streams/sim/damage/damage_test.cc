#include <algorithm>

#include "base/core/marker.h"
#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/plan/time_plan.h"
#include "tests/streams/sim/damage/object_faults.h"
#include "tests/streams/sim/kafka/reload_world.h"
#include "tests/streams/support/keyed_batch.h"

// Scripted histories of one node with a missing or corrupt data object.

namespace sim {
namespace {
namespace damage_test {

using Ranges = std::vector<stream::LostRange>;
using kafka::TransactionalProducer;

/// Each write gets an object of its own, and nothing is merged.
class DamageTest : public ReloadWorld {
 protected:
  DamageTest() {
    node.options().engine.compact_count = 1'000;
    node.options().engine.cleaner.interval = milliseconds(300);
    node.log_line = [lines = lines](const std::string& line) { lines->push_back(line); };
    restart();
    kafka::CreateTopicsRequest request;
    request.topics.push_back(
        {.name = "c", .configs = {{"cleanup.policy", "compact"}, {"delete.retention.ms", "1000"}}});
    EXPECT_EQ(run(front->service.topics.create_topics(request)).at(0).error, ErrorCode::none);
  }

  void settle() { world.run_for(seconds(2)); }
  std::ptrdiff_t logged(const std::string& phrase) const {
    return std::ranges::count_if(
        *lines, [&](const std::string& line) { return line.find(phrase) != std::string::npos; });
  }
  stream::Extent extent_at(const std::string& name, core::Offset offset) {
    return stream::stored_run_at(view(), *view().names.find(name), offset).value().extent;
  }
  /// The restart empties the caches.
  void lose(const std::string& name, core::Offset offset) {
    faults.lose(object_name_in(view(), extent_at(name, offset).object));
    restart();
  }
  void corrupt(const std::string& name, core::Offset offset) {
    const stream::Extent extent = extent_at(name, offset);
    faults.corrupt(object_name_in(view(), extent.object), extent.position + extent.bytes / 2);
    restart();
  }
  void repair() {
    faults.repair_all();
    settle();
  }
  Ranges abandon() {
    Ranges ranges;
    EXPECT_TRUE(abandon_objects_at(world, node, true, ranges));
    settle();
    return ranges;
  }

  /// An empty value stands for a tombstone.
  void put(const std::string& key, const std::string& value, tests::BatchOrigin origin = {}) {
    tests::KeyedRecord record{.key = key, .timestamp = timers.wall_now()};
    if (!value.empty()) record.value = value;
    const std::string batch = tests::keyed_batch({record}, origin);
    const auto answer =
        run(front->service.writer.produce({drivers::check_produced("c", 0, batch, 9, 999)}));
    EXPECT_EQ(answer.topics.at(0).partitions.at(0).error, ErrorCode::none);
    settle();
  }
  void end(const TransactionalProducer& who, bool commits) {
    EXPECT_EQ(run(front->transactions.end({who, commits})), ErrorCode::none);
    wait_for_markers();
    settle();
  }
  void transact(const TransactionalProducer& who, std::int32_t sequence, const std::string& key,
                bool commits) {
    run(front->transactions.join({who, {{"c", {0}}}}));
    put(key, commits ? "committed" : "aborted", {who.id, who.epoch, sequence, true});
    end(who, commits);
  }
  /// Twice, so that tombstones and markers can expire.
  void compact() {
    for (int i = 0; i < 2; ++i) {
      const stream::Command command =
          stream::RequestCompaction{node.life(), {*view().names.find("c/0")}};
      EXPECT_TRUE(run(node.proposer()->propose(command)));
      settle();
    }
  }
  bool is_requested() { return stream::cleaner_row(*view().find("c/0")).request != core::Index{}; }
  /// The values that a consumer gets, with "-" for a tombstone and "!" for a run of errors.
  std::string consume(bool is_committed = true) {
    std::string all;
    for (std::int64_t offset = 0; offset < static_cast<std::int64_t>(view().find("c/0")->end);) {
      const auto answer = run(front->service.reader.fetch(fetch_of("c", offset, is_committed)));
      const auto& partition = answer.topics.at(0).partitions.at(0);
      const std::int64_t before = offset;
      for (const auto& value : committed_in(partition, offset)) {
        all += value.empty() ? " -" : " " + value;
      }
      if (offset > before) continue;
      EXPECT_EQ(partition.error, ErrorCode::corrupt_message) << offset;
      if (!all.ends_with('!')) all += " !";
      offset += 1;
    }
    return all.erase(0, 1);
  }

  static kafka::OffsetCommitRequest commit_of(std::int32_t partition, std::int64_t offset) {
    kafka::OffsetCommitRequest request;
    request.group = "g";
    request.generation = -1;
    request.topics.emplace_back().name = "t";
    request.topics[0].partitions.emplace_back().index = partition;
    request.topics[0].partitions[0].offset = offset;
    return request;
  }
  void commit(std::int32_t partition, std::int64_t offset) {
    const auto answer = run(front->groups.commits.commit(commit_of(partition, offset)));
    EXPECT_EQ(answer.topics.at(0).partitions.at(0).second, ErrorCode::none);
    settle();
  }
  void stage(const TransactionalProducer& who, std::int32_t partition, std::int64_t offset) {
    EXPECT_EQ(run(front->transactions.join_offsets({who, "g"})), ErrorCode::none);
    const auto answer =
        run(front->groups.commits.commit_in_transaction({who, commit_of(partition, offset)}));
    EXPECT_EQ(answer.topics.at(0).partitions.at(0).second, ErrorCode::none);
    settle();
  }
  std::int64_t committed(std::int32_t partition) {
    kafka::OffsetFetchRequest request;
    request.wants_stable = true;
    request.groups.push_back(
        {"g", std::vector<kafka::OffsetFetchRequest::Topic>{{"t", {partition}}}});
    return run(front->groups.commits.offsets(request))
        .groups.at(0)
        .topics.at(0)
        .partitions.at(0)
        .offset;
  }
  stream::StreamRow group_stream() {
    const core::StreamId id = run(front->groups.shards.stream_of("g")).value();
    return *view().find(id);
  }
  void lose_last_group_record() {
    const stream::StreamRow row = group_stream();
    lose(row.name, row.end - 1);
  }

  ObjectFaults faults{world, store};
  std::shared_ptr<std::vector<std::string>> lines = std::make_shared<std::vector<std::string>>();
};

TEST_F(DamageTest, MergesGoAroundAMissingObjectAndTakeItInAfterItsRepair) {
  for (const char* key : {"a", "b", "c", "d"}) put(key, key);
  node.options().engine.compact_count = 2;
  lose("c/0", 0);
  world.run_for(seconds(30));
  EXPECT_EQ(view().find("c/0")->extents.size(), 2U);
  EXPECT_EQ(logged("a data object is missing or corrupt: "), 1);
  EXPECT_EQ(logged("compaction failed"), 0);
  repair();
  EXPECT_EQ(view().find("c/0")->extents.size(), 1U);
  EXPECT_EQ(consume(), "a b c d");
}

TEST_F(DamageTest, AStoreWithoutItsMarkerIsUnavailableAndNothingIsAbandoned) {
  put("a", "a");
  restart();
  faults.lose(object_name_in(view(), extent_at("c/0", 0).object));
  faults.lose(core::marker_name(view().nodes.cluster.identity, core::StoreKind::objects));
  EXPECT_EQ(error_at("c/0", 0), core::Errc::unavailable);
  Ranges ranges;
  EXPECT_FALSE(abandon_objects_at(world, node, true, ranges));
  settle();
  EXPECT_EQ(logged("missing or corrupt"), 0);
  repair();
  EXPECT_EQ(consume(), "a");
}

TEST_F(DamageTest, NothingIsAbandonedAfterTheTimeout) {
  put("a", "a");
  lose("c/0", 0);
  Ranges ranges;
  EXPECT_FALSE(abandon_objects_at(world, node, true, ranges, core::Time(1)));
  repair();
  EXPECT_EQ(consume(), "a");
}

TEST_F(DamageTest, ARepairBringsProducerStateBackWithoutARestart) {
  const auto first = request("s", "one", stream::ProducerClaim{"p", 0, 0});
  ASSERT_TRUE(create("s") && append(first));
  settle();
  lose("s", 0);
  EXPECT_EQ(append(first)->status, AppendStatus::producer_lost);
  ASSERT_TRUE(append("s", "two"));
  settle();
  repair();
  EXPECT_EQ(append(first)->status, AppendStatus::duplicate);
}

TEST_F(DamageTest, ATombstoneStaysWhileItsKeyMayBeInADamagedObject) {
  put("a", "deleted");
  put("a", "");
  put("b", "old");
  put("b", "new");
  corrupt("c/0", 0);
  compact();
  EXPECT_EQ(consume(), "! - new");
  EXPECT_TRUE(is_requested());
  repair();
  EXPECT_FALSE(is_requested());
  compact();
  EXPECT_EQ(consume(), "new");
}

TEST_F(DamageTest, AnAbortMarkerStaysWhileItsRecordsMayBeInADamagedObject) {
  const TransactionalProducer who = begin("p");
  transact(who, 0, "a", false);
  transact(who, 1, "b", true);
  lose("c/0", 0);
  compact();
  repair();
  EXPECT_EQ(consume(), "committed");
}

TEST_F(DamageTest, KeysAreCompactedAcrossAbandonedRecords) {
  put("a", "deleted");
  put("b", "lost");
  put("a", "");
  put("c", "last");
  lose("c/0", 1);
  EXPECT_EQ(abandon(), (Ranges{{"c/0", 1, 2}}));
  compact();
  EXPECT_FALSE(is_requested());
  EXPECT_EQ(consume(), "! last");
}

TEST_F(DamageTest, ATransactionWhoseMarkerWasAbandonedIsHiddenAndKept) {
  const TransactionalProducer who = begin("p");
  put("a", "valid");
  transact(who, 0, "a", false);
  transact(who, 1, "b", true);
  lose("c/0", 2);
  abandon();
  EXPECT_EQ(consume(), "valid ! committed");
  compact();
  EXPECT_FALSE(is_requested());
  EXPECT_EQ(consume(), "valid ! committed");
  EXPECT_EQ(consume(false), "valid aborted ! committed");
}

TEST_F(DamageTest, ATransactionThatIsOpenAcrossAnAbandonmentCannotCommit) {
  const TransactionalProducer who = begin("p");
  run(front->transactions.join({who, {{"c", {0}}}}));
  put("a", "debit", {who.id, who.epoch, 0, true});
  put("b", "lost");
  put("c", "credit", {who.id, who.epoch, 1, true});
  put("d", "plain");
  lose("c/0", 1);
  abandon();
  EXPECT_NE(run(front->transactions.end({who, true})), ErrorCode::none);
  wait_for_markers();
  settle();
  EXPECT_EQ(consume(), "! plain");
}

TEST_F(DamageTest, AbandonedProducerStateDoesNotHoldBackTheLastStableOffset) {
  for (const char* key : {"a", "b"}) put(key, key);
  lose("c/0", 1);
  run(front->transactions.join({begin("before"), {{"c", {0}}}}));
  EXPECT_EQ(run(node.engine()->transactions().decided_end("c/0")).value(), 0U);
  abandon();
  const core::Offset first = view().find("c/0")->end;
  const TransactionalProducer who = begin("after");
  run(front->transactions.join({who, {{"c", {0}}}}));
  put("c", "open", {who.id, who.epoch, 0, true});
  EXPECT_EQ(run(node.engine()->transactions().decided_end("c/0")).value(), first);
  restart();
  EXPECT_EQ(run(node.engine()->transactions().decided_end("c/0")).value(), first);
}

TEST_F(DamageTest, LostProducerStateDoesNotHoldBackATransactionThatBeginsAnHourLater) {
  for (const char* key : {"a", "b"}) put(key, key);
  lose("c/0", 1);
  world.run_for(seconds(3'601));
  const TransactionalProducer who = begin("late");
  run(front->transactions.join({who, {{"c", {0}}}}));
  put("c", "open", {who.id, who.epoch, 0, true});
  EXPECT_EQ(run(node.engine()->transactions().decided_end("c/0")).value(), 2U);
}

TEST_F(DamageTest, ASearchByTimeEndsAtAbandonedRecordsOnlyIfTheyMatched) {
  for (const char* key : {"a", "b", "c"}) put(key, key);
  const core::WallMs lost_ms = extent_at("c/0", 1).newest_ms;
  lose("c/0", 1);
  abandon();
  for (const std::int64_t later : {0, 1}) {
    kafka::ListOffsetsRequest request;
    request.topics.push_back({"c", {{0, -1, lost_ms + later}}});
    const auto answer = run(front->service.offsets.list_offsets(request));
    EXPECT_EQ(answer.topics.at(0).partitions.at(0).offset, 1 + later);
  }
}

TEST_F(DamageTest, RetentionRemovesAMissingObject) {
  for (const char* key : {"a", "b"}) put(key, key);
  lose("c/0", 0);
  EXPECT_EQ(consume(), "! b");
  constexpr auto kSet = kafka::AlterConfigsRequest::Change::set;
  kafka::AlterConfigsRequest request;
  request.resources.push_back(
      {2, "c", {{"cleanup.policy", kSet, "delete"}, {"retention.bytes", kSet, "1"}}});
  run(front->service.configs.alter_configs(request));
  world.run_for(seconds(10));
  EXPECT_EQ(view().find("c/0")->start, 1U);
  EXPECT_TRUE(node.engine()->context().blocks.damaged().all().empty());
}

TEST_F(DamageTest, AGroupResumesAtItsLastReadableOffsetUntilTheRepair) {
  commit(0, 3);
  commit(0, 7);
  lose_last_group_record();
  EXPECT_EQ(committed(0), 3);
  for (int i = 1; i <= 12; ++i) commit(1, i);  // Enough for a snapshot.
  EXPECT_EQ(logged("consumer groups may have lost committed offsets: "), 1);
  repair();
  EXPECT_EQ(committed(0), 7);
  EXPECT_EQ(committed(1), 12);
}

TEST_F(DamageTest, AGroupWhoseOnlyOffsetWasLostResumesAtTheStart) {
  commit(0, 7);
  lose_last_group_record();
  EXPECT_EQ(committed(0), 0);
  abandon();
  for (int i = 1; i <= 12; ++i) commit(1, i);
  EXPECT_FALSE(group_stream().extents.front().is_lost()) << "a snapshot has replaced the gap";
  restart();
  EXPECT_EQ(committed(0), 0);
}

TEST_F(DamageTest, OffsetsWhoseAbortWasLostAreNotCommittedByTheNextTransaction) {
  const TransactionalProducer who = begin("p");
  commit(0, 3);
  stage(who, 0, 9);
  end(who, false);
  lose_last_group_record();
  stage(who, 1, 5);
  end(who, true);
  EXPECT_EQ(committed(0), 3);
  EXPECT_EQ(committed(1), 5);
}

TEST_F(DamageTest, RepairedOffsetsOfATransactionGetItsOutcome) {
  const TransactionalProducer who = begin("p");
  stage(who, 0, 9);
  lose_last_group_record();
  end(who, true);
  repair();
  EXPECT_EQ(committed(0), 9);
}

}  // namespace damage_test
}  // namespace
}  // namespace sim
