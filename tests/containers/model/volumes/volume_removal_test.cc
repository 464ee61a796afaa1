#include "containers/model/volumes/volume_removal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/apply/check_stack.h"
#include "containers/model/volumes/volume_placement.h"
#include "tests/containers/support/container_world.h"

namespace container::volume_removal_test {
namespace {

using cmdlog::Verdict;
using testing::ElementsAre;
using testing::HasSubstr;

class VolumeRemovalTest : public testing::Test {
 protected:
  VolumeRemovalTest() {
    world.upgrade();
    spec.volumes["data"] = {};
    spec.services["db"].mounts = {{MountKind::volume, "data", "", "/data", false, ""}};
  }

  /// The stack shop has had data on node a, and no container runs.
  void deploy_and_stop() {
    world.deploy("shop", spec);
    const container::Run run = world.place("shop.db.1", 1);
    world.apply(SetStopped{.stack = "shop"});
    world.apply(ConfirmStopped{
        .life = world.life(1), .run = run, .withdrawn = world.state().leaving.at(run).withdrawn});
  }

  VolumeKey add_row(const std::string& node, const Storage& storage,
                    VolumePhase phase = VolumePhase::present) {
    const VolumeKey key{address_of(storage), node};
    VolumeChanges changes{.seen = world.state().applied};
    changes.put[key] = {.kind = storage.drive.empty() ? VolumeKind::named : VolumeKind::drive_path,
                        .phase = phase,
                        .storage = storage};
    world.apply(ChangeVolumes{changes});
    return key;
  }

  std::string obstacle(const VolumeKey& key, Removal removal = Removal::with_data) const {
    const auto checked = check_removal(world.state(), key, removal);
    return checked ? "" : checked.error().context;
  }

  Verdict deploy(const std::string& name, const StackSpec& stack) {
    return world.run(DeployStack{.name = name, .spec = stack, .source = "", .variables = {}})
        .verdict;
  }

