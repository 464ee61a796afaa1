#include "containers/model/volumes/plan/volume_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/release/scale.h"
#include "containers/model/run/one_off.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/schedule/schedule.h"
#include "containers/model/volumes/node_volumes.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/model/volumes/volume_removal.h"
#include "containers/model/volumes/volume_users.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace volume_plan_test {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

const Storage kLocal{"", "shop_db"};
const Storage kOnDrive{"shared", "shop/db"};

StorageState left_by(const std::string& label, const std::string& project = "shop") {
  return {.exists = true, .labels = {{label, project}}};
}

StorageState left_by_compose() {
  return left_by("com.docker.compose.project");
}

/// A stack whose service mounts `storage`; an empty path is an anonymous volume.
StackSpec with_volume(const Storage& storage, const std::string& name = "db") {
  StackSpec spec = tests::stack({tests::service(name)});
  Mount& mount = spec.services.at(name).mounts.emplace_back();
  mount.target = "/data";
  if (!storage.path.empty()) point_mount_at(storage, "shop", spec, mount);
  return spec;
}

class VolumePlanTest : public testing::Test {
 protected:
  VolumePlanTest() { world_.upgrade(); }

  const State& state() const { return world_.state(); }

  /// Every node except `silent_` responds with what `stored_` has for it.
  core::Result<VolumePlan> plan(StackSpec spec, VolumeChoices choices = {}) {
    const VolumeRequest request{"shop", std::move(spec), folder_, std::move(choices), {}, old_};
    VolumeSurvey survey;
    for (const char* node : {"a", "b", "c"}) {
      if (node == silent_) continue;
      for (const Storage& storage : storages_to_survey(state(), request)) {
        survey[node][storage] = stored_[storage.drive.empty() ? node : ""][storage];
      }
    }
    return plan_volumes(state(), request, survey);
  }

  std::string refusal(StackSpec spec, VolumeChoices choices = {}) {
    const auto planned = plan(std::move(spec), std::move(choices));
    return planned ? "(accepted)" : planned.error().context;
  }

  /// Returns the plan's outcomes as `ACTION LOCATION`.
  Words deploy(StackSpec spec, VolumeChoices choices = {}) {
    const auto planned = plan(std::move(spec), std::move(choices));
    if (!planned) return {planned.error().context};
    warnings_ = planned->warnings;
    EXPECT_TRUE(world_
                    .run(DeployStack{.name = "shop",
                                     .spec = planned->spec,
                                     .source = "",
                                     .variables = {},
                                     .volumes = planned->changes,
                                     .stops = planned->stops})
                    .holds());
    Words lines;
    for (const VolumeOutcome& one : planned->outcomes) {
      lines.push_back(name_of(one.action) + (one.location.empty() ? "" : " " + one.location));
    }
    return lines;
  }

  /// Places the instance, and lets its node create and report its volumes.
  void start(const std::string& instance, std::uint32_t node, Texts image_volumes = {}) {
    const container::Run run = world_.place(instance, node);
    image_volumes.merge(recorded_instance_volumes(state(), run));
    const VolumeRows found = volumes_to_confirm(state(), run, image_volumes);
    world_.run(ReportVolumes{
        .life = world_.life(node), .seen = state().applied, .found = found, .run = run});
    for (const auto& [key, row] : found) {
      stored_[key.node][row.storage] = left_by("io.clouduler.stack");
    }
  }

  void confirm_stops() {
    for (const auto& [run, row] : std::map(state().leaving)) {
      const auto node = static_cast<std::uint32_t>(core::raw(row.node));
      world_.apply(
          ConfirmStopped{.life = world_.life(node), .run = run, .withdrawn = row.withdrawn});
    }
  }

  void remove_stack() {
    world_.apply(RemoveStack{.name = "shop"});
    confirm_stops();
  }

