#include <gmock/gmock.h>

#include "base/log/entry.h"
#include "containers/model/apply/apply_areas.h"
#include "containers/model/state/format.h"
#include "containers/model/storage/ceph_changes.h"
#include "containers/model/storage/ceph_health.h"
#include "containers/model/storage/ceph_settings.h"
#include "containers/model/storage/ceph_steps.h"
#include "containers/model/storage/host_checks.h"
#include "tests/base/support/golden.h"
#include "tests/containers/model/state/stored_files.h"
#include "tests/containers/support/container_world.h"

namespace container::ceph_model_test {
namespace {

using cmdlog::Verdict;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

/// The hosts a, b, c and so on, each with one disk. The first three have the data.
struct Cluster {
  explicit Cluster(std::uint32_t hosts = 3) {
    row.fsid = "fsid";
    row.stage = CephStage::ready;
    for (std::uint32_t id = 0; id < hosts; ++id) {
      const std::string name(1, static_cast<char>('a' + id));
      row.members[name] = {name, CephPhase::active, {{name, "/sdb", "/sdb", CephPhase::active}}};
      report.osds.push_back({id, name, name, true, 5, true, 100 * kGiB, 10 * kGiB});
      report.monitors.push_back(name);
    }
    report.quorum = report.monitors;
    report.active_metadata_server = "a";
    report.standby_metadata_servers = {"b", "c"};
    report.has_statistics = true;
    report.groups.assign(2, {true, 9, {0, 1, 2}, {0, 1, 2}});
  }
  CephHealth health() const { return assess(row, &report); }

