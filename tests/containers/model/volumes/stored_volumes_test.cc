#include <gtest/gtest.h>

#include "base/log/entry.h"
#include "containers/model/volumes/volume_table.h"
#include "tests/base/support/golden.h"
#include "tests/containers/model/state/stored_files.h"
#include "tests/containers/support/container_world.h"

namespace container::stored_volumes_test {
namespace {

using core::Index;

const VolumeKey kStoredKey{"shop_db", "b"};
const VolumeSeed kStoredSeed{"data", "old", "new", true};

VolumeRow full_row() {
  return {.kind = VolumeKind::bind,
          .phase = VolumePhase::staged,
          .storage = {"ssd", "shop/db"},
          .stack = "shop",
          .changed = Index{3},
          .users = {{"shop", "db", 2}},
          .writers = {{{"shop", "db", 2}, 4}},
          .target = "/data",
          .image = "postgres",
          .is_inferred = true,
          .job = Index{5},
          .staging = "token-0",
          .seed = kStoredSeed,
          .is_labelled = true,
          .unused_by_image = "nginx"};
}

VolumeChanges full_changes() {
  return {Index{6},
          {kStoredKey},
          {{"old", "c"}},
          {{kStoredKey, full_row()}},
          {{"drive:ssd/x", "shop_db"}}};
}

DeployStack full_deploy() {
  ServiceSpec service = tests::writer("db", "db");
  service.mounts.front().stored = {std::string(64, 'a'), 7};
  service.mounts.front().streamed = "fingerprint";
  StackInputs inputs;
  inputs.files["key"].stored = {std::string(64, 'b'), 8};
  inputs.files["key"].is_private = true;
  return {.name = "shop",
          .spec = tests::stack({service}),
          .source = "",
          .variables = {},
          .inputs = inputs,
          .volumes = full_changes(),
          .stops = true,
          .stopped_services = {"db"},
          .ignores_sources = true,
          .followed = {"shop_db"}};
}

TEST(StoredVolumesTest, TheCommandsOfLevel9KeepTheirEncoding) {
  const VolumeJob job{.kind = VolumeJob::Kind::follow_source,
                      .phase = VolumeJob::Phase::failed,
                      .transfers = {{kStoredKey, "c", {"ssd", "db"}, kStoredSeed, true}},
                      .worker = "c",
                      .token = "token",
                      .why = "full",
                      .changed_ms = 9,
                      .is_live = true,
                      .attempt = 2,
                      .ended = Index{10},
                      .warnings = {"skipped"}};
  const core::Life life{core::NodeId{2}, core::Epoch{3}};
  const container::Run run{{"shop", "db", 1}, 13};
  const std::vector<Command> commands{
      full_deploy(),
      ChangeVolumes{full_changes(), 11},
      ReportVolumes{life, Index{12}, {{kStoredKey, full_row()}}, run, 14},
      SetStopped{"shop", "db", false, full_changes(), 15},
      BeginVolumeJob{job, Index{16}},
      EndVolumeJob{Index{17}, true, "why", 18, 2, {"skipped"}},
      AttemptVolumeJob{Index{17}, 3},
      SettleVolume{kStoredKey, Index{19}, SettleVolume::Step::no_data, 20}};
  ASSERT_EQ(commands.back().index() + 1, Command(SetCeph()).index());  // The first of level 10.
  Words written;
  for (const Command& command : commands) {
    EXPECT_EQ(format_of(command), 9U);
    written.push_back(cmdlog::encode_entry(cmdlog::Service::container, command));
  }
  const Words kept = tests::entries_in(
      tests::golden("containers/container_commands_9.bin", tests::file_of(written)));
  ASSERT_EQ(written, kept);
  for (std::size_t i = 0; i < kept.size(); ++i) {
    const auto read = cmdlog::decode_entry<Command>(cmdlog::Service::container, kept[i]);
    EXPECT_TRUE(read && *read == commands[i]) << "entry " << i;
  }
}

TEST(StoredVolumesTest, ASnapshotOfLevel9KeepsItsEncoding) {
  tests::ContainerWorld world;
  world.upgrade(9);
  ServiceSpec anonymous = tests::service("cache");
  anonymous.mounts.emplace_back().target = "/cache";
  world.deploy("shop", tests::stack({tests::writer("db", "db"), anonymous}));
  world.place("shop.db.1", 1);
  world.place("shop.cache.1", 2);
  world.apply(SetStopped{"shop", "cache"});
  const VolumeJob job{.transfers = {{{"drive:shared/db", ""}, "c", {"", "db"}}}, .token = "token"};
  world.apply(BeginVolumeJob{job, world.state().applied});
  State state = world.state();
  state.events.clear();
  const std::string written = tests::file_of(tests::snapshot_of(state));
  const std::string kept = tests::golden("containers/container_snapshot_9.bin", written);
  EXPECT_EQ(written, kept);
  const auto read = decode_snapshot(tests::entries_in(kept));
  EXPECT_TRUE(read && *read == state);
}

}  // namespace
}  // namespace container::stored_volumes_test