  /// The names of the nodes on which apply would place the instance.
  Words possible_nodes(const std::string& instance) const {
    Words names;
    for (const auto& [id, node] : state().nodes) {
      tests::ContainerWorld trial = world_;
      const auto placing = trial.placing(instance, static_cast<std::uint32_t>(core::raw(id)));
      if (trial.run(placing).holds()) names.push_back(node.name);
    }
    return names;
  }

  Storage mounted(const std::string& instance = "shop.db.1") const {
    return volumes_of(state(), *parse_instance_key(instance)).at(0).storage;
  }

  tests::ContainerWorld world_;
  std::map<std::string, std::map<Storage, StorageState>> stored_;  // By node; "": the drive.
  std::map<std::string, ProjectContainers> old_;
  std::string silent_;
  std::string folder_;
  Words warnings_;
};

TEST_F(VolumePlanTest, ANewVolumeIsKeptThroughTheRemovalOfItsStack) {
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("new"));
  EXPECT_THAT(possible_nodes("shop.db.1"), ElementsAre("a", "b", "c"));
  start("shop.db.1", 2);
  remove_stack();
  EXPECT_THAT(deploy(with_volume(kLocal, "database")), ElementsAre("kept node b"));
  EXPECT_THAT(possible_nodes("shop.database.1"), ElementsAre("b"));
}

TEST_F(VolumePlanTest, AnUnchangedDeployEditsNoRow) {
  folder_ = "shared/shop";
  deploy(with_volume(kOnDrive));
  start("shop.db.1", 2);
  const auto again = plan(with_volume(kOnDrive));
  ASSERT_TRUE(again);
  EXPECT_TRUE(again->changes.empty());
  EXPECT_FALSE(again->changes_volumes);
  EXPECT_EQ(again->spec, state().stacks.at("shop").spec);
}

TEST_F(VolumePlanTest, AVolumeOfComposeOrSwarmIsAdoptedEvenWithADefaultDrive) {
  for (const char* label : {"com.docker.compose.project", "com.docker.stack.namespace"}) {
    world_ = tests::ContainerWorld();
    world_.upgrade();
    folder_ = "shared/shop";
    stored_["c"][kLocal] = left_by(label);
    EXPECT_THAT(deploy(with_volume(kOnDrive)), ElementsAre("adopted node c"));
    EXPECT_EQ(mounted(), kLocal);
    EXPECT_THAT(possible_nodes("shop.db.1"), ElementsAre("c"));
  }
}

TEST_F(VolumePlanTest, AnExternalVolumeIsAdoptedWhateverItsLabelsAre) {
  StackSpec spec = with_volume(kLocal);
  spec.volumes.at("db") = {.name = "old", .is_external = true};
  stored_["b"][{"", "old"}] = {.exists = true, .is_empty = true};
  EXPECT_THAT(deploy(spec), ElementsAre("adopted node b"));
  EXPECT_THAT(possible_nodes("shop.db.1"), ElementsAre("b"));
  EXPECT_THAT(refusal(spec, {.new_volumes = {"old"}}), HasSubstr("is external"));
}

TEST_F(VolumePlanTest, DataOfAnotherProjectNeedsAChoice) {
  stored_["b"][kLocal] = left_by("com.docker.compose.project", "blog");
  EXPECT_THAT(refusal(with_volume(kLocal)),
              AllOf(HasSubstr("node b"), HasSubstr("project blog"),
                    HasSubstr("--adopt-volume shop_db"), HasSubstr("--new-volume shop_db")));
  EXPECT_THAT(deploy(with_volume(kLocal), {.adopted = {"db"}}), ElementsAre("adopted node b"));
}

TEST_F(VolumePlanTest, ANewVolumeAvoidsTheNameOfForeignData) {
  stored_["b"][kLocal] = {.exists = true};
  EXPECT_THAT(deploy(with_volume(kLocal), {.new_volumes = {"shop_db"}}),
              ElementsAre("new", "left-behind node b"));
  const Storage fresh = mounted();
  EXPECT_NE(fresh, kLocal);
  start("shop.db.1", 2);
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("kept node b"));
  EXPECT_EQ(mounted(), fresh);
}

