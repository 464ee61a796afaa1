#include <gmock/gmock.h>

#include "containers/model/release/scale.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/schedule/schedule.h"
#include "containers/model/volumes/volume_removal.h"
#include "containers/model/volumes/volume_users.h"
#include "tests/containers/model/volumes/volume_deploys.h"

namespace container::volume_deploys {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

using VolumePlanTest = VolumeDeploys;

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

TEST_F(VolumePlanTest, ANewNamedVolumeKeepsTheDataAtItsDefaultDrivePath) {
  deploy(with_volume(kOnDrive));
  start("shop.db.1", 2);
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("kept drive:shared/shop/db"));
}

TEST_F(VolumePlanTest, ANamedVolumeWithItsOwnDataIgnoresItsDefaultDrivePath) {
  StackSpec both = with_volume(kLocal);
  both.services.merge(with_volume(kOnDrive, "old").services);
  deploy(both);
  start("shop.db.1", 2);
  start("shop.old.1", 1);
  deploy(with_volume(kLocal));
  EXPECT_EQ(mounted(), kLocal);
  remove_stack();
  deploy(with_volume(kLocal));
  EXPECT_EQ(mounted(), kLocal);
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

TEST_F(VolumePlanTest, AVolumeWithADriverIsNotReplaced) {
  (stored_["a"][kLocal] = left_by_compose()).has_driver = true;
  EXPECT_THAT(deploy(with_volume(kLocal)), ElementsAre("adopted node a"));
  EXPECT_THAT(refusal(with_volume(kLocal), {.new_volumes = {"db"}}), HasSubstr("driver options"));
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

TEST_F(VolumePlanTest, ARestoreDoesNotStopAStackForAVolumeThatWasNeverCreated) {
  StackSpec spec = with_volume(kLocal);
  spec.services.at("db").replicas = 0;
  deploy(spec);
  EXPECT_THAT(deploy(spec, {.stops_if_missing = true}), ElementsAre("new"));
  EXPECT_FALSE(state().stacks.at("shop").is_stopped);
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

TEST_F(VolumePlanTest, AConstraintAgainstTheVolumesNodeGivesNoEmptyCopy) {
  stored_["a"][kLocal] = left_by_compose();
  StackSpec spec = with_volume(kLocal);
  spec.services.at("db").constraints = {{.key = "node.hostname", .value = "b"}};
  EXPECT_THAT(deploy(spec), ElementsAre("adopted node a"));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("volume move shop_db")));
  EXPECT_THAT(plan_schedule(state(), 7), IsEmpty());
}

}  // namespace
}  // namespace container::volume_deploys
