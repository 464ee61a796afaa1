#include <optional>
#include <string>

#include "streams/model/backup/backup_cut.h"
#include "streams/model/backup/backup_rules.h"
#include "streams/model/features.h"
#include "tests/streams/model/state/apply_world.h"

namespace stream {
namespace backup_test {
namespace {

class BackupApplyTest : public ApplyTest {
 protected:
  BackupApplyTest() { state.nodes.cluster.format_level = feature::kBackups.level; }

  /// Applies the command as the next entry, and passes it to the cut.
  Outcome entry(const Command& command) {
    const Outcome outcome = run(command);
    state.applied = next(state.applied);
    if (cut) cut->follow(command, state);
    return outcome;
  }
  core::Index begin(Life life = kLife) {
    const Outcome outcome = entry(BeginBackup{life, 1'000});
    EXPECT_EQ(outcome.verdict, Verdict::applied);
    cut.emplace(state);
    return core::Index{outcome.value};
  }
  void report_all(core::Index backup) {
    for (const Life life : {kLife, kOther}) {
      EXPECT_EQ(entry(ReportBackupCut{life, backup}).verdict, Verdict::applied);
    }
  }
  ObjectId reserve_entry() { return ObjectId{entry(ReserveObjects{.life = kLife}).value}; }
  bool is_held(ObjectId id) { return is_held_for_backup(state, id, *state.objects.find(id)); }
  const View& finished() {
    EXPECT_TRUE(cut->is_complete()) << cut->failure();
    bool is_done = false;
    while (!is_done) is_done = cut->drop_unused_objects(1);
    EXPECT_EQ(broken_invariant(cut->view()), "");
    return cut->view();
  }
  static CompletedBackup completed(std::string id) {
    return {.id = std::move(id), .location = "/backups", .began_ms = 1'000};
  }

  std::optional<BackupCut> cut;
};

TEST_F(BackupApplyTest, TheCommandsNeedTheArchiveFormat) {
  state.nodes.cluster.format_level = feature::kBackups.level - 1;
  EXPECT_EQ(refused(BeginBackup{kLife}), Verdict::invalid);
  EXPECT_EQ(refused(ReportBackupCut{kLife}), Verdict::invalid);
  EXPECT_EQ(refused(EndBackup{kLife}), Verdict::invalid);
}

TEST_F(BackupApplyTest, AnUnrecoveredWalPreventsABackup) {
  ASSERT_TRUE(entry(cluster::FenceSelf{kOther}).holds());
  EXPECT_EQ(refused(BeginBackup{kLife}), Verdict::changed_since);
  EXPECT_NE(why_backup_must_wait(state).find("node 2 at epoch 1"), std::string::npos);
}

TEST_F(BackupApplyTest, SkippedWalsAndCorruptStreamsNeedTheLossFormat) {
  ASSERT_TRUE(entry(cluster::FenceSelf{kOther}).holds());
  EXPECT_TRUE(plan_skipped_wals(state, true).empty());
  EXPECT_EQ(refused(BeginBackup{kLife, 0, {kOther}}), Verdict::invalid);
  EXPECT_EQ(refused(ReportBackupCut{kLife, {}, "", {core::StreamId{1}}}), Verdict::invalid);

  state.nodes.cluster.format_level = feature::kPartialBackups.level;
  EXPECT_EQ(refused(BeginBackup{kLife, 0, plan_skipped_wals(state, false)}),
            Verdict::changed_since);
  const core::Index backup{entry(BeginBackup{kLife, 0, plan_skipped_wals(state, true)}).value};
  EXPECT_EQ(state.backups.running.at(backup).pending, std::vector<Life>{kLife});
  const std::vector<core::StreamId> too_many(kMaxBackupCorruptStreams + 1);
  EXPECT_EQ(refused(ReportBackupCut{kLife, backup, "", too_many}), Verdict::invalid);
}

TEST_F(BackupApplyTest, OneBackupIsCutAtATimeAndTheRunningOnesAreLimited) {
  for (std::size_t i = 0; i < kMaxRunningBackups; ++i) {
    const core::Index backup = begin();
    EXPECT_EQ(pending_backup_of(state, kOther), backup);
    EXPECT_EQ(refused(BeginBackup{kOther}), Verdict::changed_since);
    report_all(backup);
    EXPECT_EQ(pending_backup_of(state, kOther), std::nullopt);
  }
  EXPECT_EQ(refused(BeginBackup{kOther}), Verdict::changed_since);

  ASSERT_TRUE(entry(cluster::RecoverLife{kLife, kLife}).holds());
  ASSERT_TRUE(entry(cluster::FenceSelf{kLife}).holds());
  begin(kOther);
  EXPECT_EQ(state.backups.running.size(), 1u);
}

TEST_F(BackupApplyTest, AReportCountsOnceAndAFailureEndsTheBackup) {
  const core::Index backup = begin();
  EXPECT_EQ(refused(ReportBackupCut{kLife, next(backup)}), Verdict::not_found);
  EXPECT_EQ(refused(ReportBackupCut{kLife, backup, std::string(kMaxBackupTextBytes + 1, 'x')}),
            Verdict::invalid);
  entry(ReportBackupCut{kLife, backup});
  EXPECT_EQ(refused(ReportBackupCut{kLife, backup, "late"}), Verdict::redundant);
  entry(ReportBackupCut{kOther, backup, "a stream is corrupt"});
  EXPECT_TRUE(state.backups.running.empty());
  EXPECT_EQ(cut->failure(), "node 2: a stream is corrupt");
}

TEST_F(BackupApplyTest, OnlyTheCoordinatorCompletesABackupAndOnlyAfterAllReports) {
  const core::Index backup = begin();
  EXPECT_EQ(refused(EndBackup{kLife, backup, completed("a")}), Verdict::invalid);
  report_all(backup);
  EXPECT_EQ(refused(EndBackup{kOther, backup}), Verdict::invalid);
  EXPECT_EQ(refused(EndBackup{kLife, backup, completed("")}), Verdict::invalid);
  EXPECT_EQ(refused(EndBackup{kLife, backup, completed(std::string(kMaxBackupIdBytes + 1, 'x'))}),
            Verdict::invalid);
  EXPECT_EQ(backup_age_ms(state, 3'000), std::nullopt);
  EXPECT_EQ(entry(EndBackup{kLife, backup, completed("a")}).verdict, Verdict::applied);
  EXPECT_EQ(refused(EndBackup{kLife, backup, completed("a")}), Verdict::redundant);
  EXPECT_EQ(backup_age_ms(state, 3'000), 2'000);
  EXPECT_EQ(backup_age_ms(state, 0), 0);
}

TEST_F(BackupApplyTest, ABackupFromTheFutureDoesNotCountForTheAge) {
  state.backups.completed = {completed("a"), completed("b")};
  state.backups.completed.front().began_ms = 86'400'000;
  EXPECT_EQ(backup_age_ms(state, 3'000), 2'000);
}

TEST_F(BackupApplyTest, OnlyTheNewestCompletedBackupsAreRemembered) {
  for (std::size_t i = 0; i <= kMaxCompletedBackups; ++i) {
    const core::Index backup = begin();
    report_all(backup);
    entry(EndBackup{kLife, backup, completed(std::to_string(i))});
  }
  EXPECT_EQ(state.backups.completed.size(), kMaxCompletedBackups);
  EXPECT_EQ(state.backups.completed.front().id, "1");
}

TEST_F(BackupApplyTest, OnlyObjectsThatTheCutMayContainAreHeld) {
  const StreamId old = create_open("old");
  const StreamId id = create_open("a");
  const ObjectId doomed_before = write(old, 1);
  const ObjectId before = write(id, 1);
  remove(old);
  const core::Index backup = begin();
  const ObjectId for_cut = write(id, 2);
  report_all(backup);
  const ObjectId after = write(id, 3);
  remove(id);
  EXPECT_FALSE(is_held(doomed_before));
  EXPECT_TRUE(is_held(before));
  EXPECT_TRUE(is_held(for_cut));
  EXPECT_FALSE(is_held(after));
  entry(cluster::FenceSelf{kLife});
  EXPECT_FALSE(is_held(before));
}

TEST_F(BackupApplyTest, TheCutHasTheCommitsOfANodeUpToItsReport) {
  const StreamId id = create_open("a");
  const ObjectId in_flight = reserve();
  reserve();
  const core::Index backup = begin();
  entry(commit_of(id, in_flight, 0, 5));
  entry(commit_of(id, in_flight, 0, 5));
  const ObjectId rejected = reserve_entry();
  CommitObject stale = commit_of(id, rejected, 5, 7);
  stale.streams[0].epoch = Epoch{99};
  EXPECT_EQ(entry(stale).verdict, Verdict::changed_since);
  entry(AbandonObjects{kLife, {rejected}});
  entry(stale);
  entry(commit_of(id, reserve_entry(), 5, 8));
  entry(ReportBackupCut{kLife, backup});
  entry(commit_of(id, reserve_entry(), 8, 9));
  entry(CreateStream{.life = kLife, .name = "later"});
  entry(ReportBackupCut{kOther, backup});

  const View& view = finished();
  EXPECT_EQ(view.applied, backup);
  EXPECT_EQ(view.find(id)->end, 8u);
  EXPECT_EQ(view.streams.size(), 1u);
  EXPECT_EQ(view.objects.size(), 2u);
  EXPECT_TRUE(view.backups.running.empty());
}

TEST_F(BackupApplyTest, AStreamThatIsDeletedAfterTheBarrierKeepsItsRecordsAndItsEnd) {
  const StreamId id = create_open("a");
  const core::Index backup = begin();
  const ObjectId object = reserve_entry();
  CommitObject commit = commit_of(id, object, 0, 5);
  commit.streams[0].epoch = Epoch{};
  entry(DeleteStream{kLife, id});
  entry(commit);
  entry(CommitObject{.life = kLife, .streams = {{.stream = id, .ended = StreamEnd{.offset = 5}}}});
  report_all(backup);
  EXPECT_TRUE(is_held(object));
  const StreamRow* kept = finished().find(id);
  ASSERT_NE(kept, nullptr);
  EXPECT_EQ(kept->end, 5u);
  EXPECT_TRUE(kept->ended.has_value());
}

TEST_F(BackupApplyTest, TheCutFailsAtAGapInItsRecords) {
  const StreamId id = create_open("a");
  begin();
  const CommitObject commit = commit_of(id, reserve_entry(), 3, 5);
  entry(DeleteStream{kLife, id});
  entry(commit);
  EXPECT_NE(cut->failure().find("does not continue"), std::string::npos);
}

TEST_F(BackupApplyTest, TheCutFailsIfAPendingNodeEnds) {
  begin();
  entry(cluster::RegisterNode{.node = kOther.node, .address = "http://n"});
  EXPECT_NE(cut->failure().find("node 2 stopped or restarted"), std::string::npos);
}

TEST_F(BackupApplyTest, TheCutFailsIfEntriesAreSkipped) {
  const core::Index backup = begin();
  state.applied = next(state.applied);
  report_all(backup);
  EXPECT_FALSE(cut->is_complete());
  EXPECT_NE(cut->failure().find("skipped entries"), std::string::npos);
}

TEST(BackupFailureTest, TheReasonsOfEarlierReleasesAreRecognized) {
  EXPECT_EQ(decode_backup_failure("node 2: no space to upload its records: disk full"),
            BackupFailure::lacks_space);
  EXPECT_EQ(decode_backup_failure("failed: a newer backup to the same location began"),
            BackupFailure::superseded);
  EXPECT_EQ(decode_backup_failure("node 1 at epoch 2 is not recovered yet and may have records"),
            BackupFailure::awaits_wal);
  EXPECT_EQ(decode_backup_failure("its client began another attempt"), BackupFailure::other);
}

}  // namespace
}  // namespace backup_test
}  // namespace stream