TEST_F(VolumePlanTest, CopiesOnSeveralNodesNeedAChoiceUnlessOnlyOneHasData) {
  stored_["a"][kLocal] = stored_["c"][kLocal] = left_by_compose();
  EXPECT_THAT(refusal(with_volume(kLocal)), HasSubstr("copies on node a and node c"));
  EXPECT_THAT(refusal(with_volume(kLocal), {.adopted = {"shop_db=b"}}), HasSubstr("b has not"));
  ASSERT_TRUE(plan(with_volume(kLocal), {.adopted = {"shop_db=c"}}));
  stored_["a"][kLocal].is_empty = true;
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("adopted node c"));
}

TEST_F(VolumePlanTest, ReplicasGetOneAdoptedCopyEach) {
  stored_["a"][kLocal] = stored_["c"][kLocal] = left_by_compose();
  StackSpec spec = with_volume(kLocal);
  spec.services.at("db").replicas = 2;
  EXPECT_THAT(deploy(spec), ElementsAre("adopted node a", "adopted node c"));
  EXPECT_THAT(possible_nodes("shop.db.1"), ElementsAre("a"));
  EXPECT_THAT(possible_nodes("shop.db.2"), ElementsAre("c"));
}

TEST_F(VolumePlanTest, ANodeThatDidNotRespondIsNamed) {
  silent_ = "c";
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("new"));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("node c did not respond")));
}

TEST_F(VolumePlanTest, AForeignWriterStopsOnlyTheFirstDeploy) {
  (stored_["a"][kLocal] = left_by_compose()).users = {{"shop-db-1", "", true, true}};
  EXPECT_THAT(refusal(with_volume(kLocal)), AllOf(HasSubstr("container shop-db-1"),
                                                  HasSubstr("--allow-foreign-writers shop_db")));
  EXPECT_THAT(deploy(with_volume(kLocal), {.foreign_writers = {"shop_db"}}),
              ElementsAre("adopted node a"));
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("kept node a"));
}

TEST_F(VolumePlanTest, AnonymousDataOfTheOldProjectMustBeMountedOrLeftBehind) {
  old_["a"] = {{"earlier-task", "db", false, {{"/data", "stale"}}}};
  old_["b"] = {{"shop-db-1", "db", true, {{"/data", "0123"}}}};
  const StackSpec unmounted = tests::stack({tests::service("db")});
  for (const StackSpec& spec : {with_volume({}), unmounted}) {
    EXPECT_THAT(refusal(spec), AllOf(HasSubstr("shop-db-1 on node b"), HasSubstr("volume 0123"),
                                     testing::Not(HasSubstr("stale"))));
  }
  EXPECT_TRUE(plan(with_volume(kLocal)));
  EXPECT_TRUE(plan(with_volume({}, "other")));
  EXPECT_THAT(deploy(with_volume({}), {.new_volumes = {"shop.db.1:/data"}}), ElementsAre("new"));
  EXPECT_TRUE(plan(with_volume({})));
}

TEST_F(VolumePlanTest, ARelativeBindIsNotCopiedWhileTheOldProjectRuns) {
  const Storage bind{"", "shop_bind-0123456789abcdef"};
  old_["b"] = {{"shop-db-1", "db", true}};
  EXPECT_THAT(refusal(with_volume(bind)), HasSubstr("shop-db-1 on node b may still write"));
  EXPECT_TRUE(plan(with_volume(bind), {.foreign_writers = {bind.path}}));
  old_["b"].front().is_running = false;
  EXPECT_TRUE(plan(with_volume(bind)));
}

TEST_F(VolumePlanTest, AForeignReaderOrStoppedWriterDoesNotStopADeploy) {
  (stored_["a"][kLocal] = left_by_compose()).users = {{"reader", "", true, false},
                                                      {"old", "", false, true}};
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("adopted node a"));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("stopped container old")));
}

