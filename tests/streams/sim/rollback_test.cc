#include <gmock/gmock.h>

#include "base/log/entry.h"
#include "streams/engine/audit/rollback_marker.h"
#include "streams/model/features.h"
#include "streams/model/object/data_object.h"
#include "streams/model/state/machine.h"
#include "tests/streams/sim/rollback_world.h"

// The command log loses its last entries (docs/internals/stream-safety.md). Unless a test says
// otherwise, no running node has seen the lost entries, so the stores are the only evidence.

namespace sim {
namespace {

using testing::HasSubstr;

class RollbackTest : public RollbackWorld {};

TEST_F(RollbackTest, RecordsOfAStreamWhoseCreationWasLostRefuseEveryNode) {
  never_upload(kFirst);
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  ASSERT_TRUE(client(kFirst).append("/a", "one"));
  crash_all_and_roll_back_to(before_last<stream::CreateStream>());
  for (const core::NodeId id : {kFirst, kSecond, kFirst}) {
    EXPECT_THAT(refusal_of(id), HasSubstr("write-ahead log of node 1 epoch 1 in sim://wal (it has "
                                          "records of stream ID 1, which"));
  }
  EXPECT_EQ(store.names(), stored);
  EXPECT_EQ(log.last(), kept);
  restore_newest_log();
  start(kFirst);
  EXPECT_EQ(client(kFirst).text("/a"), "one");
}

TEST_F(RollbackTest, AnObjectWhoseCommitWasLostRefusesTheStart) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  upload_and_trim(kFirst);
  crash_all_and_roll_back_to(before_last<stream::CommitObject>());
  for (const core::NodeId id : {kFirst, kSecond}) {
    EXPECT_THAT(refusal_of(id), HasSubstr(data_objects().at(0) + " (its commit is missing"));
  }
  expect_nothing_deleted();
  restore_newest_log();
  start(kFirst);
  EXPECT_EQ(client(kFirst).text("/a"), "one two");
}

TEST_F(RollbackTest, AnUncommittedObjectIsHarmlessWhileTheWalHasItsRecords) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  ASSERT_TRUE(client(kFirst).append("/a", "one"));
  wait_for_entry<stream::CommitObject>();
  crash_all_and_roll_back_to(before_last<stream::CommitObject>());
  const std::string uncommitted = data_objects().at(0);
  start(kSecond);
  EXPECT_TRUE(world.run_until([&] { return !store.find(uncommitted); }, seconds(20)));
  EXPECT_EQ(client(kSecond).text("/a"), "one");
}

TEST_F(RollbackTest, AMergedObjectWhoseSourcesAreGoneRefusesTheStart) {
  node(kFirst).options().engine.compact_count = 2;
  node(kFirst).options().newest_format = stream::feature::kLogArchive.level - 1;
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  upload_and_trim(kFirst);
  wait_for_entry<stream::ForgetObjects>();
  crash_all_and_roll_back_to(before_last<stream::CompactObjects>());
  ASSERT_EQ(data_objects().size(), 1u);
  EXPECT_THAT(refusal_of(kFirst),
              HasSubstr(data_objects().at(0) + " (its commit is missing, and it replaced object"));
  expect_nothing_deleted();
}

TEST_F(RollbackTest, TheArchiveShowsALostMergeWhoseSourcesAreGone) {
  node(kFirst).options().engine.compact_count = 2;
  node(kFirst).options().archive.interval = seconds(900);
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  upload_and_trim(kFirst);
  wait_for_entry<stream::ForgetObjects>();
  crash_all_and_roll_back_to(before_last<stream::CompactObjects>());
  ASSERT_EQ(data_objects().size(), 1u);
  EXPECT_THAT(refusal_of(kFirst), HasSubstr("log archive object"));
  expect_nothing_deleted();
}

TEST_F(RollbackTest, AnInterruptedMergeOfALostObjectIsNoRollbackAndItsCopyStays) {
  node(kFirst).options().engine.compact_count = 2;
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  upload_and_trim(kFirst);
  wait_for_entry<stream::CompactObjects>();
  crash_all_and_roll_back_to(before_last<stream::CompactObjects>());
  const std::vector<std::string> objects = data_objects();
  ASSERT_EQ(objects.size(), 3u);
  store.erase(objects.front());
  ASSERT_EQ(refusal_of(kFirst), "");
  EXPECT_TRUE(client(kFirst).append("/a", "three"));
  world.run_for(seconds(60));
  EXPECT_TRUE(store.find(objects.back()));
}

