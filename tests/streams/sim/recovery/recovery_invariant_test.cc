#include <gmock/gmock.h>

#include <memory>
#include <optional>
#include <variant>

#include "base/log/entry.h"
#include "streams/model/features.h"
#include "streams/model/wal/batch.h"
#include "streams/ports/shared_wal.h"
#include "tests/base/sim/setting.h"
#include "tests/streams/sim/kafka/transactions_world.h"
#include "tests/streams/sim/recovery/recovery_world.h"

// One scripted test for each rule of docs/internals/recovery.md.

namespace sim {
namespace {
namespace recovery_invariant_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;

stream::Command command_of(const ports::LogEntry& entry) {
  return cmdlog::decode_entry<stream::Command>(cmdlog::Service::stream, entry.payload).value();
}

class RecoveryInvariantTest : public testing::Test, protected RecoveryWorld {
 protected:
  /// The first node can no longer write the log archive, but its WAL and its uploads work.
  void hide_archive() { object_link(0).out_of_reach = "log/"; }
  stream::ViewPtr view() { return node(0).proposer()->view(); }
};

TEST_F(RecoveryInvariantTest, AWalAloneRestoresAStreamThatTheArchiveLacks) {  // P26
  ASSERT_TRUE(start(0));
  world.run_for(seconds(2));
  object_link(0).is_cut = true;
  ASSERT_TRUE(client.create("/a"));
  ASSERT_TRUE(client.append("/a", "one"));
  ASSERT_EQ(lose_and_recover(), "");
  EXPECT_EQ(StreamClient(world, timers, node(0)).text("/a"), "one");
}

TEST_F(RecoveryInvariantTest, AWalIsNotTrimmedWhileItsEntriesAreUnarchived) {  // P28
  ASSERT_TRUE(start(0));
  world.run_for(seconds(2));
  hide_archive();
  ASSERT_TRUE(client.create("/a"));
  ASSERT_TRUE(client.append("/a", "one"));
  world.run_for(seconds(3));
  ASSERT_TRUE(client.append("/a", "two"));
  world.run_for(seconds(3));
  ASSERT_EQ(view()->find("/a")->end, 2u) << "the records are uploaded";
  ASSERT_EQ(lose_and_recover(), "");
  EXPECT_EQ(StreamClient(world, timers, node(0)).text("/a"), "one two");
}

TEST_F(RecoveryInvariantTest, TheSourcesOfAMergeStayUntilTheMergeIsArchived) {  // P28
  node(0).options().engine.compact_count = 2;
  ASSERT_TRUE(start(0));
  log.on_entry = [this](const ports::LogEntry& entry) {
    if (std::holds_alternative<stream::CompactObjects>(command_of(entry))) hide_archive();
  };
  ASSERT_TRUE(client.create("/a"));
  for (const char* text : {"one", "two"}) {
    ASSERT_TRUE(client.append("/a", text));
    world.run_for(seconds(3));
  }
  ASSERT_EQ(view()->find("/a")->extents.size(), 1u) << "the objects are merged";
  EXPECT_EQ(count_objects("data/"), 3u);
  ASSERT_EQ(lose_and_recover(), "");
  EXPECT_EQ(client.text("/a"), "one two");
}

TEST_F(RecoveryInvariantTest, TheCommandLogIsNotTruncatedWhileItIsUnarchived) {  // P28
  node(0).options().proposer.snapshot_entries = 30;
  node(0).options().proposer.kept_entries = 0;
  ASSERT_TRUE(start(0));
  hide_archive();
  world.run_for(seconds(20));
  ASSERT_GT(log.last(), core::Index{60});
  EXPECT_NE(log.find(core::Index{1}), nullptr);
  object_link(0) = LinkFaults();
  EXPECT_TRUE(world.run_until([this] { return log.find(core::Index{1}) == nullptr; }, kLimit));
}

TEST_F(RecoveryInvariantTest, ACreationIsNotAcknowledgedWithoutTheStores) {  // P27
  ASSERT_TRUE(start(0));
  object_link(0).is_hung = wal_link(0).is_hung = true;
  for (int attempt = 0; attempt < 2; ++attempt) {
    const auto created = client.create("/a");
    ASSERT_FALSE(created) << "attempt " << attempt;
    EXPECT_EQ(created.error().code, core::Errc::unknown);
  }
  object_link(0).is_hung = false;
  ASSERT_TRUE(client.create("/a"));
  ASSERT_EQ(lose_and_recover(), "");
  EXPECT_NE(view()->find("/a"), nullptr);
}

/// A started node with a topic and a transactional producer.
class RecoveryTransactionTest : public RecoveryInvariantTest {
 protected:
  void SetUp() override {
    node(0).options().kafka = "simulated:9092";
    ASSERT_TRUE(start(0));
    front.emplace(*node(0).engine(), 1);
    kafka::CreateTopicsRequest creation;
    creation.topics.push_back({.name = "t", .partitions = 1, .configs = {}});
    ASSERT_EQ(world.run(id, front->service.topics.create_topics(creation)).at(0).error,
              ErrorCode::none);
    const auto producer = world.run(id, front->transactions.begin({"p", 60'000}));
    ASSERT_EQ(producer.error, ErrorCode::none);
    who = {"p", producer.id, producer.epoch};
  }
  void TearDown() override { kill_all(); }

  ErrorCode add_partition() {
    const auto topics = world.run(id, front->transactions.join({who, {{"t", {0}}}}));
    return topics.at(0).partitions.at(0).second;
  }
  ErrorCode commit() { return world.run(id, front->transactions.end({who, true})); }

  const core::NodeId id = node(0).id();
  std::optional<KafkaFront> front;
  kafka::TransactionalProducer who;
};

TEST_F(RecoveryTransactionTest, ACommitIsNotAcknowledgedWithoutTheStores) {  // P27
  ASSERT_EQ(add_partition(), ErrorCode::none);
  object_link(0).is_hung = wal_link(0).is_hung = true;
  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_EQ(commit(), ErrorCode::coordinator_not_available);
  }
  EXPECT_EQ(world.run(id, front->transactions.begin({"q", 60'000})).error,
            ErrorCode::coordinator_not_available);
  object_link(0).is_hung = wal_link(0).is_hung = false;
  EXPECT_EQ(commit(), ErrorCode::none);
}

TEST_F(RecoveryTransactionTest, AnAddedPartitionIsNotAcknowledgedWithoutTheStores) {  // P27
  object_link(0).is_hung = wal_link(0).is_hung = true;
  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_EQ(add_partition(), ErrorCode::coordinator_not_available) << "attempt " << attempt;
  }
  object_link(0).is_hung = wal_link(0).is_hung = false;
  EXPECT_EQ(add_partition(), ErrorCode::none);
}

TEST_F(RecoveryTransactionTest, ATransactionWithoutRecordsIsStillOpenAfterARecovery) {  // P27
  ASSERT_EQ(add_partition(), ErrorCode::none);
  ASSERT_EQ(lose_and_recover(), "");
  front.emplace(*node(0).engine(), 2);
  EXPECT_EQ(world.run(id, front->transactions.end({.producer = who, .commits = false})),
            ErrorCode::none);
}

TEST_F(RecoveryInvariantTest, AnOldNodeDeletesNothingAfterARecovery) {  // P29
  node(0).options().node_timeout = seconds(60);
  ASSERT_TRUE(start(0));
  ASSERT_TRUE(client.create("/a"));
  ASSERT_TRUE(client.append("/a", "one"));
  world.run_for(seconds(3));
  wal_link(0).is_hung = true;  // The node does not see the seal.
  ASSERT_TRUE(recover());
  ASSERT_TRUE(node(0).is_up());
  EXPECT_FALSE(world.run(kClient, node(0).remove("/a")));
  EXPECT_THAT(node(0).last_error(), HasSubstr("has started a newer one"));
  world.run_for(seconds(3));
  wal_link(0).is_hung = false;
  ASSERT_TRUE(restart_on_new_database(0)) << node(0).last_error();
  EXPECT_EQ(client.text("/a"), "one");
}

TEST_F(RecoveryInvariantTest, AWalThatIsCreatedAfterARecoveryIsNeverUsed) {  // P29
  ASSERT_TRUE(start(0));
  ASSERT_TRUE(client.create("/a"));
  bool has_registered = false;
  log.on_entry = [&](const ports::LogEntry& entry) {
    if (has_registered || !std::holds_alternative<cluster::RegisterNode>(command_of(entry))) return;
    has_registered = true;
    world.pause(node(1).id());
  };
  node(1).start();
  ASSERT_TRUE(world.run_until([&] { return has_registered; }, kLimit));
  ASSERT_TRUE(recover());
  world.resume(node(1).id());
  EXPECT_FALSE(world.run_until([this] { return node(1).is_up(); }, seconds(5)));
  EXPECT_THAT(node(1).last_error(), HasSubstr("has started a newer one"));
  kill_all();
  EXPECT_TRUE(restart_on_new_database(0)) << node(0).last_error();
  EXPECT_TRUE(restart_on_new_database(1)) << node(1).last_error();
}

TEST_F(RecoveryInvariantTest, AStreamInUseDoesNotExpireBecauseItsUsesWereLost) {
  node(0).options().engine.least_slack_ms = 100;
  ASSERT_TRUE(start(0));
  StreamClient direct{world, timers, node(0)};  // `client` may pick the node that is not started.
  ASSERT_TRUE(direct.create("/a", 5));
  ASSERT_TRUE(direct.append("/a", "one"));
  for (int second = 0; second < 20; ++second) {
    world.run_for(seconds(1));
    ASSERT_EQ(direct.text("/a"), "one");
  }
  ASSERT_EQ(lose_and_recover(), "");
  world.run_for(seconds(3));
  EXPECT_EQ(direct.text("/a"), "one");
}

TEST_F(RecoveryInvariantTest, AnIdleClusterWritesNothingToTheArchive) {
  ASSERT_TRUE(start(0) && start(1));
  ASSERT_TRUE(client.create("/a"));
  ASSERT_TRUE(client.append("/a", "one"));
  world.run_for(seconds(5));
  const std::uint64_t puts = store.counters().archive_puts;
  ASSERT_GT(puts, 0u);
  world.run_for(seconds(60));
  EXPECT_EQ(store.counters().archive_puts, puts);
}

/// The number of records in all WALs, and of those that carry command log entries.
std::pair<std::size_t, std::size_t> count_wal_records(RecoveryWorld& at) {
  const auto opened = make_chains(at.store, at.timers, core::Random(1));
  const core::ClusterIdentity identity = at.node(0).proposer()->view()->nodes.cluster.identity;
  CHECK(at.world.run(kClient, opened->claim(identity, core::StoreId(), false)).has_value());
  ports::SharedWalStore& wals = *ports::as_shared(*opened);
  std::pair<std::size_t, std::size_t> counts;
  const auto count = [&counts](const ports::WalRecord& record) {
    counts.first += 1;
    if (stream::parse_wal_batch(record.payload, false).value().log_segment) counts.second += 1;
  };
  const auto listed = at.world.run(kClient, wals.list_all());
  for (const ports::ListedWal& wal : listed.value()) {
    if (!wal.is_removed) CHECK(at.world.run(kClient, wals.scan(wal.life, count)).has_value());
  }
  return counts;
}

TEST_F(RecoveryInvariantTest, NothingOfLevel8IsWrittenBeforeTheUpgradeIsFinalized) {  // P10
  const std::size_t first_new_command = stream::Command(stream::NoteArchived{}).index();
  log.on_entry = [&](const ports::LogEntry& entry) {
    EXPECT_LT(command_of(entry).index(), first_new_command) << "entry " << raw(entry.index);
  };
  node(0).options().newest_format = stream::feature::kLogArchive.level - 1;
  ASSERT_TRUE(start(0));
  node(0).crash();
  for (std::size_t i = 0; i < 2; ++i) {
    node(i).options().newest_format = stream::feature::kLogArchive.level;
    node(i).options().proposer.snapshot_entries = 30;
    ASSERT_TRUE(start(i));
  }
  const std::string large(100'000, 'x');  // Enough traffic to be reported at level 8.
  for (const char* name : {"/a", "/b", "/c"}) {
    ASSERT_TRUE(client.create(name));
    ASSERT_TRUE(client.append(name, name == std::string("/a") ? "one" : large));
    const auto [records, carrying] = count_wal_records(*this);
    EXPECT_GT(records, 0u);
    EXPECT_EQ(carrying, 0u);
    ASSERT_TRUE(world.run(kClient, node(0).transfer(name, node(1).id())));
    world.run_for(seconds(15));
  }
  ASSERT_TRUE(world.run(kClient, cluster.remove("/c")));
  ASSERT_EQ(view()->nodes.cluster.format_level, stream::feature::kLogArchive.level - 1);
  EXPECT_TRUE(log.snapshot().has_value());
  EXPECT_TRUE(view()->archive == stream::ArchiveState());
  EXPECT_TRUE(view()->backups == stream::BackupState());
  EXPECT_TRUE(view()->balance == stream::BalanceState());
  EXPECT_EQ(store.counters().archive_puts, 0u);
  const RecoveryProcess::Result refused = recover();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, core::Errc::not_found);
  EXPECT_EQ(count_objects("/generation/"), 0u);

  log.on_entry = [](const ports::LogEntry&) {};
  const stream::Command finalize =
      cluster::SetFormatLevel{.by = node(0).life(), .level = stream::feature::kLogArchive.level};
  ASSERT_TRUE(world.run(node(0).id(), node(0).proposer()->propose(finalize))->holds());
  ASSERT_TRUE(world.run_until([this] { return view()->archive.has_base(); }, seconds(5)));
  ASSERT_TRUE(client.append("/a", "two"));
  ASSERT_EQ(lose_and_recover(), "");
  ASSERT_TRUE(restart_on_new_database(1));
  world.run_for(seconds(5));
  EXPECT_EQ(client.text("/a"), "one two");
}

/// Records in a data object and in WALs, and entries in the archive and in WALs.
void fill(RecoveryWorld& at) {
  ASSERT_TRUE(at.start(0) && at.start(1));
  ASSERT_TRUE(at.client.create("/a"));
  ASSERT_TRUE(at.client.append("/a", "one"));
  at.world.run_for(milliseconds(300));
  ASSERT_TRUE(at.client.create("/b"));
  ASSERT_TRUE(at.client.append("/b", "other"));
  ASSERT_TRUE(at.client.append("/a", "two"));
  at.kill_all();
  at.world.run_for(milliseconds(10));
}

/// Kills a recovery before its `step`th step, and returns how many steps it took.
std::uint64_t recover_until(RecoveryWorld& at, std::uint64_t step) {
  const std::uint64_t first = at.world.steps();
  const auto process = std::make_shared<std::optional<RecoveryProcess>>(
      std::in_place, at.cluster.shared(), at.new_log, LogFaults());
  at.world.at_step(first + step, [process] { process->reset(); });
  CHECK(at.world.run_until([&process] { return !*process || (*process)->result(); }));
  process->reset();
  return at.world.steps() - first;
}

TEST(RecoveryKillTest, ARecoveryThatIsKilledAtAnyStepCanBeRunAgain) {  // P30
  RecoveryWorld whole;
  ASSERT_NO_FATAL_FAILURE(fill(whole));
  const std::uint64_t steps = recover_until(whole, 1'000'000);
  ASSERT_TRUE(whole.new_log.snapshot().has_value());
  const std::uint64_t stride =
      setting("SIM_STRIDE", std::max<std::uint64_t>(1, steps / setting("SIM_CRASHES", 150)));
  const std::uint64_t only = setting("SIM_STEP", 0);
  for (std::uint64_t step = only > 0 ? only : 1; step <= (only > 0 ? only : steps);
       step += stride) {
    SCOPED_TRACE("to repeat: SIM_STEP=" + std::to_string(step));
    RecoveryWorld at;
    ASSERT_NO_FATAL_FAILURE(fill(at));
    recover_until(at, step);
    const RecoveryProcess::Result report = at.recover();
    ASSERT_TRUE(report) << report.error().context;
    ASSERT_EQ(find_corruption(at.cluster.shared(), at.new_log), "");
    for (std::size_t i = 0; i < 2; ++i) {
      ASSERT_TRUE(at.restart_on_new_database(i)) << at.node(i).last_error();
    }
    ASSERT_TRUE(at.client.append("/a", "three"));
    ASSERT_EQ(at.client.text("/a"), "one two three");
    ASSERT_EQ(at.client.text("/b"), "other");
  }
}

}  // namespace recovery_invariant_test
}  // namespace
}  // namespace sim
