#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/backup/volume_backup.h"
#include "containers/model/volume_backups/backup_job_plan.h"
#include "containers/model/volume_backups/backup_settings.h"
#include "containers/model/volume_backups/quotas.h"
#include "containers/model/volume_backups/restore_choice.h"
#include "containers/model/volumes/volume_removal.h"
#include "tests/containers/support/container_world.h"

namespace container::volume_backups_test {
namespace {

using cmdlog::Verdict;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr core::WallMs kHour = 3'600'000;
constexpr core::WallMs kDay = 24 * kHour;
constexpr core::WallMs kSetUp = 100 * kDay + 12 * kHour;
constexpr core::WallMs kFirstSlot = 101 * kDay + 3 * kHour;

template <class T>
std::string refusal_of(const core::Result<T>& result) {
  return result ? "(accepted)" : result.error().context;
}

/// The stack `shop` has two volumes on the cephfs drive, and one on node a.
class VolumeBackupsTest : public testing::Test {
 protected:
  VolumeBackupsTest() {
    world.upgrade();
    NodeFacts facts = state().nodes.at(core::NodeId{3}).facts;
    facts.drives.at("shared").client = "10.0.0.3:0/1";
    world.apply(AttachMount{world.life(3), "shared", "10.0.0.3:0/1"});
    world.apply(DescribeNode{world.life(3), facts});
    StackSpec spec = tests::stack({tests::writer("db", "shop/db/data"),
                                   tests::writer("files", "shop/files"), tests::service("web")});
    spec.volumes = {{"data", {}}};
    spec.services.at("web").mounts = {{MountKind::volume, "data", "", "/data", false, ""}};
    world.deploy("shop", spec);
    world.place("shop.db.1", 1);
    world.place("shop.files.1", 2);
    world.place("shop.web.1", 1);
    world.apply(ReportVolumes{world.life(1), state().applied, state().volumes.rows});
    world.apply(SetVolumeBackupSettings{{"/nas", std::string(64, 'a')}, core::Index{}, kSetUp});
  }

  const State& state() const { return world.state(); }

  void choose(const BackupRule& rule) {
    world.apply(SetVolumePolicy{.volume = local.name, .backup = rule, .at_ms = kSetUp});
  }

  VolumeJob plan(const std::string& volume) const {
    return plan_backup_job(state(), backup_group_of(state(), volume, "").value()).value();
  }

  core::Index begin(VolumeJob job) {
    job.token = std::to_string(core::raw(state().applied));
    return core::Index{world.apply(BeginVolumeJob{job, state().applied})};
  }

  CompleteVolumeBackup completion(core::Index id, core::WallMs at_ms) const {
    const std::size_t count = state().volume_jobs.at(id).transfers.size();
    return {id, 0, std::string(64, 'a'), std::vector(count, SavedSnapshot{"0000000a", at_ms, 1})};
  }

  void back_up(const std::string& volume, core::WallMs at_ms) {
    const core::Index id = begin(plan(volume));
    world.apply(completion(id, at_ms));
    world.apply(EndVolumeJob{.job = id});
  }

  void confirm_stops() {
    while (!state().leaving.empty()) {
      const auto [run, row] = *state().leaving.begin();
      world.apply(ConfirmStopped{state().nodes.at(row.node).life(row.node), run, row.withdrawn});
    }
  }

  BackupHealth health(const VolumeKey& key, core::WallMs now_ms) const {
    return backup_status_of(state(), key, now_ms).health;
  }

  VolumeSnapshot snapshot(const std::string& id, const VolumeKey& key, core::WallMs at_ms,
                          std::uint32_t set_size = 1) const {
    return {id,    key.name, key.node, "shop", core::text_of(state().cluster.identity),
            at_ms, set_size};
  }

  Words chosen_ids(const RestoreSelection& selection,
                   const std::vector<VolumeSnapshot>& snapshots) const {
    const auto choice = choose_restore(state(), selection, snapshots, kSetUp);
    if (!choice) return {choice.error().context};
    Words ids;
    for (const auto& group : choice->groups) {
      for (const RestoreItem& item : group) ids.push_back(item.snapshot.id);
    }
    return ids;
  }