TEST_F(RollbackTest, TheOldOwnerIsRefusedWhenATransferWasLost) {
  never_upload(kSecond);
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  ASSERT_TRUE(client(kFirst).append("/a", "one"));
  start(kSecond);
  world.run_for(seconds(1));
  transfer("/a", kFirst, kSecond);
  ASSERT_TRUE(client(kSecond).append("/a", "two"));
  crash_all_and_roll_back_to(before_last<stream::TransferStream>());
  EXPECT_THAT(refusal_of(kFirst), HasSubstr("write-ahead log of node 2 epoch 1 in sim://wal (it "
                                            "has records of stream /a at epoch"));
  expect_nothing_deleted();
  restore_newest_log();
  start(kSecond);
  EXPECT_EQ(client(kSecond).text("/a"), "one two");
}

TEST_F(RollbackTest, TheWalOfANodeWhoseRegistrationWasLostRefusesTheOthers) {
  start(kFirst);
  start(kSecond);
  crash_all_and_roll_back_to(before_last<cluster::RegisterNode>());
  EXPECT_THAT(refusal_of(kFirst), HasSubstr("node 2 epoch 1 in sim://wal (that node and epoch"));
}

TEST_F(RollbackTest, AWalWhoseRecoveryWasLostIsNotReportedAsMissing) {
  start(kFirst);
  node(kFirst).stop();
  ASSERT_EQ(exit_of(kFirst), "");
  roll_back_to(before_last<cluster::RecoverLife>());
  const std::string refusal = refusal_of(kFirst);
  EXPECT_THAT(refusal, HasSubstr("it is marked as removed"));
  EXPECT_THAT(refusal, testing::Not(HasSubstr("abandon-wal")));
}

/// The first node holds the lease, is cut off before the entries that get lost, and keeps running.
class RollbackTakeoverTest : public RollbackTest {
 protected:
  void crash_others_and_roll_back_to(core::Index end) {
    node(kSecond).crash();
    node(kThird).crash();
    world.run_for(milliseconds(10));
    // The archive would stop the node before the takeover reaches the evidence under test.
    for (const std::string& name : store.names()) {
      if (name.starts_with("log/")) store.erase(name);
    }
    roll_back_unnoticed_to(end);
    cut_from_log(kFirst, false);
  }
};

TEST_F(RollbackTakeoverTest, ATakeoverStopsAtRecordsOfAnUnknownStream) {
  never_upload(kSecond);
  start(kFirst);
  start(kSecond);
  cut_from_log(kFirst, true);
  ASSERT_TRUE(client(kSecond).create("/a"));
  ASSERT_TRUE(client(kSecond).append("/a", "one"));
  crash_others_and_roll_back_to(before_last<stream::CreateStream>());
  EXPECT_THAT(exit_of(kFirst), HasSubstr("it has records of stream ID 1"));
  expect_nothing_deleted();
}

TEST_F(RollbackTakeoverTest, ATakeoverStopsAtRecordsWhoseStreamIdWasAssignedAgain) {
  never_upload(kSecond);
  start(kFirst);
  start(kSecond);
  cut_from_log(kFirst, true);
  ASSERT_TRUE(client(kSecond).create("/a"));
  ASSERT_TRUE(client(kSecond).append("/a", "one"));
  crash_others_and_roll_back_to(before_last<stream::CreateStream>());
  ASSERT_TRUE(client(kFirst).create("/b"));
  ASSERT_TRUE(client(kFirst).append("/b", "other"));
  EXPECT_THAT(exit_of(kFirst), HasSubstr("which the command log assigned to node 1 epoch 1"));
  expect_nothing_deleted();
}

TEST_F(RollbackTakeoverTest, ATakeoverStopsAtAnObjectWhoseCommitWasLost) {
  start(kFirst);
  start(kSecond);
  ASSERT_TRUE(client(kSecond).create("/a"));
  cut_from_log(kFirst, true);
  upload_and_trim(kSecond);
  crash_others_and_roll_back_to(before_last<stream::CommitObject>());
  EXPECT_THAT(exit_of(kFirst), HasSubstr(data_objects().at(0) + " (its commit is missing"));
  expect_nothing_deleted();
}