  tests::ContainerWorld world;
  StackSpec spec = tests::stack({tests::service("db")});
  const VolumeKey data{"shop_data", "a"};
};

TEST_F(VolumeRemovalTest, AStoppedServiceAndOneWithoutReplicasStillUseTheirVolumes) {
  spec.services["db"].mounts.push_back({MountKind::volume, "", "", "/cache", false, ""});
  deploy_and_stop();
  const VolumeKey cache{volume_at(world.state().volumes, "shop.db.1:/cache"), "a"};
  for (const std::uint32_t replicas : {1U, 0U}) {
    spec.services["db"].replicas = replicas;
    EXPECT_NE(deploy("shop", spec), Verdict::invalid);
    EXPECT_THAT(obstacle(data), HasSubstr("is used by shop.db;"));
    EXPECT_THAT(obstacle(cache), HasSubstr("is used by shop.db.1;"));
    EXPECT_THAT(obstacle(data, Removal::forget), HasSubstr("is used by"));
  }
  world.apply(RemoveStack{.name = "shop"});
  EXPECT_EQ(obstacle(data) + obstacle(cache), "");
}

TEST_F(VolumeRemovalTest, AWriterThatIsStillStoppingKeepsTheVolume) {
  world.deploy("shop", spec);
  world.place("shop.db.1", 1);
  world.apply(RemoveStack{.name = "shop"});
  EXPECT_THAT(obstacle(data), HasSubstr("mounted by a container of shop.db.1"));
}

TEST_F(VolumeRemovalTest, ADeployThatOvertakesTheMarkKeepsTheData) {
  add_row("a", {"", "shop_data"});
  const ChangeVolumes mark{mark_deleting(world.state(), data)};
  world.deploy("shop", spec);
  EXPECT_EQ(world.run(mark).verdict, Verdict::changed_since);
}

TEST_F(VolumeRemovalTest, NoStackIsDeployedOntoAMarkedVolumeUntilItsRowIsDropped) {
  add_row("a", {"", "shop_data"});
  world.apply(ChangeVolumes{mark_deleting(world.state(), data)});
  EXPECT_EQ(deploy("shop", spec), Verdict::invalid);
  EXPECT_THAT(check(world.state(), "shop", spec).error().context,
              HasSubstr("`clouduler volume rm shop_data --node a`"));
  EXPECT_EQ(obstacle(data), "") << "the removal can be repeated";

  const VolumeRows found{{data, {.storage = {"", "shop_data"}}}};
  world.run(ReportVolumes{.life = world.life(1), .seen = world.state().applied, .found = found});
  EXPECT_EQ(world.state().volumes.rows.at(data).phase, VolumePhase::deleting);

  world.apply(ChangeVolumes{{.seen = world.state().applied, .dropped = {data}}});
  EXPECT_EQ(world.state().events.back().text, "volume shop_data was removed from node a");
  EXPECT_EQ(deploy("shop", spec), Verdict::applied);
}

TEST_F(VolumeRemovalTest, AMarkedCopyDoesNotHoldUpTheUsersOfAnotherCopy) {
  const VolumeKey spare = add_row("b", {"", "shop_data"});
  add_row("c", {"", "shop_data"});
  world.apply(ChangeVolumes{mark_deleting(world.state(), spare)});
  world.deploy("shop", spec);
  EXPECT_THAT(copies_for(world.state(), {"shop", "db", 1}, spec.services["db"], "shop_data"),
              ElementsAre(VolumeKey{"shop_data", "c"}));
}

TEST_F(VolumeRemovalTest, AnInstanceDoesNotReturnToItsMarkedAnonymousVolume) {
  spec.services["db"].mounts = {{MountKind::volume, "", "", "/cache", false, ""}};
  deploy_and_stop();
  const VolumeKey cache{volume_at(world.state().volumes, "shop.db.1:/cache"), "a"};
  world.apply(RemoveStack{.name = "shop"});
  world.apply(ChangeVolumes{mark_deleting(world.state(), cache)});
  world.deploy("shop", spec);
  world.place("shop.db.1", 1);
  EXPECT_NE(volume_at(world.state().volumes, "shop.db.1:/cache"), cache.name);
}

TEST_F(VolumeRemovalTest, ADrivePathIsKeptWhileAServiceMountsAPathAboveOrBelowIt) {
  const VolumeKey media = add_row("", {"shared", "media/films"});
  for (const char* path : {"", "media", "media/films/old"}) {
    ServiceSpec reader = tests::writer("app", path);
    reader.mounts.front().read_only = true;
    world.deploy("tv", tests::stack({reader}));
    EXPECT_THAT(obstacle(media), HasSubstr("which tv.app mounts")) << path;
  }
  world.deploy("tv", tests::stack({tests::writer("app", "media/films-new")}));
  EXPECT_EQ(obstacle(media), "");

  world.apply(ChangeVolumes{mark_deleting(world.state(), media)});
  EXPECT_EQ(deploy("tv", tests::stack({tests::writer("app", "media/films/new")})),
            Verdict::invalid);
}

TEST_F(VolumeRemovalTest, NestedPathsAreRemovedFromTheInsideAndAWholeDriveNever) {
  const VolumeKey drive = add_row("", {"shared", ""});
  const VolumeKey outer = add_row("", {"shared", "db"});
  const VolumeKey inner = add_row("", {"shared", "db/wal"});
  EXPECT_THAT(obstacle(drive), HasSubstr("is a whole drive"));
  EXPECT_EQ(obstacle(drive, Removal::forget), "");
  EXPECT_THAT(obstacle(outer), HasSubstr("contains the data of volume 'drive:shared/db/wal'"));
  EXPECT_EQ(obstacle(inner), "");
}

TEST_F(VolumeRemovalTest, OnlyARowWithoutReachableDataCanBeForgotten) {
  const VolumeKey present = add_row("c", {"", "one"});
  EXPECT_THAT(obstacle(present, Removal::forget), HasSubstr("because node c has its data"));
  EXPECT_EQ(obstacle(add_row("a", {"", "two"}, VolumePhase::missing), Removal::forget), "");

  world.set_reachable(3, false);
  EXPECT_THAT(deleting_node(world.state(), present).error().context, HasSubstr("c is unreachable"));
  EXPECT_NE(obstacle(present, Removal::forget), "");
  world.apply(RemoveNode{.node = core::NodeId{3}});
  EXPECT_THAT(obstacle(present), HasSubstr("`clouduler volume rm one --node c --forget`"));
  EXPECT_EQ(obstacle(present, Removal::forget), "");
}

TEST_F(VolumeRemovalTest, ANameWithSeveralCopiesNeedsANode) {
  add_row("a", {"", "one"});
  add_row("b", {"", "one"});
  EXPECT_THAT(select_volume(world.state(), "one", "").error().context, HasSubstr("nodes a, b"));
  EXPECT_EQ(select_volume(world.state(), "one", "b").value(), (VolumeKey{"one", "b"}));
  EXPECT_EQ(select_volume(world.state(), "one", "c").error().code, core::Errc::not_found);
}

}  // namespace
}  // namespace container::volume_removal_test
