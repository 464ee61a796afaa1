#include "streams/model/recover/recovery_plan.h"

#include "streams/model/recover/recovered_view.h"
#include "streams/model/state/apply.h"
#include "streams/model/state/check_view.h"
#include "tests/streams/model/recover/recovery_fixture.h"

namespace stream::recovery_test {
namespace {

bool mentions(const std::vector<std::string>& lines, std::string_view text) {
  return std::ranges::any_of(
      lines, [text](const std::string& line) { return line.find(text) != std::string::npos; });
}

TEST(WalSummaryTest, ConsecutiveRecordsAndCarriedEntriesAreJoined) {
  const History history;
  WalSummary wal = wal_of(kFirst, {wal_entry(kOrders, 1, 0)});
  const LogSegment first = history.run(EntrySource::wal, 2, 5).segment;
  const LogSegment second = history.run(EntrySource::wal, 5, 7).segment;
  ASSERT_TRUE(wal.add_record(core::Bytes(flush_of({wal_entry(kOrders, 1, 1)}, &first)), ""));
  ASSERT_TRUE(wal.add_record(core::Bytes(flush_of({}, &second)), ""));
  EXPECT_EQ(wal.streams.at(kOrders), (std::vector<WalRun>{{core::Epoch{1}, 0, 2}}));
  ASSERT_EQ(wal.carried.size(), 1u);
  EXPECT_EQ(wal.carried[0].segment, history.run(EntrySource::wal, 2, 7).segment);
}

TEST(RecoveryPlanTest, RecordsThatContinueTheirStreamsNeedNothing) {
  const History history;
  const std::vector wals{wal_of(kFirst, {wal_entry(kOrders, 1, 0), wal_entry(kOrders, 1, 1)})};
  const DataObject upload{tests::kTestCluster, kFirst, core::ObjectId{9}};
  const RecoveryPlan plan = plan_recovery(rebuilt({history.archive()}), wals,
                                          {{upload, {{kOrders, core::Epoch{1}, 0, 2}}}});
  EXPECT_TRUE(plan.losses.empty() && plan.abandoned.empty() && plan.marks.empty());
  EXPECT_FALSE(are_stores_ahead(history.view(), wals, {}, {}));
  EXPECT_TRUE(are_stores_ahead(history.state_at(5).view, wals, {}, {}));
  EXPECT_TRUE(are_stores_ahead(history.view(), wals, {upload}, {}));
}

TEST(RecoveryPlanTest, AnObjectWhoseRecordsNoWalHasIsALoss) {
  const DataObject upload{tests::kTestCluster, kFirst, core::ObjectId{9}};
  const RecoveryPlan plan = plan_recovery(rebuilt({History().archive()}), {wal_of(kFirst, {})},
                                          {{upload, {{kOrders, core::Epoch{1}, 0, 2}}}});
  EXPECT_TRUE(mentions(plan.losses, "records 0 to 2 of stream orders"));
  EXPECT_TRUE(plan.marks.contains(kOrders));
}

TEST(RecoveryPlanTest, ADivergedDatabaseIsALossOnlyIfItHasRequests) {
  History kept;
  History other = kept;
  kept.create_open("kept", kFirst);
  other.add(cluster::Heartbeat{.life = kSecond});
  other.add(cluster::FenceSelf{kSecond});
  const auto plan_now = [&] {
    return plan_recovery(
        rebuilt({kept.archive(), other.run(EntrySource::database, 0, other.end())}), {}, {});
  };
  EXPECT_TRUE(plan_now().losses.empty());
  EXPECT_TRUE(mentions(plan_now().warnings, "different history from entry 8 to entry 9"));
  other.add(DeleteStream{kFirst, kOrders});
  EXPECT_TRUE(mentions(plan_now().losses, "the deletion of stream ID 1"));
}

TEST(RecoveryPlanTest, RecordsOfADiscardedHistoryDoNotEnterAStreamWithTheSameId) {
  History kept;
  History other = kept;
  const core::StreamId id = kept.create_open("kept", kFirst);
  ASSERT_EQ(other.create_open("other", kFirst), id);
  const WalEntry foreign = wal_entry(id, 1, 0);
  const WalEntry usable = wal_entry(kOrders, 1, 0);
  const RebuiltLog log = rebuilt({kept.archive(), other.run(EntrySource::wal, 7, 9, kFirst)});
  const RecoveryPlan plan = plan_recovery(log, {wal_of(kFirst, {foreign, usable})}, {});
  EXPECT_TRUE(mentions(plan.losses, "the creation of stream other"));
  EXPECT_TRUE(mentions(plan.losses, "records 0 to 1 of stream ID 2"));
  EXPECT_FALSE(plan.keeps(kFirst, {foreign}));
  EXPECT_TRUE(plan.keeps(kFirst, {usable}));
  EXPECT_TRUE(plan.marks.empty());

  const View view = recover_view(log.state.view, plan, {.number = 1});
  EXPECT_TRUE(view.nodes.is_abandoned(kFirst));
  EXPECT_EQ(view.nodes.find(kFirst), nullptr);
  EXPECT_NE(view.nodes.find(salvage_life(kFirst.node, 1)), nullptr);
  EXPECT_NE(view.nodes.find(kSecond), nullptr);
}

TEST(RecoveryPlanTest, AStreamEndsBeforeItsFirstCorruptRecord) {
  WalEntry corrupt = wal_entry(kOrders, 1, 1);
  corrupt.batch = wal_entry(kOrders, 1, 7).batch;
  const WalEntry later = wal_entry(kOrders, 1, 2);
  const RecoveryPlan plan =
      plan_recovery(rebuilt({History().archive()}),
                    {wal_of(kFirst, {wal_entry(kOrders, 1, 0), corrupt, later})}, {});
  EXPECT_EQ(plan.marks.at(kOrders).offset, 1u);
  EXPECT_FALSE(plan.keeps(kFirst, {later}));
  EXPECT_EQ(plan.salvages.at(kFirst.node).sources, std::vector{kFirst});
}

TEST(RecoveryPlanTest, AMissingWalMarksTheOpenStreamsOfItsNode) {
  History history;
  const core::StreamId unaffected = history.create_open("unaffected", kSecond);
  WalSummary missing = wal_of(kFirst, {});
  missing.missing = "it is gone";
  const RecoveryPlan plan = plan_recovery(rebuilt({history.archive()}), {missing}, {});
  EXPECT_TRUE(mentions(plan.losses, "node 1 epoch 1 in file:///wal is missing (it is gone)"));
  const View view = recover_view(history.view(), plan, {.number = 1, .now_ms = 5});
  EXPECT_EQ(*view.find(kOrders)->loss, (Loss{kFirst, 0, 5, true}));
  EXPECT_FALSE(view.find(unaffected)->loss);
  EXPECT_TRUE(view.nodes.is_recovered(kFirst.node));
}

TEST(RecoveryPlanTest, AnUnknownWalIsKeptOnlyIfItHasRecords) {
  const core::Life unknown{core::NodeId{7}, core::Epoch{1}};
  const RebuiltLog log = rebuilt({History().archive()});
  EXPECT_TRUE(plan_recovery(log, {wal_of(unknown, {})}, {}).losses.empty());
  const std::vector records{wal_entry(kOrders, 2, 0)};
  const RecoveryPlan plan = plan_recovery(log, {wal_of(unknown, records)}, {});
  EXPECT_EQ(plan.losses.size(), 1u);
  EXPECT_EQ(plan.abandoned, std::set{unknown});
  EXPECT_TRUE(plan.salvages.empty());
  // The copy that an interrupted recovery left behind.
  EXPECT_TRUE(
      plan_recovery(log, {wal_of(salvage_life(kFirst.node, 1), records)}, {}).losses.empty());
}

TEST(RecoveredViewTest, NoNumberOfAnEarlierGenerationIsReused) {
  History history;
  history.add(CreateStream{.life = kFirst, .name = "ttl", .config = {"text/plain", 60}});
  View before = history.view();
  before.backups.running[core::Index{3}] = RunningBackup{kFirst};
  const core::NodeId unknown{7};
  View view = recover_view(before, {}, {2, 1'000, {kFirst.node, unknown}});
  EXPECT_EQ(broken_invariant(view), "");
  const core::Index first{2 * kIdsPerGeneration};
  EXPECT_EQ(view.applied, first);
  EXPECT_EQ(view.archive, (ArchiveState{2, first, first, first}));
  EXPECT_GT(std::min({raw(view.next_stream), raw(view.next_object), view.next_producer}),
            raw(first));
  EXPECT_EQ(view.find(kOrders)->epoch, core::Epoch{2'001});
  EXPECT_EQ(view.find(kOrders)->epochs, before.find(kOrders)->epochs);
  EXPECT_EQ(view.find("ttl")->touched_ms, 1'000);
  EXPECT_EQ(view.nodes.lives, before.nodes.lives);
  EXPECT_TRUE(view.backups.running.empty());
  EXPECT_EQ(view.balance.nodes.at(unknown).mode, NodeMode::removed);
  for (const core::NodeId node : {kFirst.node, kSecond.node, unknown}) {
    EXPECT_TRUE(view.nodes.is_fenced({node, core::Epoch{2 * kEpochsPerGeneration}}));
    const Command registration = cluster::RegisterNode{.node = node, .address = "http://node"};
    EXPECT_EQ(stream::apply(view, registration).value, 2 * kEpochsPerGeneration + 1);
  }
}

TEST(RecoveredViewTest, AStreamNearItsLastEpochCanStillBeOpened) {
  View view = History().view();
  const core::Epoch high{raw(kLastStreamEpoch) - 5};
  view.streams.mutate(kOrders).epoch = high;
  EXPECT_EQ(recover_view(view, {}, {.number = 1}).find(kOrders)->epoch, high);
}

}  // namespace
}  // namespace stream::recovery_test