TEST_F(RollbackTakeoverTest, ATakeoverStopsAtAnObjectWhoseReservationWasLost) {
  node(kFirst).options().engine.orphan_interval = seconds(900);
  start(kFirst);
  start(kSecond);
  ASSERT_TRUE(client(kSecond).create("/a"));
  world.run_for(seconds(1));
  cut_from_log(kFirst, true);
  upload_and_trim(kSecond);
  crash_others_and_roll_back_to(before_last<stream::ReserveObjects>());
  EXPECT_THAT(exit_of(kFirst), HasSubstr(data_objects().at(0) + " (its ID was never reserved"));
  expect_nothing_deleted();
}

// Seed 266 of the simulation: the lost object looked like an orphan.
TEST_F(RollbackTakeoverTest, AnObjectIsFoundAfterItsIdWasUsedAndFreedAgain) {
  node(kFirst).options().engine.orphan_interval = seconds(900);
  node(kFirst).options().node_timeout = seconds(5);
  start(kFirst);
  start(kSecond);
  ASSERT_TRUE(client(kSecond).create("/a"));
  world.run_for(seconds(1));
  cut_from_log(kFirst, true);
  upload_and_trim(kSecond);
  crash_others_and_roll_back_to(before_last<stream::ReserveObjects>());
  const std::string evidence = data_objects().at(0) + " (its commit is missing";
  const core::Life survivor = node(kFirst).life();
  const std::vector<core::ObjectId> reused{core::ObjectId{1}};
  for (const stream::Command& command :
       {stream::Command(stream::ReserveObjects{survivor, 1, 0}),
        stream::Command(stream::AbandonObjects{survivor, reused}),
        stream::Command(stream::ForgetObjects{survivor, reused})}) {
    log.append({cmdlog::encode_entry(stream::Machine::kService, command)});
  }
  EXPECT_THAT(exit_of(kFirst), HasSubstr(evidence));
  EXPECT_THAT(refusal_of(kSecond), HasSubstr(evidence));
  expect_nothing_deleted();
}

TEST_F(RollbackTakeoverTest, TheOldOwnersStreamIsNotPlacedWhenATransferWasLost) {
  never_upload(kThird);
  for (const core::NodeId id : {kFirst, kSecond, kThird}) start(id);
  ASSERT_TRUE(client(kSecond).create("/a"));
  ASSERT_TRUE(client(kSecond).append("/a", "one"));
  world.run_for(seconds(1));
  cut_from_log(kFirst, true);
  transfer("/a", kSecond, kThird);
  ASSERT_TRUE(client(kThird).append("/a", "two"));
  const core::Index end = before_last<stream::TransferStream>();
  // The new owner looks alive for longer, so the old owner is taken over first.
  node(kSecond).crash();
  const core::Life new_owner = node(kThird).life();
  crash_others_and_roll_back_to(end);
  world.run_for(milliseconds(500));
  const stream::Command beat = cluster::Heartbeat{.life = new_owner};
  log.append({cmdlog::encode_entry(stream::Machine::kService, beat)});
  EXPECT_THAT(exit_of(kFirst), HasSubstr("write-ahead log of node 3 epoch 1"));
  EXPECT_EQ(before_last<stream::PlaceStreams>(), core::Index{0});
}

// ---- a running node has seen the lost entries

TEST_F(RollbackTest, ALostDeletionRefusesAllNodesUntilTheNewestLogIsBack) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  ASSERT_TRUE(world.run(kClient, node(kFirst).remove("/a")));
  world.run_for(seconds(1));
  const core::ClusterIdentity cluster_id = view(kFirst).nodes.cluster.identity;
  const core::Index newest = next(before_last<stream::ScheduleErasure>());  // Follows a deletion.
  const std::string marker =
      drivers::rollback_marker_name(cluster_id, {newest, log.find(newest)->checksum});
  roll_back_to(before_last<stream::DeleteStream>());
  EXPECT_THAT(exit_of(kFirst), HasSubstr("no longer has entry"));
  for (const core::NodeId id : {kFirst, kSecond}) EXPECT_THAT(refusal_of(id), HasSubstr(marker));
  restore_newest_log();
  start(kFirst);
  EXPECT_EQ(owner(kFirst, "/a"), core::NodeId{});
}