  tests::ContainerWorld world;
  const VolumeKey db{"drive:shared/shop/db/data", ""};
  const VolumeKey files{"drive:shared/shop/files", ""};
  const VolumeKey local{"shop_data", "a"};
};

TEST_F(VolumeBackupsTest, AStacksVolumesOnCephShareOneSnapshotAndALocalOneNeedsAChoice) {
  EXPECT_THAT(backup_groups(state()),
              ElementsAre(BackupGroup{{BackupMethod::snapshot}, {db, files}}));
  EXPECT_THAT(refusal_of(backup_group_of(state(), local.name, "")), HasSubstr("method is unset"));
  EXPECT_THAT(warnings_of(volume_backup_problems(state(), kSetUp)),
              ElementsAre(HasSubstr("not backed up: shop_data")));
  choose({BackupMethod::none});
  EXPECT_THAT(warnings_of(volume_backup_problems(state(), kSetUp)), IsEmpty());

  const VolumeJob job = plan(files.name);
  EXPECT_TRUE(job.is_live);
  EXPECT_EQ(drive_snapshot_of(state(), core::Index{9}, job).directory, "shop");
  const SnapshotWriters writers{{core::NodeId{1}, {world.run_of("shop.db.1")}},
                                {core::NodeId{2}, {world.run_of("shop.files.1")}}};
  EXPECT_EQ(snapshot_writers(state(), job), writers);
}

TEST_F(VolumeBackupsTest, ACleanupSparesLaterSnapshotsAndThoseOfTheOperator) {
  const VolumeJob job = plan(db.name);
  const DriveSnapshot ended = drive_snapshot_of(state(), core::Index{99}, job);
  EXPECT_TRUE(is_leftover_snapshot(ended.name, ended));
  EXPECT_TRUE(is_leftover_snapshot(drive_snapshot_of(state(), core::Index{9}, job).name, ended));
  EXPECT_TRUE(is_leftover_snapshot("clouduler-backup-ffffffffffffffff.1-5.1", ended));
  EXPECT_FALSE(is_leftover_snapshot(drive_snapshot_of(state(), core::Index{100}, job).name, ended));
  EXPECT_FALSE(is_leftover_snapshot("before-upgrade", ended));
}

TEST_F(VolumeBackupsTest, ABackupIsDueAtItsTimeAndOverdueAnIntervalLater) {
  EXPECT_FALSE(next_due_backup(state(), kFirstSlot - 1));
  EXPECT_TRUE(next_due_backup(state(), kFirstSlot));
  EXPECT_EQ(health(db, kFirstSlot + kDay - 1), BackupHealth::pending);
  EXPECT_EQ(health(db, kFirstSlot + kDay), BackupHealth::overdue);

  world.apply(FailVolumeBackup{{db, files}, "no route", kFirstSlot});
  EXPECT_EQ(health(db, kFirstSlot), BackupHealth::failed);
  EXPECT_FALSE(next_due_backup(state(), kFirstSlot + 599'999));
  EXPECT_TRUE(next_due_backup(state(), kFirstSlot + 600'000));

  back_up(db.name, kFirstSlot + kHour);
  EXPECT_EQ(health(db, kFirstSlot + 2 * kDay - 1), BackupHealth::ok);
  EXPECT_EQ(backup_status_of(state(), db, kFirstSlot + kHour).due_ms, kFirstSlot + kDay);
  EXPECT_THAT(warnings_of(volume_backup_problems(state(), kFirstSlot + 2 * kDay)).at(0),
              HasSubstr("overdue"));
}

TEST_F(VolumeBackupsTest, AStoppedServiceStartsAgainBeforeRetentionAndOneBackupRunsAtATime) {
  choose({BackupMethod::stop});
  VolumeJob other = plan(db.name);
  other.token = "other";
  const core::Index id = begin(plan(local.name));
  EXPECT_EQ(world.row("shop.web.1").node, core::NodeId{});
  confirm_stops();
  EXPECT_EQ(world.run(world.placing("shop.web.1", 1)).verdict, Verdict::changed_since);
  world.apply(completion(id, kSetUp));
  world.place("shop.web.1", 1);
  EXPECT_EQ(world.run(BeginVolumeJob{other, state().applied}).verdict, Verdict::changed_since);
  world.apply(EndVolumeJob{.job = id, .why = "an operator cancelled it"});
  EXPECT_EQ(health(local, kSetUp), BackupHealth::ok);
}

TEST_F(VolumeBackupsTest, ACommandWithoutAWriterBecomesAStop) {
  choose({BackupMethod::command, {"dump"}});
  EXPECT_EQ(find_command_run(state(), plan(local.name)), world.run_of("shop.web.1"));
  world.apply(SetStopped{"shop"});
  confirm_stops();
  EXPECT_FALSE(plan(local.name).is_live);
}

TEST_F(VolumeBackupsTest, ABackupOfAVolumeThatWasReplacedMeanwhileIsNotRecorded) {
  const core::Index id = begin(plan(db.name));
  CompleteVolumeBackup elsewhere = completion(id, kSetUp);
  elsewhere.repository_id = std::string(64, 'b');
  EXPECT_EQ(world.run(elsewhere).verdict, Verdict::changed_since);
  world.apply(ChangeVolumes{{.seen = state().applied, .retired = {files}}});
  EXPECT_EQ(world.run(completion(id, kSetUp)).verdict, Verdict::changed_since);
}

TEST_F(VolumeBackupsTest, StartingWithEmptyStoragePausesBackupsAndRetention) {
  choose({BackupMethod::stop});
  back_up(local.name, kSetUp);
  confirm_stops();
  const VolumeJob job = plan(local.name);
  const VolumeRows fresh{{local, state().volumes.rows.at(local)}};
  world.apply(ChangeVolumes{{.seen = state().applied, .retired = {local}, .put = fresh}});
  EXPECT_EQ(health(local, kSetUp), BackupHealth::paused);
  EXPECT_THAT(refusal_of(backup_group_of(state(), local.name, "")), HasSubstr("paused"));
  EXPECT_THAT(retention_filters(state(), job), IsEmpty());
  EXPECT_THAT(chosen_ids({.is_all = true}, {snapshot("1", local, 1)}), IsEmpty());
  world.apply(SetVolumePolicy{.volume = local.name, .resumes = true});
  EXPECT_EQ(retention_filters(state(), job).size(), 1U);
}

TEST_F(VolumeBackupsTest, TheLatestSnapshotIsOfACompleteSetAndOfThisCluster) {
  std::vector snapshots{snapshot("1", db, 10, 2), snapshot("2", files, 10, 2),
                        snapshot("3", db, 20, 2), snapshot("4", files, 20, 2),
                        snapshot("5", db, 30, 2), snapshot("6", db, 40)};
  snapshots.back().cluster = "a trial restore";
  EXPECT_THAT(chosen_ids({.stack = "shop"}, snapshots), ElementsAre("3", "4"));
  EXPECT_THAT(choose_restore(state(), {.stack = "shop"}, snapshots, kSetUp)->warnings,
              ElementsAre(HasSubstr("no snapshot of volume shop_data")));
  EXPECT_THAT(chosen_ids({.stack = "shop", .snapshot = "2"}, snapshots), ElementsAre("1", "2"));
  EXPECT_THAT(choose_restore(state(), {.volumes = {local.name}, .snapshot = "6"}, snapshots, kSetUp)
                  ->warnings,
              ElementsAre(HasSubstr("not of " + local.name)));
  EXPECT_THAT(chosen_ids({.volumes = {"copy"}, .snapshot = "6"}, snapshots), ElementsAre("6"));
  EXPECT_THAT(chosen_ids({.volumes = {"copy"}, .snapshot = "6", .node = "x"}, snapshots),
              ElementsAre(HasSubstr("node 'x' does not exist")));
  EXPECT_THAT(chosen_ids({.volumes = {local.name}}, snapshots),
              ElementsAre(HasSubstr("no snapshot")));
  EXPECT_THAT(chosen_ids({.stack = "shop", .is_all = true}, snapshots),
              ElementsAre(HasSubstr("one way")));
}

TEST_F(VolumeBackupsTest, ARepositoryOnTheOwnStorageGetsAWarning) {
  State own = state();
  own.ceph.fsid = "fsid";
  const auto warning = testing::Contains(HasSubstr("on the cluster's own storage"));
  own.volume_backups.settings.repository = "/mnt/clouduler/ceph/repo";
  EXPECT_THAT(warnings_of(volume_backup_problems(own, kSetUp)), warning);
  own.volume_backups.settings.repository = "/mnt/clouduler/ceph2";
  EXPECT_THAT(warnings_of(volume_backup_problems(own, kSetUp)), testing::Not(warning));
}

TEST_F(VolumeBackupsTest, TheCopiesOfLostNodesGoToDifferentMembers) {
  const VolumeRow lost{.phase = VolumePhase::missing, .storage = {"", "old_data"}, .stack = "old"};
  const VolumeKey on_x{"old_data", "x"};
  const VolumeKey on_y{"old_data", "y"};
  world.apply(ChangeVolumes{{.seen = state().applied, .put = {{on_x, lost}, {on_y, lost}}}});
  EXPECT_TRUE(state().volume_backups.paused.contains("old_data"));
  const auto choice = choose_restore(state(), {.is_all = true},
                                     {snapshot("1", on_x, 1), snapshot("2", on_y, 2)}, kSetUp);
  ASSERT_EQ(choice->groups.size(), 2U);
  Words placed;
  for (const auto& group : choice->groups) {
    const VolumeJob job = plan_restore_job(state(), group, "").value();
    placed.push_back(job.transfers.at(0).snapshot + " on " + job.worker);
    world.apply(EndVolumeJob{.job = begin(job), .switches = true});
  }
  EXPECT_THAT(placed, ElementsAre("1 on c", "2 on b"));
  EXPECT_FALSE(state().volume_backups.paused.contains("old_data"));
}

TEST_F(VolumeBackupsTest, AQuotaNeedsCephAndEndsWithItsVolume) {
  EXPECT_THAT(refusal_of(plan_quota(state(), local.name, 1 << 30)),
              HasSubstr("is on node a, and only a drive of the type cephfs"));
  EXPECT_THAT(refusal_of(plan_quota(state(), db.name, 4096)), HasSubstr("from 1MiB"));
  world.apply(plan_quota(state(), db.name, (1 << 20) + 1).value());
  EXPECT_EQ(policy_of(state(), db.name).quota_bytes, (1U << 20) + 4096);
  EXPECT_EQ(quota_keeper_of(state(), db.name), "a");
  world.apply(RemoveStack{.name = "shop"});
  confirm_stops();
  world.apply(ChangeVolumes{mark_deleting(state(), db)});
  world.apply(ChangeVolumes{{.seen = state().applied, .dropped = {db}}});
  EXPECT_THAT(state().volumes.policies, IsEmpty());
}

TEST_F(VolumeBackupsTest, TheGitBackupHasTheSettingsAndPolicies) {
  choose({BackupMethod::command, {"dump", "--all"}, "web"});
  world.apply(plan_quota(state(), db.name, 1 << 20).value());
  const Backup written = backup_of(state());
  core::FileTree tree;
  write_volume_files(written, tree);
  Backup read;
  ASSERT_TRUE(read_volume_files(tree, read));
  EXPECT_EQ(with_backup_settings({}, read.volume_backups), state().volume_backups.settings);
  EXPECT_THAT(plan_policy_restore(state(), read.volumes), IsEmpty());
  EXPECT_THAT(plan_policy_restore(State(), read.volumes),
              ElementsAre(SetVolumePolicy{db.name, BackupRule(), 1 << 20},
                          SetVolumePolicy{local.name, policy_of(state(), local.name).backup}));
}

TEST_F(VolumeBackupsTest, ThePasswordCannotBeRemovedWhileBackupsAreOn) {
  const FileKey password{true, kBackupPasswordSecret};
  world.apply(PutFile{password, "sealed"});
  EXPECT_EQ(world.run(RemoveFile{password}).verdict, Verdict::invalid);
  EXPECT_EQ(world.run(SetVolumeBackupSettings{{}, core::Index{1}}).verdict, Verdict::changed_since);
  world.apply(SetVolumeBackupSettings{{}, state().volume_backups.version});
  world.apply(RemoveFile{password});
}

TEST(VolumeBackupSettingsTest, AnErrorNamesTheSettingAndItsRule) {
  const std::vector<std::tuple<std::string, std::string, std::string>> cases{
      {"interval", "5s", "volume_backups.interval '5s' must be off, or a duration from 1m"},
      {"at", "24:00", "time of day"},
      {"keep_last", "0", "from 1 to 10000"},
      {"keep_daily", "-1", "from 0 to 10000"},
      {"keep", "1", "is not a setting"},
      {"repository", "backups", "absolute path"},
      {"repository", "s3:https://host", "absolute path"},
      {"repository", "/nas", "backup-setup"}};
  for (const auto& [name, value, error] : cases) {
    EXPECT_THAT(refusal_of(with_backup_settings({}, {{name, value}})), HasSubstr(error));
  }
}

TEST(VolumeBackupSettingsTest, NoErrorQuotesACredential) {
  for (const std::string& error :
       {refusal_of(check_repository_location("s3:https://key:hunter2@host/bucket")),
        refusal_of(parse_s3_credentials("AWS_ACCESS_KEY_ID=a\nLD_PRELOAD=hunter2")),
        refusal_of(parse_s3_credentials("AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b$hunter2")),
        refusal_of(parse_s3_credentials("my hunter2")),
        refusal_of(parse_s3_credentials("AWS_SECRET_ACCESS_KEY=hunter2"))}) {
    EXPECT_THAT(error, testing::AllOf(HasSubstr("must"), testing::Not(HasSubstr("hunter2"))));
  }
  EXPECT_EQ(parse_s3_credentials("# keys\r\nAWS_ACCESS_KEY_ID=a\r\nAWS_SECRET_ACCESS_KEY=b=\n"),
            (Words{"AWS_ACCESS_KEY_ID=a", "AWS_SECRET_ACCESS_KEY=b="}));
}

TEST(VolumeBackupSettingsTest, ARepeatedNameOrAChangedKeyIsRefusedWithItsLine) {
  for (const std::string line : {"AWS_ACCESS_KEY_ID=b", "AWS_SECRET_ACCESS_KEY=b$$c"}) {
    EXPECT_THAT(refusal_of(parse_s3_credentials("AWS_ACCESS_KEY_ID=a\n\n" + line)),
                HasSubstr("line 3 of"));
  }
}

TEST(VolumeBackupSettingsTest, CredentialsCanBeAShellScript) {
  EXPECT_EQ(parse_s3_credentials("export AWS_ACCESS_KEY_ID=\"a\"\nAWS_SECRET_ACCESS_KEY='b$c' \n"),
            (Words{"AWS_ACCESS_KEY_ID=a", "AWS_SECRET_ACCESS_KEY=b$c"}));
}

TEST(VolumeBackupLevelTest, NothingAppliesBelowTheFormatLevel) {
  tests::ContainerWorld world;
  world.upgrade(feature::kVolumeBackups.level - 1);
  const VolumeJob job{.kind = VolumeJob::Kind::restore,
                      .transfers = {{{"new", "a"}, "a", {"", "new"}, {}, true}},
                      .token = "t"};
  for (const Command& command : std::vector<Command>{
           SetVolumeBackupSettings{{.interval_ms = 0}}, SetVolumePolicy{"new"},
           FailVolumeBackup{{{"new"}}, "why"}, ReportRetention{"why"}, BeginVolumeJob{job}}) {
    EXPECT_EQ(format_of(command), feature::kVolumeBackups.level);
    EXPECT_EQ(world.run(command).verdict, Verdict::invalid);
  }
}

TEST_F(VolumeBackupsTest, ABackupThatIsDatedInTheFutureIsOverdueAndTheNextOneIsDueOnce) {
  back_up(db.name, kSetUp + 30 * kDay);
  const core::WallMs now_ms = kSetUp + 2 * kDay;
  EXPECT_TRUE(next_due_backup(state(), now_ms));
  EXPECT_EQ(health(db, now_ms), BackupHealth::overdue);
  EXPECT_THAT(warnings_of(volume_backup_problems(state(), now_ms)),
              testing::Contains(HasSubstr("in the future")));
  const BackupAttempts attempts{{db, now_ms}, {files, now_ms}};
  EXPECT_FALSE(next_due_backup(state(), now_ms + kHour, attempts));
  EXPECT_TRUE(next_due_backup(state(), now_ms + kDay, attempts));
}

TEST_F(VolumeBackupsTest, NoOtherTimeInTheFuturePostponesABackupOrAPrune) {
  const core::WallMs future_ms = kSetUp + 30 * kDay;
  world.apply(SetVolumePolicy{
      .volume = db.name, .backup = BackupRule{BackupMethod::stop}, .at_ms = future_ms});
  EXPECT_EQ(next_due_backup(state(), kSetUp).value().volumes, std::vector{db});
  EXPECT_EQ(health(db, kFirstSlot + kDay), BackupHealth::overdue);
  world.apply(FailVolumeBackup{{db}, "no route", future_ms});
  EXPECT_TRUE(next_due_backup(state(), kSetUp));
  EXPECT_FALSE(next_due_backup(state(), kSetUp + 599'999, {{db, kSetUp}}));
  world.apply(ReportRetention{"", true, future_ms});
  EXPECT_TRUE(is_prune_due(state(), kSetUp));
}

TEST_F(VolumeBackupsTest, ASnapshotThatIsDatedInTheFutureDisplacesNoOther) {
  const std::vector snapshots{snapshot("1", local, kSetUp), snapshot("2", local, kSetUp + kDay)};
  const RestoreSelection selection{.volumes = {local.name}};
  EXPECT_THAT(chosen_ids(selection, snapshots), ElementsAre("1"));
  EXPECT_THAT(choose_restore(state(), selection, snapshots, kSetUp)->warnings,
              ElementsAre(HasSubstr("in the future")));
  EXPECT_EQ(retention_for(state(), snapshots[0], snapshots, core::PlausibleTime::exact(kSetUp)),
            (Retention{4, 0, 8, 5, 7, 0}));
}

}  // namespace
}  // namespace container::volume_backups_test
