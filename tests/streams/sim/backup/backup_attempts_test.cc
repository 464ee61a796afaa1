#include <gmock/gmock.h>

#include "streams/model/features.h"
#include "tests/streams/sim/backup/backup_site.h"

namespace sim {
namespace backup_attempts_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr core::NodeId kOlderCommand{50};

/// Two nodes that upload only for a backup. The second owns the streams "a" and "b".
class BackupAttemptsTest : public StreamClusterWorld {
 protected:
  void start_cluster(std::uint32_t level = cluster::kNewestFormat) {
    for (const core::NodeId id : {kFirst, kSecond}) {
      node(id).options().engine.upload_interval = std::chrono::hours(1);
      node(id).options().engine.compact_count = 3;
      node(id).options().newest_format = level;
      start(id);
    }
    for (const std::string name : {"a", "b"}) {
      ASSERT_TRUE(any.create(name));
      world.run_for(seconds(1));
      if (owner(kFirst, name) != kSecond) transfer(name, kFirst, kSecond);
    }
    for (const std::string name : {"a", "b"}) ASSERT_TRUE(any.append(name, name + "0"));
  }
  void TearDown() override {
    world.kill(kClient);
    for (const core::NodeId id : {kFirst, kSecond}) node(id).crash();
  }

  std::string failure_within(core::Time limit, BackupSite& to) {
    const core::Time began = world.now();
    const auto backup = to.back_up();
    EXPECT_LE(world.now() - began, limit);
    EXPECT_THAT(view(kFirst).backups.running, IsEmpty());
    return backup ? "no failure" : backup.error().context;
  }
  stream::DataObject object_of(const std::string& name) {
    const core::ObjectId id = view(kFirst).find(name)->extents.at(0).object;
    return {view(kFirst).nodes.cluster.identity, view(kFirst).objects.find(id)->life, id};
  }
  void corrupt_wal_of(const std::string& name) {
    drivers::EngineContext& context = node(kSecond).engine()->context();
    const core::StreamId id = *view(kSecond).names.find(name);
    context.active.set_aside(*context.active.find(id), "bad checksum");
    context.damaged_streams.insert(id);
  }