TEST_F(VolumePlanTest, ARowWinsOverTheDefaultDriveInBothDirections) {
  deploy(with_volume(kLocal));
  start("shop.db.1", 2);
  folder_ = "shared/shop";
  EXPECT_THAT(deploy(with_volume(kOnDrive)), ElementsAre("kept node b"));
  EXPECT_EQ(mounted(), kLocal);

  EXPECT_THAT(deploy(with_volume(kOnDrive), {.new_volumes = {"db"}}),
              ElementsAre("new drive:shared/shop/db", "left-behind node b"));
  confirm_stops();
  start("shop.db.1", 1);
  remove_stack();
  folder_.clear();
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("kept drive:shared/shop/db"));
  EXPECT_EQ(mounted(), kOnDrive);
}

TEST_F(VolumePlanTest, NamingAnotherVolumeLeavesTheOldOneBehind) {
  deploy(with_volume(kLocal));
  start("shop.db.1", 2);
  EXPECT_THAT(refusal(with_volume({"sharde", "db"})), HasSubstr("no node has the drive sharde"));
  EXPECT_THAT(deploy(with_volume({"", "shop_other"})), ElementsAre("new", "left-behind node b"));
  EXPECT_TRUE(state().volumes.rows.contains({"shop_db", "b"}));
}

TEST_F(VolumePlanTest, DataThatIsGoneStopsADeployUntilTheUserAsksForANewVolume) {
  deploy(with_volume(kLocal));
  start("shop.db.1", 2);
  remove_stack();
  stored_.clear();
  EXPECT_THAT(refusal(with_volume(kLocal)),
              AllOf(HasSubstr("had data on node b"), HasSubstr("--new-volume shop_db")));
  EXPECT_THAT(deploy(with_volume(kLocal), {.new_volumes = {"shop_db"}}), ElementsAre("new"));
}

TEST_F(VolumePlanTest, AVolumeThatDockerHasCreatedAgainCountsAsGone) {
  deploy(with_volume(kLocal));
  start("shop.db.1", 2);
  VolumeRows labelled = state().volumes.rows;
  labelled.begin()->second.is_labelled = true;
  world_.apply(ReportVolumes{world_.life(2), state().applied, labelled});
  remove_stack();
  stored_["b"][kLocal].is_empty = true;
  ASSERT_TRUE(plan(with_volume(kLocal)));
  stored_["b"][kLocal].labels.clear();
  EXPECT_THAT(refusal(with_volume(kLocal)), HasSubstr("had data on node b"));
  EXPECT_THAT(deploy(with_volume(kLocal), {.new_volumes = {"shop_db"}}), ElementsAre("new"));
}

TEST_F(VolumePlanTest, DataOnANodeThatWasDownCanBeAdoptedLater) {
  stored_["c"][kLocal] = left_by_compose();
  silent_ = "c";
  deploy(with_volume(kLocal));
  start("shop.db.1", 2);
  silent_.clear();
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("kept node b"));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("--adopt-volume shop_db=c")));
  EXPECT_THAT(deploy(with_volume(kLocal), {.adopted = {"shop_db=c"}}),
              ElementsAre("adopted node c", "left-behind node b"));
  EXPECT_THAT(possible_nodes("shop.db.1"), ElementsAre("c"));
  EXPECT_TRUE(is_being_retired(state().volumes, {"shop_db", "b"}, kLocal));
}

TEST_F(VolumePlanTest, AOneOffRunMayWriteOnlyWhileItsServiceIsStopped) {
  deploy(with_volume(kLocal));
  start("shop.db.1", 2);
  const SecretBox secrets("key");
  const OneOffRequest request{.stack = "shop", .service = "db", .key = "1"};
  EXPECT_FALSE(plan_one_off(state(), secrets, request));
  world_.apply(SetStopped{.stack = "shop"});
  confirm_stops();
  const auto run = plan_one_off(state(), secrets, request);
  ASSERT_TRUE(run) << run.error().context;
  world_.apply(*run);
  EXPECT_FALSE(world_.run(SetStopped{.stack = "shop", .is_stopped = false}).holds());
}