  CephRow row;
  CephReport report;
};

HostSurvey fit_host() {
  HostSurvey survey;
  survey.setup.address = "10.0.0.1";
  survey.ceph_major = 16;
  survey.memory_bytes = 4 * kGiB;
  survey.free_percent = 50;
  survey.is_clock_synchronized = true;
  survey.devices["/sdb"].path = "/sdb";
  survey.devices["/sdb"].bytes = 10 * kGiB;
  return survey;
}

TEST(CephHealthTest, StatisticsFromBeforeAnOsdRestartedDoNotCountAsItsCopy) {
  Cluster cluster;
  EXPECT_EQ(why_host_is_needed(cluster.report, "a"), "");
  cluster.report.osds[1].up_from = 10;
  EXPECT_EQ(current_copies(cluster.report), 2);
  EXPECT_THAT(why_host_is_needed(cluster.report, "a"), HasSubstr("fewer than two"));
  EXPECT_EQ(why_host_is_needed(cluster.report, "b"), "");
}

TEST(CephHealthTest, TwoCopiesOnOneHostCountOnce) {
  Cluster cluster;
  cluster.report.osds[1].host = "a";
  EXPECT_EQ(current_copies(cluster.report), 2);
}

TEST(CephHealthTest, TheWorstPlacementGroupDecides) {
  Cluster cluster;
  EXPECT_EQ(cluster.health().condition, CephCondition::healthy);
  EXPECT_THAT(cluster.health().warnings, IsEmpty());
  cluster.report.groups[1].complete = {0, 1};
  EXPECT_THAT(cluster.health().summary, HasSubstr("it survives another failure"));
  cluster.report.groups[1].complete = {0};
  EXPECT_THAT(cluster.health().summary, HasSubstr("another failure can lose it"));
  cluster.report.groups[1].is_active = false;
  EXPECT_EQ(cluster.health().condition, CephCondition::unavailable);
}

TEST(CephHealthTest, ThreeCopiesAreNotHealthyWithoutSpareMonitorsAndMetadataServers) {
  Cluster cluster;
  cluster.report.quorum = {"a", "b"};
  EXPECT_THAT(cluster.health().summary, HasSubstr("no majority without node a"));
  cluster = Cluster();
  cluster.report.standby_metadata_servers.clear();
  EXPECT_THAT(cluster.health().summary, HasSubstr("no metadata server could take over"));
}

TEST(CephHealthTest, AFailedDiskIsReportedEvenAfterItsDataWasRebuilt) {
  Cluster cluster(4);
  cluster.report.osds[3].is_up = false;
  EXPECT_EQ(cluster.health().condition, CephCondition::healthy);
  EXPECT_THAT(cluster.health().warnings, ElementsAre(HasSubstr("osd.3 of node d is down")));
}

TEST(CephHealthTest, NothingIsSafeWithoutStatistics) {
  Cluster cluster;
  cluster.report.has_statistics = false;
  cluster.report.groups.clear();
  EXPECT_EQ(cluster.health().condition, CephCondition::unknown);
  EXPECT_FALSE(plan_storage_remove(cluster.row, cluster.report, "c", ""));
  EXPECT_FALSE(plan_storage_restart(cluster.row, cluster.report, {"c"}));
  EXPECT_EQ(assess(cluster.row, nullptr).condition, CephCondition::unknown);
}

TEST(CephHealthTest, TheSmallestOfThreeHostsLimitsTheCapacity) {
  Cluster cluster;
  cluster.report.osds[2].total_bytes = 11 * kGiB;
  EXPECT_LT(cluster.health().capacity_bytes, 11 * kGiB);
  EXPECT_THAT(cluster.health().warnings, ElementsAre(HasSubstr("more than 85 % full")));
}

TEST(CephHealthTest, ARebuildOfOneHostGoesFromNothingToAll) {
  Cluster cluster;
  cluster.report.object_copies = 300;
  cluster.report.copies_to_rebuild = 100;
  EXPECT_EQ(cluster.health().rebuilt_percent, std::nullopt);
  cluster.report.is_rebuilding = true;
  EXPECT_EQ(cluster.health().rebuilt_percent, 0);
  cluster.report.copies_to_rebuild = 25;
  EXPECT_EQ(cluster.health().rebuilt_percent, 75);
}

TEST(CephHealthTest, NodeNamesThatCephRejectsGetAPrefix) {
  EXPECT_EQ(ceph_name("db1"), "db1");
  EXPECT_EQ(ceph_name("1st"), "node-1st");
  EXPECT_EQ(ceph_name("default"), "node-default");
}

TEST(CephChangesTest, AHostIsNotRemovedIfTheOthersWouldFillUp) {
  Cluster cluster(4);
  EXPECT_THAT(plan_storage_remove(cluster.row, cluster.report, "d", "").value().warnings,
              IsEmpty());
  for (CephOsd& osd : cluster.report.osds) osd.used_bytes = 70 * kGiB;
  EXPECT_THAT(plan_storage_remove(cluster.row, cluster.report, "d", "").error().context,
              HasSubstr("more than 85 % full"));
}

TEST(CephChangesTest, AHostIsNotRemovedIfTheOtherMonitorsWouldHaveNoMajority) {
  Cluster cluster(5);
  cluster.report.quorum = {"a", "b", "c"};
  const auto refused = plan_storage_remove(cluster.row, cluster.report, "c", "");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, HasSubstr("no majority"));
  EXPECT_TRUE(plan_storage_remove(cluster.row, cluster.report, "e", ""));
}

TEST(CephChangesTest, DisksThatAreAlreadyLeavingDoNotCountAsCopies) {
  Cluster cluster(5);
  const CephRow row = plan_storage_remove(cluster.row, cluster.report, "a", "osd.0").value().row;
  EXPECT_EQ(row.members.at("a").phase, CephPhase::removing);
  EXPECT_THAT(plan_storage_remove(row, cluster.report, "b", "").error().context,
              HasSubstr("fewer than two current copies"));
}

TEST(CephChangesTest, AConfirmedRemovalWaitsIfAnotherDiskFails) {
  Cluster cluster;
  State state;
  state.ceph = cluster.row;
  state.ceph.members.at("c").phase = CephPhase::removing;
  state.ceph.members.at("c").disks.at(0).phase = CephPhase::removing;
  EXPECT_THAT(pending_ceph_work(state, &cluster.report),
              ElementsAre("waiting to remove osd.2 of node c"));
  cluster.report.osds[1].is_up = false;
  EXPECT_THAT(pending_ceph_work(state, &cluster.report),
              ElementsAre(HasSubstr("fewer than two current copies")));
}

TEST(CephChangesTest, InitNeedsThreeNodesWithOneVersionOfCeph) {
  core::Random random(1);
  HostSurveys surveys{{"a", fit_host()}, {"b", fit_host()}};
  std::vector<NewDisk> disks{{"a", "/sdb"}, {"b", "/sdb"}};
  EXPECT_THAT(plan_storage_init({}, disks, surveys, random).error().context,
              HasSubstr("at least 3 nodes"));
  disks.push_back({"c", "/sdb"});
  surveys["c"] = fit_host();
  EXPECT_EQ(plan_storage_init({}, disks, surveys, random).value().row.fsid.size(), 36);
  surveys["c"].ceph_major = 18;
  EXPECT_THAT(plan_storage_init({}, disks, surveys, random).error().context,
              HasSubstr("Ceph 16 and 18"));
}

TEST(CephChangesTest, ANewHostNeedsTheVersionOfTheExistingOnes) {
  core::Random random(1);
  HostSurveys surveys{{"a", fit_host()}, {"d", fit_host()}};
  EXPECT_TRUE(plan_storage_add(Cluster().row, {{"d", "/sdb"}}, surveys, random));
  surveys["d"].ceph_major = 18;
  EXPECT_THAT(plan_storage_add(Cluster().row, {{"d", "/sdb"}}, surveys, random).error().context,
              HasSubstr("a has 16, d has 18"));
}

TEST(CephHealthTest, EveryErrorIsReportedAndOnlyHarmlessOnesLeaveTheStorageHealthy) {
  for (const auto& [check, condition] : std::vector<std::pair<CephCheck, CephCondition>>{
           {{"MGR_MODULE_ERROR", true}, CephCondition::healthy},
           {{"MON_DISK_CRIT", true}, CephCondition::degraded},
           {{"FROM_A_LATER_RELEASE", true}, CephCondition::degraded},
           {{"MDS_DAMAGE", true}, CephCondition::unavailable},
           {{"MDS_READ_ONLY", false}, CephCondition::unavailable}}) {
    Cluster cluster;
    cluster.report.checks = {{"RECENT_CRASH", false}, check};
    EXPECT_EQ(cluster.health().condition, condition) << check.code;
    EXPECT_THAT(cluster.health().errors, ElementsAre(check.code));
    EXPECT_THAT(cluster.health().warnings.back(), HasSubstr(check.code));
  }
}

TEST(CephHealthTest, ASettingThatPreventsAFailoverIsNamedAndStopsRemovals) {
  for (const char* setting : {"nodown", "data min_size 2"}) {
    Cluster cluster(4);
    cluster.report.keeps_osds_up = setting == std::string_view("nodown");
    if (!cluster.report.keeps_osds_up) cluster.report.strict_pools = {"data"};
    EXPECT_EQ(cluster.health().condition, CephCondition::degraded);
    EXPECT_THAT(cluster.health().summary, HasSubstr(setting));
    EXPECT_THAT(plan_storage_remove(cluster.row, cluster.report, "d", "").error().context,
                HasSubstr(setting));
  }
}

TEST(CephHealthTest, ADiskOfAHostThatIsOffIsNotToBeReplaced) {
  Cluster cluster;
  cluster.report.osds[2].is_up = false;
  EXPECT_THAT(cluster.health().warnings.back(), HasSubstr("storage replace"));
  cluster.report.quorum = {"a", "b"};
  EXPECT_THAT(cluster.health().warnings.back(), HasSubstr("whether the machine is on"));
}

TEST(CephChangesTest, AChangeIsNotDoneWhileDataPausesOnWorkingDisks) {
  Cluster cluster;
  State state;
  state.ceph = cluster.row;
  cluster.report.groups[0].is_active = false;
  EXPECT_THAT(pending_ceph_work(state, &cluster.report), ElementsAre(HasSubstr("to agree")));
  cluster.report.osds[0].is_up = false;
  EXPECT_THAT(pending_ceph_work(state, &cluster.report), IsEmpty());
}

TEST(CephSettingsTest, OnlyOptionsThatTheOperatorHasNotTouchedAreChanged) {
  const Texts wanted = ceph_settings(8 * kGiB);
  Texts current = wanted;
  current["mds_reconnect_timeout"] = "5.000000";
  current["osd_memory_target"] = "4294967296";
  current["rgw_gc_obj_min_wait"] = "3600";
  current.erase("mon_lease");
  current.erase("mds_snap_max_uid");
  EXPECT_EQ(settings_to_change(wanted, std::nullopt, current),
            (Texts{{"mds_reconnect_timeout", "45"}, {"mds_snap_max_uid", "0"}}));
  EXPECT_THAT(settings_to_change(wanted, wanted, current), IsEmpty());
  EXPECT_EQ(settings_to_change(ceph_settings(4 * kGiB), wanted, wanted),
            (Texts{{"osd_memory_target", "1073741824"}}));
}

TEST(CephHostChecksTest, ANewKeyTypeNeedsANewKernelOrFuse) {
  HostSurvey survey = fit_host();
  survey.inventory = HostInventory{.has_aes256k = true, .kernel_major = 6};
  EXPECT_THAT(check_ceph_host(survey, "", 1).warnings, ElementsAre(HasSubstr("ceph-fuse")));
  survey.inventory->has_fuse_client = false;
  EXPECT_THAT(check_ceph_host(survey, "", 1).problems, ElementsAre(HasSubstr("Linux 7.0")));
  survey.inventory->kernel_major = 7;
  EXPECT_THAT(check_ceph_host(survey, "", 1).problems, IsEmpty());
}

TEST(CephHostChecksTest, EachUnfitPropertyOfAHostIsNamed) {
  const auto problems = [](const auto& change) {
    HostSurvey survey = fit_host();
    change(survey);
    return check_ceph_host(survey, "fsid", 1).problems;
  };
  const auto names = [](const char* text) { return ElementsAre(HasSubstr(text)); };
  EXPECT_THAT(problems([](HostSurvey& s) { s.setup.missing = {"radosgw"}; }), IsEmpty());
  EXPECT_THAT(problems([](HostSurvey& s) { s.setup.missing = {"ceph-mds"}; }), names("ceph-mds"));
  EXPECT_THAT(problems([](HostSurvey& s) { s.setup.fsid = "other"; }), names("another Ceph"));
  EXPECT_THAT(problems([](HostSurvey& s) { s.setup.address = "127.0.0.1"; }), names("IPv4"));
  EXPECT_THAT(problems([](HostSurvey& s) { s.memory_bytes = 2 * kGiB; }), names("needs 3.0 GiB"));
  EXPECT_THAT(problems([](HostSurvey& s) { s.clock_offset_ms = -900; }), names("0.9 s behind"));
  EXPECT_THAT(problems([](HostSurvey& s) { s.busy_ports = {3300}; }), names("port 3300"));
  EXPECT_THAT(problems([](HostSurvey& s) { s.blocked = {"b:6800"}; }), names("b:6800"));
  EXPECT_THAT(problems([](HostSurvey& s) { s.free_percent = 4; }), names("4 % free"));
  EXPECT_THAT(problems([](HostSurvey& s) { s.ceph_major = 15; }), names("Ceph 15"));
}

TEST(CephHostChecksTest, OnlyItsOwnLabelLetsAnOsdUseADeviceThatIsNotBlank) {
  DeviceFacts facts = fit_host().devices["/sdb"];
  EXPECT_EQ(device_problem("/sdb", facts, "ours"), "");
  facts.signatures = {"ceph_bluestore"};
  facts.osd_uuid = "theirs";
  EXPECT_THAT(device_problem("/sdb", facts, "ours"), HasSubstr("holds data"));
  facts.user = "process 7 (ceph-osd)";
  EXPECT_THAT(device_problem("/sdb", facts, "ours"), HasSubstr("in use by process 7"));
  EXPECT_EQ(device_problem("/sdb", facts, "theirs"), "");
}

TEST(CephApplyTest, TheRowChangesOnlyFromTheVersionThatTheProposerSaw) {
  State state;
  SetCeph command{Cluster().row, "begun", 1};
  EXPECT_EQ(format_of(command), feature::kOwnStorage.level);
  EXPECT_EQ(apply_one(state, command).verdict, Verdict::applied);
  EXPECT_EQ(apply_one(state, command).verdict, Verdict::changed_since);
  command.row = state.ceph;
  EXPECT_EQ(apply_one(state, command).verdict, Verdict::redundant);
  command.row.fsid = "another";
  EXPECT_EQ(apply_one(state, command).verdict, Verdict::invalid);
  command.row = Cluster(kMaxCephHosts + 1).row;
  command.row.version = state.ceph.version;
  EXPECT_EQ(apply_one(state, command).verdict, Verdict::invalid);
}

TEST(CephApplyTest, TheRowKeepsItsEncodingInTheLogAndInASnapshot) {
  CephRow row = Cluster().row;
  row.founder = "b";
  row.members["c"].phase = CephPhase::removing;
  row.gateways = CephGateways::on;
  row.restarts = {{"a", CephDaemon::gateway}};
  row.warnings = {"full"};
  const Command command = SetCeph{row, "begun", 1};
  tests::ContainerWorld world;
  world.apply(command);
  Words written = tests::snapshot_of(world.state());
  written.push_back(cmdlog::encode_entry(cmdlog::Service::container, command));
  Words kept = tests::entries_in(
      tests::golden("containers/container_storage_10.bin", tests::file_of(written)));
  ASSERT_EQ(kept, written);
  EXPECT_TRUE(cmdlog::decode_entry<Command>(cmdlog::Service::container, kept.back()) == command);
  kept.pop_back();
  EXPECT_EQ(decode_snapshot(kept).value().ceph.members, row.members);
}

TEST(CephApplyTest, NewStorageTakesTheDriveNameOnlyIfNothingUsesTheOldOne) {
  State unused;
  unused.drive_ids[kCephDrive] = "trial";
  State used = unused;
  used.volumes.rows[{}].storage.drive = kCephDrive;
  for (State* state : {&unused, &used}) apply_one(*state, SetCeph{Cluster().row, "", 1});
  EXPECT_FALSE(unused.drive_ids.contains(kCephDrive));
  EXPECT_TRUE(used.drive_ids.contains(kCephDrive));
}

}  // namespace
}  // namespace container::ceph_model_test
