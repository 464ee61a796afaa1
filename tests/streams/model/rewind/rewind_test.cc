#include <set>

#include "base/core/encoding/codec.h"
#include "base/core/random.h"
#include "streams/model/features.h"
#include "streams/model/recover/recovered_view.h"
#include "streams/model/repository/restored_view.h"
#include "streams/model/rewind/group_replay.h"
#include "streams/model/rewind/rewinds.h"
#include "streams/model/state/apply.h"
#include "streams/model/state/check_view.h"
#include "streams/model/state/retention.h"
#include "tests/base/support/golden.h"
#include "tests/streams/model/recover/recovery_fixture.h"

namespace stream {
namespace {
namespace rewind_test {

using recovery_test::kFirst;
using recovery_test::kOrders;

constexpr core::WallMs kHourMs = 3'600'000;

/// A partition and the records of a group stream.
class RewindTest : public testing::Test {
 protected:
  RewindTest() {
    recovery_test::History history;
    shard = history.create_open("__groups/0", kFirst);
    view = history.view();
  }

  const StreamRow& orders() const { return *view.find(kOrders); }
  void fill_to(core::Offset end) {
    StreamRow& row = view.streams.mutate(kOrders);
    row.epoch = next(row.epoch);
    begin_epoch(row, row.end);
    row.end = end;
  }
  void restore(View backup) {
    now_ms += kHourMs;
    view = restored_view(
        std::move(backup),
        {{random.next(), random.next()}, "copy", {kFirst.node}, core::Index{2}, now_ms});
  }
  void recover(const RecoveryPlan& plan = {}) {
    view = recover_view(view, plan, {view.archive.generation + 1, ++now_ms});
  }
  void abandon(core::StreamId id) {
    const core::Life life{kFirst.node, core::Epoch{view.nodes.abandoned.size() + 1}};
    view.nodes.abandoned.push_back(life);
    mark_loss(view, id, {life, view.find(id)->end, ++now_ms});
  }
  std::uint64_t begin_transaction(const std::string& name, core::StreamId id) {
    const auto producer = stream::apply(view, BeginProducer{.life = kFirst, .name = name}).value;
    EXPECT_TRUE(
        stream::apply(view, JoinTransaction{.life = kFirst, .producer = producer, .streams = {id}})
            .holds());
    return producer;
  }

  void write(GroupRecord record) {
    records.emplace_back(std::move(record), view.find(shard)->epoch);
  }
  StoredCommit commit_of(std::int64_t offset) {
    return {"g", {{"orders", 0, offset, -1, "", raw(kOrders)}}, ++now_ms};
  }
  GroupLedger load() {
    write(opening_of(view, kFirst.node, view.nodes.abandoned.size()));
    GroupLedger ledger;
    GroupReplay replay(view, *view.find(shard), ledger, now_ms);
    for (const auto& [record, epoch] : records) replay.apply(record, epoch);
    return ledger;
  }
  void commit(std::int64_t offset) {
    load();
    write(commit_of(offset));
  }
  std::int64_t committed() { return load().offsets("g").committed().at({"orders", 0}).offset; }