TEST_F(VolumePlanTest, AnInstanceNamesTheVolumeThatItsLostNodeHas) {
  deploy(with_volume(kLocal));
  start("shop.db.1", 2);
  world_.set_reachable(2, false);
  world_.withdraw("shop.db.1");
  EXPECT_THAT(explain(state(), {"shop", "db", 1}),
              AllOf(HasSubstr("volume shop_db is on node b"), HasSubstr("node rm b")));
}

TEST_F(VolumePlanTest, ARestoreWithoutDataDeploysTheStackStopped) {
  EXPECT_THAT(deploy(with_volume(kLocal), {.stops_if_missing = true}),
              ElementsAre(testing::StartsWith("missing")));
  EXPECT_THAT(possible_nodes("shop.db.1"), IsEmpty());
  EXPECT_THAT(refusal(with_volume(kLocal)), HasSubstr("volume import shop_db"));
  stored_["c"][kLocal] = left_by("io.clouduler.stack");
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("adopted node c"));
}

TEST_F(VolumePlanTest, AChoiceMustNameAVolumeOfTheStack) {
  EXPECT_THAT(refusal(with_volume(kLocal), {.new_volumes = {"shop_bd"}}),
              AllOf(HasSubstr("shop_bd"), HasSubstr("use one of: shop_db")));
}

TEST_F(VolumePlanTest, ARenamedServiceWaitsForTheOldWriterAndKeepsItsAnonymousVolume) {
  deploy(with_volume({}));
  start("shop.db.1", 3);
  const Storage storage = mounted();
  EXPECT_THAT(deploy(with_volume({}, "database")), ElementsAre("kept node c"));
  EXPECT_THAT(possible_nodes("shop.database.1"), ElementsAre("c"));
  const container::Run run = world_.place("shop.database.1", 3);
  EXPECT_EQ(mounted("shop.database.1"), storage);
  EXPECT_THAT(find_volume_obstacle(state(), run), HasSubstr("waiting for shop.db.1"));
  confirm_stops();
  EXPECT_EQ(find_volume_obstacle(state(), run), "");
}

// Seed 798 of the volume histories.
TEST_F(VolumePlanTest, ARestoreDoesNotMissAnAnonymousVolumeThatIsAboutToBeCreated) {
  deploy(with_volume({}));
  world_.place("shop.db.1", 3);
  EXPECT_THAT(deploy(with_volume({}), {.stops_if_missing = true}), ElementsAre("new"));
}

// Seed 204 of the volume histories.
TEST_F(VolumePlanTest, ARenameFailsIfTheOldServiceHasGotAVolumeSinceThePlan) {
  deploy(with_volume({}));
  const auto planned = plan(with_volume({}, "database"));
  ASSERT_TRUE(planned);
  start("shop.db.1", 3);
  const DeployStack late{.name = "shop",
                         .spec = planned->spec,
                         .source = "",
                         .variables = {},
                         .volumes = planned->changes};
  EXPECT_EQ(world_.run(late).verdict, cmdlog::Verdict::changed_since);
  EXPECT_THAT(deploy(with_volume({}, "database")), ElementsAre("kept node c"));
}

TEST_F(VolumePlanTest, AServiceWithOnlyALaterReplicasVolumeMayStillBeASuccessor) {
  StackSpec both = with_volume({});
  both.services.merge(with_volume({}, "database").services);
  both.services.at("database").replicas = 2;
  deploy(both);
  start("shop.db.1", 3);
  start("shop.database.2", 2);
  remove_stack();
  EXPECT_THAT(refusal(with_volume({}, "database")), HasSubstr("database may be its successor"));
}

TEST_F(VolumePlanTest, TheSuccessorOfARemovedServiceMustBeCertain) {
  deploy(with_volume({}));
  start("shop.db.1", 3);
  const std::string name = mounted().path;
  StackSpec two = with_volume({}, "left");
  two.services.merge(with_volume({}, "right").services);
  EXPECT_THAT(refusal(two), HasSubstr("service left or right may be its successor"));
  ASSERT_TRUE(plan(two, {.new_volumes = {name}}));
  EXPECT_THAT(deploy(two, {.adopted = {name + "=right"}}), ElementsAre("kept node c", "new"));
  EXPECT_EQ(mounted("shop.right.1").path, name);
}

