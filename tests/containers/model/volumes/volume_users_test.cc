#include "containers/model/volumes/volume_users.h"

#include <gmock/gmock.h>

#include "containers/model/run/one_off.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/schedule/schedule.h"
#include "containers/model/volumes/volume_removal.h"
#include "tests/containers/model/volumes/volume_deploys.h"

namespace container::volume_deploys {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

using VolumeUsersTest = VolumeDeploys;

TEST_F(VolumeUsersTest, AOneOffRunMayWriteOnlyWhileItsServiceIsStopped) {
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

TEST_F(VolumeUsersTest, AnInstanceNamesTheVolumeThatItsLostNodeHas) {
  deploy(with_volume(kLocal));
  start("shop.db.1", 2);
  world_.set_reachable(2, false);
  world_.withdraw("shop.db.1");
  EXPECT_THAT(explain(state(), {"shop", "db", 1}),
              AllOf(HasSubstr("volume shop_db is on node b"), HasSubstr("node rm b")));
}

TEST_F(VolumeUsersTest, AnImageVolumeSurvivesScalingToZeroButNotAFailover) {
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

TEST_F(VolumeUsersTest, AnAnonymousVolumeIsUnusedWithoutItsMountAndReturnsWithIt) {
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

TEST_F(VolumeUsersTest, AGlobalInstanceFindsItsVolumeAfterTheNodesIdsHaveChanged) {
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

TEST_F(VolumeUsersTest, ANodeThatIsRemovedBeforeItConfirmsItsVolumesHasLostThem) {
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

TEST_F(VolumeUsersTest, ARemovedOneOffRunLeavesNoRows) {
  deploy(tests::stack({tests::service("db")}));
  world_.apply(
      plan_one_off(state(), SecretBox("key"), {.stack = "shop", .service = "db", .key = "1"})
          .value());
  start("shop-run-1.db-run-1.1", 2, {{"/data", "scratch"}});
  EXPECT_THAT(state().volumes.rows, testing::SizeIs(1));
  world_.apply(RemoveStack{.name = "shop-run-1"});
  EXPECT_EQ(state().volumes, VolumeTable());
}

TEST_F(VolumeUsersTest, AChangedModeWaitsForTheOldWriter) {
  StackSpec spec = with_volume(kLocal);
  deploy(spec);
  start("shop.db.1", 2);
  spec.services.at("db").is_global = true;
  deploy(spec);
  EXPECT_THAT(find_volume_obstacle(state(), world_.place("shop.db.2", 2)),
              HasSubstr("waiting for shop.db.1"));
}

TEST_F(VolumeUsersTest, ServicesThatShareAVolumeDoNotWaitForEachOther) {
  StackSpec spec = with_volume(kLocal);
  spec.services.merge(with_volume(kLocal, "backup").services);
  deploy(spec);
  start("shop.db.1", 2);
  EXPECT_EQ(find_volume_obstacle(state(), world_.place("shop.backup.1", 2)), "");
}

TEST_F(VolumeUsersTest, AStoppedStackKeepsItsInstancesThroughADeploy) {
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

TEST_F(VolumeUsersTest, AnUpgradeAddsRowsAndChangesNoRun) {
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

// Seed 2485 of the volume histories.
TEST_F(VolumeUsersTest, ACopyThatAnEarlierClusterRetiredAtTheSameIndexKeepsItsRow) {
  VolumeTable table;
  const VolumeKey key{"shop_db", "a"};
  const VolumeChanges renewal{.retired = {key}, .put = {{key, {.storage = kLocal}}}};
  table.rows[key] = {.storage = kLocal};
  edit_volumes(table, renewal, {.low = 1}, core::Index{7});
  edit_volumes(table, renewal, {.low = 2}, core::Index{7});
  Words names;
  for (const auto& [one, row] : table.rows) names.push_back(one.name);
  EXPECT_THAT(names,
              ElementsAre("shop_db", "shop_db.retired-7-000001", "shop_db.retired-7-000002"));
}

}  // namespace
}  // namespace container::volume_deploys
