#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/apply/check_stack.h"
#include "containers/model/run/one_off.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/volume_jobs/destinations.h"
#include "containers/model/volume_jobs/job_plan.h"
#include "containers/model/volume_jobs/job_status.h"
#include "containers/model/volume_jobs/tree_digest.h"
#include "containers/model/volumes/volume_placement.h"
#include "tests/containers/support/container_world.h"

namespace container::volume_jobs_test {
namespace {

using cmdlog::Verdict;
using Kind = VolumeJob::Kind;
using Step = SettleVolume::Step;
using testing::ElementsAre;
using testing::HasSubstr;

Mount named(const std::string& key) {
  return {MountKind::volume, key, "", "/" + key, false, ""};
}

class VolumeJobTest : public testing::Test {
 protected:
  VolumeJobTest() {
    world.upgrade();
    spec.volumes = {{"data", {}}, {"logs", {}}};
    db().mounts = {named("data")};
  }

  ServiceSpec& db() { return spec.services["db"]; }
  const State& state() const { return world.state(); }
  const VolumeRow& row(const VolumeKey& key) const { return state().volumes.rows.at(key); }

  /// Replica N of each service runs on node N, and all volumes have data.
  void deploy() {
    world.deploy("shop", spec);
    const StatePtr before = std::make_shared<State>(state());
    for (const auto& [key, instance] : before->instances) {
      world.place(text_of(key), static_cast<std::uint32_t>(key.slot));
    }
    world.apply(ReportVolumes{world.life(1), state().applied, state().volumes.rows});
  }

  VolumeJob plan(const VolumeJobRequest& request) {
    const auto job = plan_volume_job(state(), request);
    EXPECT_TRUE(job) << job.error().context;
    return job.value_or(VolumeJob());
  }

  std::string refusal(const VolumeJobRequest& request) const {
    const auto job = plan_volume_job(state(), request);
    return job ? "" : job.error().context;
  }

  BeginVolumeJob beginning(const VolumeJobRequest& request) {
    BeginVolumeJob command{plan(request), state().applied};
    command.job.token = std::to_string(core::raw(state().applied));
    return command;
  }

  core::Index begin(const VolumeJobRequest& request) {
    return core::Index{world.apply(beginning(request))};
  }

  void confirm_stops() {
    while (!state().leaving.empty()) {
      const auto [run, leaving] = *state().leaving.begin();
      world.apply(ConfirmStopped{state().nodes.at(leaving.node).life(leaving.node), run,
                                 leaving.withdrawn});
    }
  }

  Verdict settle(const VolumeKey& key, Step step = Step::renamed) {
    return world.run(SettleVolume{key, row(key).changed, step}).verdict;
  }

  /// Returns the entry that switched.
  core::Index switch_over(const VolumeJobRequest& request) {
    const core::Index id = begin(request);
    confirm_stops();
    world.apply(EndVolumeJob{.job = id, .switches = true});
    return state().applied;
  }

  void complete(const VolumeJobRequest& request) {
    switch_over(request);
    for (const VolumeKey& key : unsettled_rows(state(), state().volume_jobs.rbegin()->second)) {
      EXPECT_EQ(settle(key), Verdict::applied);
    }
  }

  static VolumeJobRequest moving(const std::string& to, const std::string& volume = "shop_data") {
    return {.volume = volume, .to = to};
  }