TEST_F(VolumePlanTest, AnImageVolumeSurvivesScalingToZeroButNotAFailover) {
  StackSpec spec = tests::stack({tests::service("db")});
  deploy(spec);
  start("shop.db.1", 3, {{"/data", "first"}});
  spec.services.at("db").replicas = 0;
  deploy(spec);
  confirm_stops();
  spec.services.at("db").replicas = 1;
  EXPECT_THAT(deploy(spec), ElementsAre("kept node c"));
  const auto placements = plan_schedule(state(), 7);
  ASSERT_EQ(placements.size(), 1U);
  EXPECT_EQ(std::get<PlaceInstance>(placements.front()).node, core::NodeId{3});

  world_.set_reachable(3, false);
  world_.place("shop.db.1", 1);
  EXPECT_THAT(volumes_of(state(), {"shop", "db", 1}), IsEmpty());
  EXPECT_EQ(std::ranges::count(state().events, "volume-left-behind", &EventRow::what), 1);
}

TEST_F(VolumePlanTest, AnAnonymousVolumeIsUnusedWithoutItsMountAndReturnsWithIt) {
  deploy(with_volume({}));
  start("shop.db.1", 3);
  const VolumeKey key{mounted().path, "c"};
  deploy(tests::stack({tests::service("db")}));
  confirm_stops();
  const container::Run run = world_.place("shop.db.1", 3);
  EXPECT_FALSE(check_removal(state(), key, Removal::with_data)) << "the image may declare it";
  world_.apply(
      ReportVolumes{world_.life(3), state().applied, volumes_to_confirm(state(), run, {}), run});
  EXPECT_THAT(volumes_to_confirm(state(), run, {}), IsEmpty());
  EXPECT_TRUE(check_removal(state(), key, Removal::with_data));

  StackSpec other_image = tests::stack({tests::service("db")});
  other_image.services.at("db").image = "other";
  EXPECT_THAT(plan(other_image)->outcomes, testing::SizeIs(1));
  EXPECT_THAT(deploy(with_volume({})), ElementsAre("kept node c"));
  EXPECT_EQ(mounted().path, key.name);
  EXPECT_FALSE(check_removal(state(), key, Removal::with_data));
}

TEST_F(VolumePlanTest, AVolumeWithADriverIsNotReplaced) {
  (stored_["a"][kLocal] = left_by_compose()).has_driver = true;
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("adopted node a"));
  EXPECT_THAT(refusal(with_volume(kLocal), {.new_volumes = {"db"}}), HasSubstr("driver options"));
}

TEST_F(VolumePlanTest, AGlobalInstanceFindsItsVolumeAfterTheNodesIdsHaveChanged) {
  StackSpec spec = with_volume({});
  spec.services.at("db").is_global = true;
  deploy(spec);
  start("shop.db.1", 1);
  start("shop.db.2", 2);
  const Storage of_a = mounted("shop.db.1");
  const Storage of_b = mounted("shop.db.2");
  remove_stack();
  deploy(spec);
  State restored = state();
  restored.nodes.at(core::NodeId{1}).name = "d";
  restored.nodes.at(core::NodeId{2}).name = "a";
  restored.nodes.at(core::NodeId{3}).name = "b";
  std::vector<Storage> storages;
  for (std::uint32_t node = 1; node <= 3; ++node) {
    assign_volumes(restored, {"shop", "db", node}, core::NodeId{node});
    storages.push_back(volumes_of(restored, {"shop", "db", node}).at(0).storage);
  }
  EXPECT_THAT(storages, ElementsAre(AllOf(testing::Ne(of_a), testing::Ne(of_b)), of_a, of_b));
}

