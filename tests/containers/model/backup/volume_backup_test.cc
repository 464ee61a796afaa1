#include "containers/model/backup/volume_backup.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "containers/model/volumes/volume_table.h"
#include "tests/containers/support/container_world.h"

namespace container::volume_backup_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Key;
using testing::Pair;

/// A moved volume with its retired copy, an image volume and the copy of a global service.
VolumeTable saved_table() {
  VolumeTable table;
  table.rows[{"shop_db", ""}] = {.phase = VolumePhase::missing,
                                 .storage = {"shared", "shop/db"},
                                 .stack = "shop",
                                 .users = {{"blog", "web", 2}, {"shop", "db", 1}},
                                 .seed = {"./data", "00ff"}};
  table.rows[{"shop_db.retired-7", "a"}] = {
      .phase = VolumePhase::retired, .storage = {"", "shop_db.retired-7"}, .stack = "shop"};
  table.rows[{"shop.db.1_01", "b"}] = {.kind = VolumeKind::image,
                                       .phase = VolumePhase::missing,
                                       .storage = {"", "shop.db.1_01"},
                                       .stack = "shop",
                                       .target = "/cache",
                                       .image = "pg",
                                       .is_inferred = true};
  table.rows[{"logs_state", "c"}] = {.phase = VolumePhase::missing,
                                     .storage = {"", "logs_state"},
                                     .stack = "logs",
                                     .users = {{"logs", "agent", 0}},
                                     .has_driver = true};
  table.aliases = {{"drive:shared/shop/db", "shop_db"}, {"shop.db.1:/cache", "shop.db.1_01"}};
  return table;
}

Backup backup_with_volumes() {
  Backup backup;
  backup.stamp.cluster = {7, 8};
  backup.sealing_key = "key";
  backup.volumes = saved_table();
  backup.stacks["shop"] = {.source = "", .inputs = {}, .state = {false, {"db"}, true}};
  backup.stacks["old"] = {.source = "", .inputs = {}};
  return backup;
}

TEST(VolumeBackupTest, RowsAliasesAndStopsAreReadBack) {
  const core::FileTree files = files_of(backup_with_volumes());
  EXPECT_EQ(read_backup(files).value(), backup_with_volumes());
  EXPECT_FALSE(files.contains("stacks/old/state.json"));
  EXPECT_EQ(nlohmann::ordered_json::parse(files.at("stacks/shop/state.json").content).dump(),
            R"({"stopped":false,"stopped_services":["db"],"follows_sources":true})");
  EXPECT_EQ(nlohmann::ordered_json::parse(files.at("volumes.json").content)["volumes"][0].dump(),
            R"({"name":"logs_state","type":"named","stack":"logs","node":"c","path":"logs_state",)"
            R"("users":["logs.agent.0"],"driver":true})");
}

TEST(VolumeBackupTest, TheComposeDefaultsAreReadBack) {
  tests::ContainerWorld world;
  world.upgrade();
  StackSpec spec = tests::stack({tests::service("db")});
  world.deploy("old", spec);
  spec.has_compose_defaults = true;
  world.deploy("new", spec);
  Backup backup = backup_with_volumes();
  backup.stacks = backup_of(world.state()).stacks;
  const Backup read = read_backup(files_of(backup)).value();
  EXPECT_TRUE(read.stacks.at("new").state.has_compose_defaults);
  EXPECT_FALSE(read.stacks.at("old").state.has_compose_defaults);
}

TEST(VolumeBackupTest, ARestartOfAWriterOrTheLossOfItsNodeChangesNothing) {
  tests::ContainerWorld world;
  world.upgrade();
  StackSpec spec = tests::stack({tests::service("db")});
  spec.volumes["data"] = {};
  spec.services["db"].mounts = {{MountKind::volume, "data", "", "/data", false, ""}};
  world.deploy("shop", spec);
  const container::Run run = world.place("shop.db.1", 3);
  EXPECT_TRUE(backup_of(world.state()).volumes.rows.empty()) << "it has never had data";

  const VolumeRows found{{{"shop_data", "c"}, {.storage = {"", "shop_data"}}}};
  world.apply(ReportVolumes{world.life(3), world.state().applied, found, run});
  const VolumeTable before = backup_of(world.state()).volumes;
  EXPECT_THAT(before.rows, ElementsAre(Key(VolumeKey{"shop_data", "c"})));
  world.withdraw("shop.db.1");
  world.place("shop.db.1", 3);
  EXPECT_EQ(backup_of(world.state()).volumes, before);
  world.apply(RemoveNode{.node = core::NodeId{3}});
  EXPECT_EQ(backup_of(world.state()).volumes, before);
}