  StreamClient any{world, timers, cluster};
  BackupClient backups{world};
  BackupSite site{cluster, backups, "/to"};
  BackupSite other{cluster, backups, "/other"};
  RestoredNode copy{world, core::NodeId{10}};
  StreamClient restored{world, timers, copy.process()};
};

TEST_F(BackupAttemptsTest, ACutThatStallsEndsAtTheTimeoutAndReleasesItsHold) {
  start_cluster();
  cluster.find(kSecond)->objects().faults().out_of_reach = "data/";
  EXPECT_THAT(failure_within(site.timeout + seconds(1), site), HasSubstr("within --timeout"));
}

TEST_F(BackupAttemptsTest, AFullStoreFailsEachBackupAtOnce) {
  start_cluster();
  store.faults().is_full = true;
  for (int i = 0; i < 8; ++i) EXPECT_THAT(failure_within(seconds(2), site), HasSubstr("no space"));
}

TEST_F(BackupAttemptsTest, AnOutageOrAnEmptyMountPointIsNotDamage) {
  start_cluster();
  ASSERT_TRUE(site.back_up());
  store.faults().unreadable = 100;
  EXPECT_NE(failure_within(seconds(25), other), "no failure");
  EXPECT_FALSE(site.repair());
  store.faults().unreadable = 0;
  const stream::DataObject object = object_of("a");
  store.erase(name_of(object));
  store.erase(core::marker_name(object.cluster, core::StoreKind::objects));
  EXPECT_NE(failure_within(seconds(25), other), "no failure");
  EXPECT_FALSE(site.repair());
  EXPECT_FALSE(store.find(name_of(object)));
}

TEST_F(BackupAttemptsTest, OfTwoBackupsToOnePlaceTheNewerFinishesOnAnyCoordinator) {
  start_cluster();
  for (const std::size_t second_node : {0u, 1u}) {
    ASSERT_TRUE(any.append("a", "more"));
    site.store.faults().slow_writes = 100;
    BackupSite::Outcome older;
    BackupSite::Outcome newer;
    world.spawn(kOlderCommand, site.run_backup(0, older));
    world.run_for(milliseconds(500));
    world.pause(kOlderCommand);
    world.spawn(kClient, site.run_backup(second_node, newer));
    world.run_for(seconds(3));
    world.resume(kOlderCommand);
    ASSERT_TRUE(world.run_until([&] { return older && newer; }, seconds(20)));
    world.kill(kOlderCommand);
    ASSERT_TRUE(*newer && !*older);
    EXPECT_THAT(older->error().context, HasSubstr("a newer backup to the same location"));
  }
}

TEST_F(BackupAttemptsTest, BelowTheLossFormatABackupStartsTheUploadOfACrashedNode) {
  start_cluster(stream::feature::kPartialBackups.level - 1);
  node(kSecond).crash();
  start(kSecond);
  ASSERT_TRUE(site.back_up());
  ASSERT_TRUE(copy.start(site.repository, "", false));
  EXPECT_EQ(restored.text("a"), "a0");
}

TEST_F(BackupAttemptsTest, BelowTheLossFormatACorruptWalFailsTheBackupAndNamesTheRemedy) {
  start_cluster(stream::feature::kPartialBackups.level - 1);
  corrupt_wal_of("a");
  const std::string failure = failure_within(seconds(25), site);
  EXPECT_THAT(failure, HasSubstr("node 2: bad checksum"));
  EXPECT_THAT(failure, HasSubstr("finalize-upgrade"));
}

TEST_F(BackupAttemptsTest, ACorruptWalCostsOnlyItsStream) {
  start_cluster();
  corrupt_wal_of("a");
  EXPECT_THAT(site.back_up().value().missing, ElementsAre(stream::MissingRecords{"a", 0}));
  EXPECT_EQ(view(kFirst).backups, stream::BackupState());
  ASSERT_TRUE(copy.start(site.repository, "", true));
  EXPECT_EQ(restored.text("b"), "b0");
  EXPECT_TRUE(copy.process().proposer()->view()->find("a")->loss.has_value());
  EXPECT_FALSE(copy.process().proposer()->view()->find("b")->loss.has_value());
}

TEST_F(BackupAttemptsTest, AWalThatIsNotRecoveredByTheTimeoutIsLeftOut) {
  start_cluster();
  ASSERT_TRUE(site.back_up());
  ASSERT_TRUE(any.append("a", "a1"));
  cluster.find(kFirst)->wal_objects().faults().out_of_reach = "/2/";
  node(kSecond).crash();
  const core::Time began = world.now();
  EXPECT_THAT(site.back_up().value().missing,
              ElementsAre(stream::MissingRecords{"a", 1}, stream::MissingRecords{"b", 1}));
  EXPECT_GE(world.now() - began, site.timeout);
}

TEST_F(BackupAttemptsTest, RepairRebuildsTheUnchangedStreamsOfALaterMerge) {
  start_cluster();
  ASSERT_TRUE(site.back_up());
  ASSERT_TRUE(any.append("a", "a1"));
  ASSERT_TRUE(site.back_up());
  ASSERT_TRUE(any.append("b", "b1"));
  ASSERT_TRUE(other.back_up());
  ASSERT_TRUE(
      world.run_until([&] { return view(kFirst).find("a")->extents.size() == 1; }, seconds(9)));
  store.erase(name_of(object_of("a")));
  EXPECT_THAT(site.repair().value().unrepaired.at(0).ranges,
              ElementsAre(stream::LostRange{"b", 0, 2}));
  EXPECT_EQ(other.repair().value().repaired.size(), 1u);
  EXPECT_THAT(site.back_up().value().missing, IsEmpty());
  ASSERT_TRUE(copy.start(site.repository, "", false));
  EXPECT_EQ(restored.text("a") + ", " + restored.text("b"), "a0 a1, b0 b1");
}

TEST_F(BackupAttemptsTest, ANodeKeepsAnIntactObjectAndRefusesAWrongReplacement) {
  start_cluster();
  ASSERT_TRUE(site.back_up());
  const stream::DataObject object = object_of("a");
  drivers::BackupCoordinator& coordinator = backups.coordinator_of(*node(kFirst).node());
  std::string wrong(store.find(name_of(object))->view());
  wrong[70] ^= 1;
  for (const bool is_intact : {true, false}) {
    if (!is_intact) store.flip(name_of(object), 80);
    const auto before = store.find(name_of(object));
    ASSERT_TRUE(coordinator.repairer().receive({7, object.id, 0, wrong}));
    EXPECT_EQ(world.run(kFirst, coordinator.repairer().apply({7, object.id, true})).has_value(),
              is_intact);
    EXPECT_EQ(store.find(name_of(object)), before);
  }
  EXPECT_FALSE(coordinator.repairer().receive({8, object.id, 5, "a gap"}));
  ASSERT_TRUE(coordinator.repairer().receive({8, object.id, 0, "of a killed client"}));
  world.run_for(seconds(32));
  EXPECT_FALSE(coordinator.repairer().has_uploads());
}

}  // namespace
}  // namespace backup_attempts_test
}  // namespace sim