  tests::ContainerWorld world;
  StackSpec spec = tests::stack({tests::service("db")});
  const VolumeKey on_a{"shop_data", "a"};
  const VolumeKey on_b{"shop_data", "b"};
  const InstanceKey first{"shop", "db", 1};
  const VolumeJobRequest importing{.kind = Kind::import_archive, .volume = "shop_data"};
  const VolumeJobRequest exporting{.kind = Kind::export_archive, .volume = "shop_data"};
};

TEST_F(VolumeJobTest, AMoveSwitchesOnlyAfterItsWriterHasStopped) {
  deploy();
  const core::Index id = begin(moving("b"));
  EXPECT_EQ(world.run(world.placing("shop.db.1", 1)).verdict, Verdict::changed_since);
  EXPECT_EQ(world.run(EndVolumeJob{.job = id, .switches = true}).verdict, Verdict::changed_since);

  confirm_stops();
  world.apply(EndVolumeJob{.job = id, .switches = true});
  const VolumeKey old = retired_key(on_a, state().cluster.identity, state().applied);
  EXPECT_EQ(world.run(world.placing("shop.db.1", 1)).verdict, Verdict::changed_since);
  const container::Run run = world.place("shop.db.1", 2);
  EXPECT_THAT(find_volume_obstacle(state(), run), HasSubstr("to be replaced"));
  EXPECT_EQ(settler_of(state(), on_b), "b");
  EXPECT_EQ(settler_of(state(), old), "a");

  EXPECT_EQ(settle(on_b), Verdict::applied);
  EXPECT_EQ(settle(old), Verdict::applied);
  EXPECT_EQ(find_volume_obstacle(state(), run), "");
  EXPECT_THAT(row(on_b).writers, ElementsAre(run));
  EXPECT_EQ(row(old).phase, VolumePhase::retired);
  EXPECT_EQ(row(old).storage.path, old.name);
}

TEST_F(VolumeJobTest, OnlyTheLatestAttemptCanSwitch) {
  deploy();
  const core::Index id = begin(moving("b"));
  confirm_stops();
  world.apply(AttemptVolumeJob{id, 1});
  EXPECT_EQ(world.run(AttemptVolumeJob{id, 1}).verdict, Verdict::changed_since);
  world.apply(AttemptVolumeJob{id, 2});
  EXPECT_EQ(world.run(EndVolumeJob{.job = id, .switches = true, .attempt = 1}).verdict,
            Verdict::changed_since);
  world.apply(EndVolumeJob{.job = id, .switches = true, .attempt = 2});
  EXPECT_EQ(world.run(AttemptVolumeJob{id, 3}).verdict, Verdict::changed_since);
  EXPECT_EQ(world.run(EndVolumeJob{.job = id, .why = "late"}).verdict, Verdict::changed_since);
}

TEST_F(VolumeJobTest, AFailedJobLeavesTheOldDataInUse) {
  deploy();
  const VolumeTable before = state().volumes;
  const core::Index id = begin(moving("b"));
  confirm_stops();
  EXPECT_EQ(world.run(EndVolumeJob{.job = id, .switches = true, .why = "full"}).verdict,
            Verdict::invalid);
  world.apply(EndVolumeJob{.job = id, .why = "full"});
  EXPECT_EQ(state().events.back().text, "the move of volume shop_data failed: full");
  const container::Run run = world.place("shop.db.1", 1);
  EXPECT_EQ(find_volume_obstacle(state(), run), "");
  EXPECT_EQ(row(on_a).changed, before.rows.at(on_a).changed);
  EXPECT_EQ(state().volumes.rows.size(), 1U);
}

TEST_F(VolumeJobTest, AVolumeHasOneJobAndARepeatedCommandIsRedundant) {
  deploy();
  BeginVolumeJob command = beginning(moving("b"));
  const std::uint64_t id = world.apply(command);
  EXPECT_EQ(world.run(command), (cmdlog::Outcome{Verdict::redundant, id}));
  command.job.token = "other";
  EXPECT_EQ(world.run(command).verdict, Verdict::changed_since);
  EXPECT_EQ(core::raw(find_same_move(state(), moving("b"))), id);
  EXPECT_EQ(find_same_move(state(), moving("c")), core::Index{});
  EXPECT_THAT(refusal(moving("c")), HasSubstr("clouduler volume cancel"));
}

TEST_F(VolumeJobTest, MalformedAndOutdatedCommandsAreRejected) {
  deploy();
  const BeginVolumeJob good = beginning(moving("b"));
  const auto verdict = [&](const std::function<void(BeginVolumeJob&)>& change) {
    BeginVolumeJob command = good;
    change(command);
    return world.run(command).verdict;
  };
  EXPECT_EQ(verdict([](auto& one) { one.job.transfers.clear(); }), Verdict::invalid);
  EXPECT_EQ(verdict([](auto& one) { one.job.is_live = true; }), Verdict::invalid);
  EXPECT_EQ(verdict([](auto& one) { one.job.transfers[0].to = {}; }), Verdict::invalid);
  EXPECT_EQ(verdict([](auto& one) { one.seen = {}; }), Verdict::changed_since);
  EXPECT_EQ(verdict([](auto& one) { one.job.transfers[0].to_node = "z"; }), Verdict::changed_since);
  EXPECT_EQ(world.run(EndVolumeJob{.job = core::Index{1}}).verdict, Verdict::not_found);
  EXPECT_EQ(settle(on_a), Verdict::changed_since);

  tests::ContainerWorld old;
  EXPECT_EQ(old.run(good).verdict, Verdict::invalid);
  EXPECT_FALSE(plan_volume_job(old.state(), moving("b")));
}

TEST_F(VolumeJobTest, AnImportIsPublishedOnlyAfterTheOldDataIsRetired) {
  deploy();
  const VolumeKey old = retired_key(on_a, state().cluster.identity, switch_over(importing));
  EXPECT_EQ(settle(on_a, Step::check), Verdict::changed_since);
  const SettleVolume outdated{old, row(old).changed, Step::check};
  EXPECT_EQ(world.run(outdated).verdict, Verdict::redundant);
  EXPECT_EQ(settle(old), Verdict::applied);
  EXPECT_EQ(world.run(outdated).verdict, Verdict::changed_since);
  EXPECT_EQ(settle(on_a), Verdict::applied);
  EXPECT_EQ(refusal({.kind = Kind::export_archive, .volume = old.name}), "");
  EXPECT_THAT(refusal(moving("b", old.name)), HasSubstr("retired copy"));
}

TEST_F(VolumeJobTest, LostStagedDataMakesTheVolumeMissing) {
  deploy();
  switch_over(moving("b"));
  EXPECT_EQ(settle(on_b, Step::no_data), Verdict::applied);
  EXPECT_EQ(row(on_b).phase, VolumePhase::missing);
}

TEST_F(VolumeJobTest, AnImportCreatesARowThatOnlyASwitchKeeps) {
  VolumeJobRequest request = importing;
  EXPECT_THAT(refusal(request), HasSubstr("--node"));
  request.node = "b";
  world.apply(EndVolumeJob{.job = begin(request), .why = "broken"});
  EXPECT_TRUE(state().volumes.rows.empty());

  EXPECT_EQ(
      settle(retired_key(on_b, state().cluster.identity, switch_over(request)), Step::no_data),
      Verdict::applied);
  EXPECT_EQ(settle(on_b), Verdict::applied);
  EXPECT_EQ(state().volumes.rows.size(), 1U);
  world.deploy("shop", spec);
  EXPECT_EQ(pins_against(state(), first, core::NodeId{1}).size(), 1U);
}

TEST_F(VolumeJobTest, AnImportFillsTheVolumeOfARemovedNodeOnAnotherNode) {
  world.deploy("shop", spec);
  world.place("shop.db.1", 2);
  world.apply(ReportVolumes{world.life(2), state().applied, state().volumes.rows});
  world.apply(ConfirmDown{.node = core::NodeId{2}, .flagged = world.set_reachable(2, false)});
  EXPECT_THAT(refusal(exporting), HasSubstr("node b is unreachable"));
  world.apply(RemoveNode{.node = core::NodeId{2}});
  EXPECT_THAT(refusal(exporting), HasSubstr("volume import"));
  EXPECT_THAT(refusal(importing), HasSubstr("--node"));

  complete({.kind = Kind::import_archive, .volume = "shop_data", .node = "a"});
  EXPECT_EQ(state().volumes.rows.size(), 1U);
  EXPECT_EQ(find_volume_obstacle(state(), world.place("shop.db.1", 1)), "");
}

TEST_F(VolumeJobTest, ALiveExportStopsNothing) {
  deploy();
  begin({.kind = Kind::export_archive, .volume = "shop_data", .is_live = true});
  EXPECT_TRUE(state().leaving.empty());
  EXPECT_EQ(find_hold(state(), first), "");
}

TEST_F(VolumeJobTest, OnlyTheJobsThatEndedLastAreKept) {
  deploy();
  const VolumeJobRequest live{.kind = Kind::export_archive, .volume = "shop_data", .is_live = true};
  const core::Index slow = begin(live);
  const core::Index quick = begin(live);
  world.apply(EndVolumeJob{quick});
  for (std::size_t i = 1; i < kKeptVolumeJobs; ++i) world.apply(EndVolumeJob{begin(live)});
  world.apply(EndVolumeJob{slow});
  EXPECT_EQ(state().volume_jobs.size(), kKeptVolumeJobs);
  EXPECT_TRUE(state().volume_jobs.contains(slow));
  EXPECT_FALSE(state().volume_jobs.contains(quick));

  for (std::size_t i = 0; i < kMaxRunningVolumeJobs; ++i) begin(live);
  EXPECT_THAT(refusal(live), HasSubstr("16 volume jobs are running"));
}

TEST_F(VolumeJobTest, AMoveToANodeTakesAlongTheVolumesOfAllThatShareIt) {
  spec.services["backup"] = tests::service("backup");
  spec.services["backup"].mounts = {named("data"), named("logs")};
  db().mounts.push_back({MountKind::volume, "", "", "/cache", false, ""});
  deploy();
  EXPECT_EQ(volumes_holding(state(), core::NodeId{1}).size(), 3U);
  EXPECT_EQ(plan(moving("drive:shared", "shop_logs")).transfers.size(), 1U);
  EXPECT_EQ(plan(moving("b", "shop_logs")).transfers.size(), 3U);

  complete(moving("b", "shop_logs"));
  EXPECT_TRUE(volumes_holding(state(), core::NodeId{1}).empty());
  EXPECT_EQ(volumes_holding(state(), core::NodeId{2}).size(), 3U);
}

TEST_F(VolumeJobTest, AVolumeThatACompletedJobAlsoWritesDoesNotMoveToAReplicatedDrive) {
  spec.services["init"] = tests::service("init");
  spec.services["init"].mounts = {named("data")};
  spec.services["init"].restart.when = RestartWhen::never;
  deploy();
  world.apply(
      ReportInstances{.life = world.life(1),
                      .reports = {{world.run_of("shop.init.1"),
                                   {.state = RunState::completed, .container = "c", .why = {}}}}});
  ASSERT_TRUE(is_completed(world.row("shop.init.1")));
  EXPECT_THAT(refusal(moving("drive:shared")), HasSubstr("could not be deployed again"));
}

// Seeds 3038 and 4063 of the volume histories.
TEST_F(VolumeJobTest, TwoMovesDoNotTakeOneInstancesVolumesToDifferentNodes) {
  db().mounts.push_back(named("logs"));
  deploy();
  complete(moving("drive:shared"));
  complete(moving("drive:shared", "shop_logs"));
  BeginVolumeJob planned_earlier = beginning(moving("c", "shop_logs"));
  planned_earlier.job.token = "other";
  const core::Index id = begin(moving("b"));
  EXPECT_THAT(refusal(moving("c", "shop_logs")), HasSubstr("shop_data is in use by job"));
  EXPECT_EQ(refusal(moving("b", "shop_logs")), "");
  EXPECT_EQ(world.run(planned_earlier).verdict, Verdict::changed_since);
  world.apply(EndVolumeJob{.job = id, .switches = true});
  EXPECT_EQ(world.run(planned_earlier).verdict, Verdict::changed_since);
}

TEST_F(VolumeJobTest, AVolumeThatHasMovedWithAnotherIsAtItsDestination) {
  db().mounts.push_back(named("logs"));
  deploy();
  complete(moving("b"));
  EXPECT_TRUE(plan({.volume = "shop_logs", .node = "a", .to = "b"}).transfers.empty());
  EXPECT_THAT(refusal({.volume = "shop_logs", .node = "a", .to = "c"}), HasSubstr("on node b"));
}

TEST_F(VolumeJobTest, TheLostVolumesOfOneInstanceAreImportedOnOneNode) {
  db().mounts.push_back(named("logs"));
  world.deploy("shop", spec);
  world.place("shop.db.1", 2);
  world.apply(ReportVolumes{world.life(2), state().applied, state().volumes.rows});
  world.apply(ConfirmDown{.node = core::NodeId{2}, .flagged = world.set_reachable(2, false)});
  world.apply(RemoveNode{.node = core::NodeId{2}});
  const core::Index id = begin({.kind = Kind::import_archive, .volume = "shop_data", .node = "a"});
  const VolumeJobRequest apart{.kind = Kind::import_archive, .volume = "shop_logs", .node = "c"};
  EXPECT_THAT(refusal(apart), HasSubstr("import it with --node a"));
  world.apply(EndVolumeJob{.job = id, .switches = true});
  EXPECT_THAT(refusal(apart), HasSubstr("import it with --node a"));
  EXPECT_EQ(refusal({.kind = Kind::import_archive, .volume = "shop_logs", .node = "a"}), "");
}

TEST_F(VolumeJobTest, AnInstanceWithVolumesOnTwoNodesNamesTheMoveThatJoinsThem) {
  complete({.kind = Kind::import_archive, .volume = "shop_data", .node = "a"});
  complete({.kind = Kind::import_archive, .volume = "shop_logs", .node = "b"});
  db().mounts.push_back(named("logs"));
  world.deploy("shop", spec);
  EXPECT_THAT(explain(state(), first),
              HasSubstr("`clouduler volume move shop_logs --to a --node b`"));
  complete({.volume = "shop_logs", .node = "b", .to = "a"});
  world.place("shop.db.1", 1);
  EXPECT_EQ(row(on_a).stack, "shop");
}

TEST_F(VolumeJobTest, AJobDoesNotEndAOneOffRun) {
  deploy();
  world.apply(SetStopped{.stack = "shop"});
  confirm_stops();
  world.apply(
      plan_one_off(state(), SecretBox("key"), {.stack = "shop", .service = "db", .key = "1"})
          .value());
  const container::Run run = world.place("shop-run-1.db-run-1.1", 1);
  for (const VolumeJobRequest& request : {exporting, importing, moving("b")}) {
    EXPECT_THAT(refusal(request), HasSubstr("a one-off run of shop.db uses volume shop_data"));
  }
  EXPECT_EQ(refusal({.kind = Kind::export_archive, .volume = "shop_data", .is_live = true}), "");
  Seen seen;
  seen.state = RunState::completed;
  world.apply(ReportInstances{.life = world.life(1), .reports = {{run, seen}}});
  complete(moving("b"));
  EXPECT_FALSE(state().volumes.rows.contains(on_a));
}

TEST_F(VolumeJobTest, AnImportFillsTheOneLostCopyOfReplicas) {
  db().replicas = 2;
  deploy();
  world.apply(ConfirmDown{.node = core::NodeId{2}, .flagged = world.set_reachable(2, false)});
  world.apply(RemoveNode{.node = core::NodeId{2}});
  complete({.kind = Kind::import_archive, .volume = "shop_data", .node = "c"});
  EXPECT_EQ(data_pins(state(), {"shop", "db", 2}).at(0).node, core::NodeId{3});
  EXPECT_FALSE(state().volumes.rows.contains(on_b));
}

TEST_F(VolumeJobTest, NothingIsTiedToTheNodeThatItsVolumeIsLeaving) {
  deploy();
  world.apply(SetStopped{.stack = "shop"});
  confirm_stops();
  begin(moving("b"));
  const auto run =
      plan_one_off(state(), SecretBox("key"), {.stack = "shop", .service = "db", .key = "1"});
  ASSERT_FALSE(run);
  EXPECT_THAT(run.error().context, HasSubstr("cannot run on node b"));
  db().constraints = {{.key = "node.hostname", .value = "a"}};
  EXPECT_FALSE(check(state(), "shop", spec));
  db().constraints.front().value = "b";
  EXPECT_TRUE(check(state(), "shop", spec));
}

TEST_F(VolumeJobTest, AVolumeGetsItsEarlierAddressWhenItReturns) {
  deploy();
  complete(moving("drive:shared"));
  const Mount& mount = state().stacks.at("shop").spec.services.at("db").mounts.at(0);
  EXPECT_EQ(mount.source + "/" + mount.path, "shared/shop/data");
  EXPECT_TRUE(plan(moving("drive:shared")).transfers.empty());

  complete(moving("a", "drive:shared/shop/data"));
  EXPECT_EQ(row(on_a).storage, (Storage{"", "shop_data"}));
  EXPECT_EQ(state().stacks.at("shop").spec.services.at("db").mounts, db().mounts);
}

TEST_F(VolumeJobTest, ADrivePathKeepsItsNameInADockerVolume) {
  spec = tests::stack({tests::writer("db", "pg/main")});
  deploy();
  complete(moving("c", "drive:shared/pg/main"));
  EXPECT_EQ(row({"drive:shared/pg/main", "c"}).storage, (Storage{"", "shop_pg_main"}));
  EXPECT_EQ(plan(moving("drive:shared", "shop_pg_main")).transfers.at(0).to.path, "pg/main");
}

TEST_F(VolumeJobTest, AMoveIsRefusedIfItsUsersCouldNotRunThere) {
  db().reservations.memory_bytes = 5'000'000'000;
  deploy();
  StackSpec other = tests::stack({tests::service("big")});
  other.services["big"].reservations = db().reservations;
  world.deploy("other", other);
  world.place("other.big.1", 2);
  EXPECT_THAT(refusal(moving("b")), HasSubstr("not enough unreserved"));
  EXPECT_EQ(plan(moving("")).transfers.at(0).to_node, "c");

  world.apply(SetStopped{.stack = "shop"});
  EXPECT_THAT(refusal(moving("b")), HasSubstr("not enough unreserved"));
  EXPECT_THAT(refusal(moving("z")), HasSubstr("node 'z' does not exist"));
  EXPECT_THAT(refusal(moving("drive:z")), HasSubstr("no node has drive 'z'"));
}

TEST_F(VolumeJobTest, AHostPathKeepsAVolumeOnItsNode) {
  db().mounts.push_back({MountKind::bind, "/srv/db", "", "/host", false, ""});
  deploy();
  EXPECT_THAT(refusal(moving("b")), HasSubstr("host path"));
  EXPECT_EQ(refusal(moving("drive:shared")), "");
}

TEST_F(VolumeJobTest, AnExportIsRefusedIfItsWriterCouldNotStartAgain) {
  deploy();
  world.apply(SetAvailability{.node = core::NodeId{1}, .availability = Availability::paused});
  EXPECT_THAT(refusal(exporting), HasSubstr("could not run after the export"));
}

TEST_F(VolumeJobTest, TheCopiesOfReplicasMoveSeparatelyAndAreNeverMerged) {
  db().replicas = 2;
  deploy();
  EXPECT_THAT(refusal(moving("c")), HasSubstr("copies on the nodes a, b"));
  EXPECT_THAT(refusal({.volume = "shop_data", .node = "a", .to = "b"}), HasSubstr("its own copy"));
  EXPECT_THAT(refusal({.volume = "shop_data", .node = "a", .to = "drive:shared"}),
              HasSubstr("another copy"));
  complete({.volume = "shop_data", .node = "a", .to = "c"});
  EXPECT_EQ(world.row("shop.db.2").node, core::NodeId{2});
  EXPECT_EQ(data_pins(state(), first).at(0).node, core::NodeId{3});
}

TEST_F(VolumeJobTest, ADestinationMustNotOverlapAnotherVolume) {
  spec.services["other"] = tests::writer("other", "files");
  deploy();
  EXPECT_THAT(refusal(moving("drive:shared/files")), HasSubstr("belongs to volume"));
  EXPECT_THAT(refusal(moving("drive:shared/files/db")), HasSubstr("overlaps volume"));
  EXPECT_THAT(refusal(moving("drive:shared/files/in", "drive:shared/files")),
              HasSubstr("overlapping path"));
}

TEST(VolumeAddressTest, OnlyNamesOfDockerVolumesAndPathsInsideADriveAreValid) {
  EXPECT_EQ(parse_storage("drive:d//a/./b/"), (Storage{"d", "a/b"}));
  for (const char* address : {"", "x", "-x", "a/b", "s.db.1:/data", "drive:", "drive:/a",
                              "drive:d/../a", "drive:d/.clouduler"}) {
    EXPECT_FALSE(parse_storage(address)) << address;
  }
}

TEST(TreeDigestTest, HolesEqualZerosButMovedBlocksDiffer) {
  const std::string block(ContentDigest::kBlockBytes, 'x');
  ContentDigest whole;
  whole.add(0, std::string(block.size(), '\0') + block);
  ContentDigest sparse;
  sparse.add(block.size(), block);
  ContentDigest moved;
  moved.add(0, block);
  EXPECT_EQ(whole.value(), sparse.value());
  EXPECT_NE(whole.value(), moved.value());
}

}  // namespace
}  // namespace container::volume_jobs_test