TEST(VolumeBackupTest, ACopyThatIsBeingRetiredOrDeletedIsNotSaved) {
  VolumeTable table = saved_table();
  table.rows.at({"shop_db.retired-7", "a"}).phase = VolumePhase::retiring;
  table.rows.at({"shop_db", ""}).phase = VolumePhase::deleting;
  const VolumeTable saved = saved_volumes(table);
  EXPECT_THAT(saved.rows,
              ElementsAre(Key(VolumeKey{"logs_state", "c"}), Key(VolumeKey{"shop.db.1_01", "b"})));
  EXPECT_THAT(saved.aliases, ElementsAre(Key("shop.db.1:/cache")));
}

TEST(VolumeBackupTest, AMalformedRowIsRefusedWithItsPlace) {
  const auto error = [](const std::string& volumes, const std::string& aliases = "{}") {
    core::FileTree files = files_of(backup_with_volumes());
    files["volumes.json"].content = R"({"volumes":)" + volumes + R"(,"aliases":)" + aliases + "}";
    const auto read = read_backup(files);
    return read ? "" : read.error().context;
  };
  const std::string row = R"({"name":"v","type":"named","node":"a","path":"v"})";
  EXPECT_EQ(error("[" + row + "]"), "");
  EXPECT_EQ(error(R"([{"name":"v","type":"named","node":"a","path":"nfs.test/export"}])"), "");
  EXPECT_EQ(error("{}"), "volumes.json: 'volumes' must be a list, not an object");
  EXPECT_THAT(error("[" + row + "," + row + "]"), HasSubstr("volume 2: 'v' is listed twice"));
  EXPECT_THAT(error("[" + row + "]", R"({"x":"other"})"), HasSubstr("'aliases' must be"));
  EXPECT_THAT(error(R"([{"name":"v","type":"named","drive":"d","path":"a/../.."}])"),
              HasSubstr("volumes.json, volume 1: 'path' must be a relative path"));
  EXPECT_THAT(error(R"([{"name":"v","type":"named","node":"a","path":"../v"}])"),
              HasSubstr("'path' must be the name of a Docker volume"));
  EXPECT_THAT(error(R"([{"name":"v","type":"named","path":"v"}])"), HasSubstr("'node' must be"));
  EXPECT_THAT(error(R"([{"name":"v","type":7,"node":"a","path":"v"}])"),
              HasSubstr("'volumes[0].type'"));
  EXPECT_THAT(error("[7]"), HasSubstr("'volumes[0]' must be an object"));
}

TEST(VolumeBackupTest, TheDigestOfASeedIsEncryptedAndAlwaysToTheSameBytes) {
  const SecretBox secrets("key of the cluster");
  const auto sealed_files = [&secrets] {
    Backup backup = backup_with_volumes();
    seal_seed_digests(backup.volumes, secrets);
    return files_of(backup);
  };
  const std::string text = sealed_files().at("volumes.json").content;
  EXPECT_THAT(text, testing::Not(HasSubstr("\"00ff\"")));
  EXPECT_EQ(sealed_files().at("volumes.json").content, text);
  const Backup read = read_backup(sealed_files()).value();
  EXPECT_EQ(open_backup(read, secrets).value().volumes, saved_table());
  const VolumeTable other = open_backup(read, SecretBox("other")).value().volumes;
  EXPECT_EQ(other.rows.at({"shop_db", ""}).seed.digest, "");
}

TEST(VolumeBackupTest, AStackBringsTheVolumesThatItCreatedOrUses) {
  const VolumeTable selected = volumes_of_stacks(saved_table(), {"blog"});
  EXPECT_THAT(selected.rows, ElementsAre(Key(VolumeKey{"shop_db", ""})));
  EXPECT_THAT(selected.aliases, ElementsAre(Key("drive:shared/shop/db")));
  EXPECT_EQ(volumes_of_stacks(saved_table(), {"shop"}).rows.size(), 3u);
}

TEST(VolumeBackupTest, ARestoreAddsUnknownVolumesOnceAndKeepsTheClustersOwnRows) {
  tests::ContainerWorld world;
  world.upgrade();
  VolumeChanges own;
  own.put[{"logs_state", "a"}] = {.phase = VolumePhase::present, .storage = {"", "logs_state"}};
  own.put[{"drive:shared/shop/db", ""}] = {.phase = VolumePhase::present,
                                           .storage = {"shared", "shop/db"}};
  world.apply(ChangeVolumes{own});

  world.apply(ChangeVolumes{plan_volume_restore(world.state(), saved_table())});
  Words rows;
  for (const auto& [key, row] : world.state().volumes.rows) {
    rows.push_back(key.name + " " + key.node + " " + name_of(row.phase));
  }
  EXPECT_THAT(rows, ElementsAre("drive:shared/shop/db  present", "logs_state a present",
                                "shop.db.1_01 b missing", "shop_db.retired-7 a retired"));
  EXPECT_THAT(world.state().volumes.aliases, ElementsAre(Pair("shop.db.1:/cache", "shop.db.1_01"),
                                                         Pair("shop_db", "drive:shared/shop/db")));
  EXPECT_TRUE(plan_volume_restore(world.state(), saved_table()).empty());
}

}  // namespace
}  // namespace container::volume_backup_test