  View view;
  core::StreamId shard{};
  core::WallMs now_ms = 1'800'000'000'000;
  core::Random random{1};
  std::vector<std::pair<GroupRecord, core::Epoch>> records;
};

TEST_F(RewindTest, NoHistoryOfRestoresAndRecoveriesReusesAProducerIdOrAnEpoch) {
  std::vector<View> backups;
  std::set<std::uint64_t> id_blocks{0};
  std::set<std::uint64_t> timelines{0};
  for (int step = 0; step < 100; ++step) {
    backups.push_back(view);
    const core::Epoch before = orders().epoch;
    if (step % 3 == 0) {
      recover();
    } else {
      restore(backups[random.below(backups.size())]);
      EXPECT_TRUE(timelines.insert(timeline_of(view, orders())).second);
    }
    EXPECT_TRUE(id_blocks.insert(view.next_producer / 1'000'000).second);
    EXPECT_GT(orders().epoch, before);
  }
}

TEST_F(RewindTest, OnlyALossFencesTransactionalProducers) {
  const std::uint64_t open = begin_transaction("open", kOrders);
  const std::uint64_t decided = begin_transaction("decided", kOrders);
  ASSERT_TRUE(
      stream::apply(
          view, EndTransaction{.life = kFirst, .producer = decided, .number = 1, .commits = true})
          .holds());
  const auto before = view.transactions;
  recover();
  EXPECT_EQ(view.transactions, before);
  EXPECT_EQ(timeline_of(view, orders()), 0u);
  recover({.losses = {"a WAL"}});
  EXPECT_EQ(broken_invariant(view), "");
  EXPECT_EQ(view.transactions.find(open)->state, TransactionState::aborting);
  EXPECT_EQ(view.transactions.find(decided)->state, TransactionState::committing);
  EXPECT_GT(view.transactions.find(decided)->epoch, kLastProducerEpoch);
}

TEST_F(RewindTest, AnAbandonedWalAbortsTheTransactionsOfItsStreamsFromLevel11) {
  const std::uint64_t affected = begin_transaction("affected", kOrders);
  const std::uint64_t other = begin_transaction("other", shard);
  view.nodes.cluster.format_level = feature::kRecordedLoss.level - 1;
  abandon(kOrders);
  EXPECT_EQ(view.transactions.find(affected)->state, TransactionState::ongoing);
  view.nodes.cluster.format_level = feature::kRecordedLoss.level;
  abandon(kOrders);
  EXPECT_EQ(view.transactions.find(affected)->state, TransactionState::aborting);
  EXPECT_EQ(view.transactions.find(other)->state, TransactionState::ongoing);
}

TEST_F(RewindTest, AnOlderReleasesCommitIsLoweredToTheFirstRestoredEnd) {
  view.nodes.cluster.format_level = feature::kLogArchive.level;
  fill_to(30);
  write(commit_of(190));
  restore(view);
  fill_to(500);
  restore(view);
  EXPECT_EQ(committed(), 30);
  EXPECT_EQ(view.nodes.cluster.format_level, feature::kLogArchive.level);
  commit(900);
  recover();
  EXPECT_EQ(committed(), 900);
  restore(view);
  EXPECT_EQ(committed(), 500);
}

TEST_F(RewindTest, AGroupStreamIgnoresRestoresFromBeforeItsCreation) {
  fill_to(30);
  restore(view);
  view.streams.mutate(shard).epoch = core::Epoch{1};
  fill_to(500);
  commit(190);
  EXPECT_EQ(committed(), 190);
  restore(view);
  EXPECT_EQ(committed(), 190);
}

TEST_F(RewindTest, RepeatedLossesKeepTheFirstEnd) {
  fill_to(30);
  commit(190);
  for (std::size_t loss = 0; loss < 2 * kMaxEarlierLosses; ++loss) {
    abandon(kOrders);
    fill_to(500 + loss);
    EXPECT_EQ(committed(), 30);
  }
  EXPECT_EQ(orders().earlier_losses->size(), kMaxEarlierLosses);
  now_ms -= kHourMs;
  commit(900);
  EXPECT_EQ(committed(), 900);
}

TEST_F(RewindTest, AnUpgradeKeepsCommitsThatFollowedAnOldLoss) {
  fill_to(30);
  write(commit_of(190));
  abandon(kOrders);
  EXPECT_EQ(committed(), 30);
  write(StoredOpening{1});
  now_ms += kHourMs;
  write(commit_of(200));
  EXPECT_EQ(committed(), 200);
}

TEST_F(RewindTest, ARecoveryKeepsCommitsOfRecordsThatAWalStillHas) {
  fill_to(30);
  commit(190);
  recover({.losses = {"another node's WAL"}});
  EXPECT_EQ(committed(), 190);
  RecoveryPlan plan{.losses = {"a part of this node's WAL"}};
  plan.marks[kOrders] = {kFirst, 100};
  recover(plan);
  EXPECT_EQ(committed(), 100);
}

TEST_F(RewindTest, PendingOffsetsAreLoweredAndDoNotOutliveALostOutcome) {
  fill_to(30);
  write(StoredPending{7, commit_of(190)});
  restore(view);
  load();
  write(StoredOutcome{7, true});
  EXPECT_EQ(committed(), 30);
  write(StoredPending{7, commit_of(40)});
  abandon(shard);
  EXPECT_FALSE(load().has_transaction(7));
  write(StoredOutcome{7, true});
  EXPECT_EQ(committed(), 30);
}

TEST_F(RewindTest, MembersMustJoinAgainOnceAndRetentionRestarts) {
  StoredGroup classic;
  classic.name = "classic";
  classic.members.emplace_back().id = "a";
  StoredConsumers consumers{.group = "new"};
  consumers.members.emplace_back().id = "b";
  for (const std::size_t members : {0u, 1u}) {
    write(classic);
    write(consumers);
    if (members == 0) restore(view);
    const GroupLedger ledger = load();
    EXPECT_EQ(ledger.find("classic")->classic->members.size(), members);
    EXPECT_EQ(ledger.find("new")->consumers->members().size(), members);
    EXPECT_EQ(ledger.find("classic")->used_ms, now_ms);
  }
}

TEST_F(RewindTest, ACommitIsLoweredOnlyIfItsLeaderEpochPrecedesARewind) {
  const auto corrected = [this](core::Epoch epoch) {
    StoredOffset offset = commit_of(900).offsets[0];
    offset.leader_epoch = static_cast<std::int32_t>(raw(epoch));
    correct_by_leader_epoch(view, offset);
    return offset.offset;
  };
  fill_to(30);
  const core::Epoch first = orders().epoch;
  EXPECT_EQ(corrected(first), 900);
  restore(view);
  fill_to(60);
  const core::Epoch second = orders().epoch;
  abandon(kOrders);
  fill_to(90);
  EXPECT_EQ(corrected(first), 30);
  EXPECT_EQ(corrected(second), 60);
  EXPECT_EQ(corrected(orders().epoch), 900);
  EXPECT_EQ(corrected(core::Epoch{}), 900);
}

TEST_F(RewindTest, EarlierLossesAreStoredOnlyFromLevel11) {
  for (const std::uint32_t level : {10u, 10u, 11u}) {
    view.nodes.cluster.format_level = level;
    fill_to(orders().end + 10);
    abandon(kOrders);
    EXPECT_EQ(orders().earlier_losses.has_value(), level == feature::kRecordedLoss.level);
  }
  const std::string stored =
      tests::golden("streams/stream_row_11_losses.bin", core::encoded(orders()));
  EXPECT_EQ(stored, core::encoded(orders()));
  EXPECT_EQ(core::decoded<StreamRow>(stored).value(), orders());
}

TEST_F(RewindTest, BelowLevel11OnlyARewindChangesTheStoredValues) {
  view.nodes.cluster.format_level = feature::kRecordedLoss.level - 1;
  EXPECT_EQ(opening_of(view, kFirst.node, 0), StoredOpening{1});
  restore(view);
  const std::string opening = encode_group_record(opening_of(view, kFirst.node, 1));
  EXPECT_EQ(tests::golden("streams/rewind_opening.bin", opening), opening);
  const std::string rewinds = core::encoded(view.nodes.abandoned);
  EXPECT_EQ(tests::golden("streams/rewind_list.bin", rewinds), rewinds);
}

}  // namespace rewind_test
}  // namespace
}  // namespace stream