TEST_F(VolumePlanTest, AServiceThatBecomesGlobalKeepsItsAnonymousVolumeUnlessTheUserDeclines) {
  StackSpec global = with_volume({});
  global.services.at("db").is_global = true;
  deploy(with_volume({}));
  start("shop.db.1", 3);
  const Storage storage = mounted();
  const tests::ContainerWorld replicated = world_;
  remove_stack();
  deploy(global);
  start("shop.db.3", 3);
  EXPECT_EQ(mounted("shop.db.3"), storage);

  world_ = replicated;
  deploy(global, {.new_volumes = {storage.path}});
  start("shop.db.3", 3);
  EXPECT_NE(mounted("shop.db.3"), storage);
}

TEST_F(VolumePlanTest, ANodeThatIsRemovedBeforeItConfirmsItsVolumesHasLostThem) {
  world_ = tests::ContainerWorld();
  world_.upgrade(feature::kVolumeRows.level - 1);
  world_.deploy("shop", with_volume(kLocal));
  world_.place("shop.db.1", 3);
  world_.upgrade();
  world_.apply(ConfirmDown{.node = core::NodeId{3}, .flagged = world_.set_reachable(3, false)});
  world_.apply(RemoveNode{.node = core::NodeId{3}});
  const VolumeRow& row = state().volumes.rows.at({"shop_db", "c"});
  EXPECT_EQ(row.phase, VolumePhase::missing);
  EXPECT_TRUE(has_lost_data(row, {.exists = true, .is_empty = true}));
  EXPECT_FALSE(has_lost_data(row, {.exists = true}));
}

TEST_F(VolumePlanTest, ARestoreDoesNotStopAStackForAVolumeThatWasNeverCreated) {
  StackSpec spec = with_volume(kLocal);
  spec.services.at("db").replicas = 0;
  deploy(spec);
  EXPECT_THAT(deploy(spec, {.stops_if_missing = true}), ElementsAre("new"));
  EXPECT_FALSE(state().stacks.at("shop").is_stopped);
}

TEST_F(VolumePlanTest, ARemovedOneOffRunLeavesNoRows) {
  deploy(tests::stack({tests::service("db")}));
  world_.apply(
      plan_one_off(state(), SecretBox("key"), {.stack = "shop", .service = "db", .key = "1"})
          .value());
  start("shop-run-1.db-run-1.1", 2, {{"/data", "scratch"}});
  EXPECT_THAT(state().volumes.rows, testing::SizeIs(1));
  world_.apply(RemoveStack{.name = "shop-run-1"});
  EXPECT_EQ(state().volumes, VolumeTable());
}

TEST_F(VolumePlanTest, ALostCopyIsNotReplacedByTheCopyOfAnotherReplica) {
  StackSpec spec = with_volume(kLocal);
  spec.services.at("db").replicas = 2;
  deploy(spec);
  start("shop.db.1", 3);
  start("shop.db.2", 1);
  EXPECT_THAT(plan_scale(state(), "shop", "db", 1)->warnings,
              ElementsAre(HasSubstr("node a keeps the copy")));
  remove_stack();
  stored_["c"].clear();
  spec.services.at("db").replicas = 1;
  EXPECT_THAT(refusal(spec), HasSubstr("--adopt-volume shop_db=a"));
  const tests::ContainerWorld before = world_;
  EXPECT_THAT(deploy(spec, {.new_volumes = {"db"}}), ElementsAre("new node c", "kept node a"));
  EXPECT_THAT(possible_nodes("shop.db.1"), ElementsAre("c"));

  world_ = before;
  world_.apply(RemoveNode{.node = core::NodeId{3}});
  StackSpec tied = spec;
  tied.services.at("db").constraints = {{.key = "node.name", .value = "a"}};
  EXPECT_THAT(refusal(tied, {.new_volumes = {"db"}}), HasSubstr("has another copy"));
  EXPECT_THAT(deploy(spec, {.new_volumes = {"db"}}), ElementsAre("new node b", "kept node a"));
  EXPECT_THAT(possible_nodes("shop.db.1"), ElementsAre("b"));
}