TEST_F(RollbackTest, NodesStartAgainWhenOnlyHeartbeatsWereLost) {
  start(kFirst);
  start(kSecond);
  cut_from_log(kSecond, true);  // It will read the commit and later heartbeats in one batch.
  ASSERT_TRUE(client(kFirst).create("/a"));
  ASSERT_TRUE(client(kFirst).append("/a", "one"));
  world.run_for(milliseconds(500));
  cut_from_log(kSecond, false);
  world.run_for(seconds(10));
  roll_back_to(next(before_last<stream::CommitObject>()));
  ASSERT_GT(lost.size(), 50u);
  for (const core::NodeId id : {kFirst, kSecond}) EXPECT_NE(exit_of(id), "");
  start(kFirst);
  start(kSecond);
  world.run_for(seconds(5));
  EXPECT_TRUE(node(kSecond).is_up());
  EXPECT_EQ(client(kFirst).text("/a"), "one");
}

TEST_F(RollbackTest, ANodeThatSawNothingStopsAtAnotherNodesMarker) {
  for (const core::NodeId id : {kFirst, kSecond}) node(id).options().node_timeout = seconds(900);
  start(kFirst);
  start(kSecond);
  cut_from_log(kSecond, true);
  ASSERT_TRUE(client(kFirst).create("/a"));
  roll_back_unnoticed_to(before_last<stream::CreateStream>());
  cut_from_log(kSecond, false);
  EXPECT_THAT(exit_of(kSecond), HasSubstr("rollback marker clusters/"));
}

TEST_F(RollbackTest, ANodeExitsAndReportsItWhenItCannotStoreTheMarker) {
  start(kFirst);
  ASSERT_TRUE(client(kFirst).create("/a"));
  cluster.find(kFirst)->objects().faults().is_cut = true;
  roll_back_to(before_last<stream::CreateStream>());
  world.run_for(seconds(5));
  EXPECT_THAT(exit_of(kFirst), HasSubstr("no longer has entry"));
  EXPECT_TRUE(said("could not store the rollback marker"));
}

TEST(RollbackMarkerTest, TheNameIsAStoredFormat) {
  const core::ClusterIdentity cluster{1, 2};
  const std::string name = "clusters/00000000000000010000000000000002/rollback/42-00000000000000ff";
  const drivers::LogPosition position{core::Index{42}, 0xff};
  EXPECT_EQ(drivers::rollback_marker_name(cluster, position), name);
  EXPECT_EQ(drivers::parse_rollback_marker_name(cluster, name), position);
  EXPECT_FALSE(drivers::parse_rollback_marker_name(cluster, name + ".bak"));
  EXPECT_FALSE(drivers::parse_rollback_marker_name({1, 3}, name));
}

// ---- no rollback

TEST_F(RollbackTest, ALaggingNodeStartsWhileAnotherCreatesStreams) {
  for (const core::NodeId id : {kFirst, kSecond}) {
    node(id).options().heartbeat_interval = seconds(60);  // No heartbeat ends the scan early.
    node(id).options().node_timeout = seconds(900);
  }
  start(kFirst);
  cluster.find(kSecond)->wal_objects().faults().delay = milliseconds(100);
  LogFaults slow;
  slow.least_latency = slow.most_latency = milliseconds(600);
  node(kSecond).set_log_faults(slow);
  node(kSecond).start();
  for (int i = 0; i < 400 && node(kSecond).state() == StreamNode::State::starting; ++i) {
    const std::string name = "/" + std::to_string(i);
    if (client(kFirst).create(name)) (void)client(kFirst).append(name, "x");
    world.run_for(milliseconds(100));
  }
  EXPECT_TRUE(node(kSecond).is_up()) << node(kSecond).last_error();
}

TEST_F(RollbackTest, AnOrphanThatCannotBeReadIsKeptAndReportedOnce) {
  start(kFirst);
  const std::string name = name_of(stream::DataObject{view(kFirst).nodes.cluster.identity,
                                                      node(kFirst).life(), core::ObjectId{0}});
  std::vector<core::Bytes> content{core::Bytes(std::string("unknown"))};
  ASSERT_TRUE(world.run(kClient, store.put_if_absent(name, std::move(content))));
  world.run_for(seconds(20));
  EXPECT_TRUE(store.find(name));
  EXPECT_THAT(lines, testing::Contains(HasSubstr("keeping uncommitted object " + name)).Times(1));
}

TEST_F(RollbackTest, ANewClusterWarnsOfAnotherOneInItsObjectStore) {
  start(kFirst);
  EXPECT_FALSE(said("already holds cluster"));
  const std::string old_cluster = text_of(view(kFirst).nodes.cluster.identity);
  crash_all_and_roll_back_to(core::Index{0});
  start(kFirst);
  EXPECT_TRUE(said("already holds cluster " + old_cluster));
  expect_nothing_deleted();
}

}  // namespace
}  // namespace sim