TEST_F(VolumePlanTest, ADeployWarnsOfAnotherStacksWriter) {
  StackSpec other = with_volume(kLocal);
  other.volumes.at("db").name = "shop_db";
  world_.deploy("other", other);
  start("other.db.1", 2);
  deploy(with_volume(kLocal));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("also written by other.db.1")));
}

TEST_F(VolumePlanTest, AMountOverAnImageVolumeSaysHowToCopyItsData) {
  deploy(tests::stack({tests::service("db")}));
  start("shop.db.1", 3, {{"/data", "first"}});
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("new", "left-behind node c"));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("export first | clouduler volume import shop_db")));
}

TEST_F(VolumePlanTest, ADeployListsEachReplicasVolumeAndThoseOfARemovedStack) {
  StackSpec spec = with_volume({});
  spec.services.at("db").replicas = 2;
  EXPECT_THAT(deploy(spec), ElementsAre("new", "new"));
  start("shop.db.1", 3);
  remove_stack();
  EXPECT_TRUE(plan(with_volume({}))->changes_volumes);
}

TEST_F(VolumePlanTest, AChangedModeWaitsForTheOldWriter) {
  StackSpec spec = with_volume(kLocal);
  deploy(spec);
  start("shop.db.1", 2);
  spec.services.at("db").is_global = true;
  deploy(spec);
  EXPECT_THAT(find_volume_obstacle(state(), world_.place("shop.db.2", 2)),
              HasSubstr("waiting for shop.db.1"));
}

TEST_F(VolumePlanTest, ServicesThatShareAVolumeDoNotWaitForEachOther) {
  StackSpec spec = with_volume(kLocal);
  spec.services.merge(with_volume(kLocal, "backup").services);
  deploy(spec);
  start("shop.db.1", 2);
  EXPECT_EQ(find_volume_obstacle(state(), world_.place("shop.backup.1", 2)), "");
}

TEST_F(VolumePlanTest, AConstraintAgainstTheVolumesNodeGivesNoEmptyCopy) {
  stored_["a"][kLocal] = left_by_compose();
  StackSpec spec = with_volume(kLocal);
  spec.services.at("db").constraints = {{.key = "node.hostname", .value = "b"}};
  EXPECT_THAT(deploy(spec), ElementsAre("adopted node a"));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("volume move shop_db")));
  EXPECT_THAT(plan_schedule(state(), 7), IsEmpty());
}

TEST_F(VolumePlanTest, AStoppedStackKeepsItsInstancesThroughADeploy) {
  deploy(with_volume(kLocal));
  start("shop.db.1", 2);
  world_.apply(SetStopped{.stack = "shop"});
  confirm_stops();
  StackSpec changed = with_volume(kLocal);
  changed.services.at("db").image = "newer";
  deploy(changed);
  EXPECT_THAT(possible_nodes("shop.db.1"), IsEmpty());
  world_.apply(SetStopped{.stack = "shop", .service = "db", .is_stopped = false});
  EXPECT_THAT(possible_nodes("shop.db.1"), ElementsAre("b"));
}

TEST_F(VolumePlanTest, AnUpgradeAddsRowsAndChangesNoRun) {
  world_ = tests::ContainerWorld();
  world_.upgrade(feature::kVolumeRows.level - 1);
  StackSpec spec = with_volume(kOnDrive);
  spec.services.merge(with_volume({"", "shop_cache"}, "cache").services);
  spec.volumes["cache"];
  world_.deploy("shop", spec);
  world_.place("shop.db.1", 1);
  world_.place("shop.cache.1", 3);
  const auto instances = state().instances;
  world_.upgrade();
  EXPECT_EQ(state().instances, instances);
  EXPECT_EQ(unconfirmed_volumes(state(), core::NodeId{3}).size(), 2U);

  stored_[""][kOnDrive].exists = stored_["c"][{"", "shop_cache"}].exists = true;
  remove_stack();
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("kept drive:shared/shop/db"));
  EXPECT_EQ(mounted(), kOnDrive);
}

}  // namespace
}  // namespace volume_plan_test
}  // namespace container
