// ports::BackupRepository, over restic and the simulated implementation.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/whole_file.h"
#include "containers/adapters/drives/drive_marker.h"
#include "containers/adapters/volume_backups/local_volume_backups.h"
#include "sim/containers/volumes/sim_volume_backups.h"
#include "sim/containers/volumes/sim_volume_copies.h"
#include "tests/base/support/scratch.h"
#include "tests/containers/adapters/drives/drive_loop.h"

namespace adapters::backup_repository_contract_test {
namespace {

using container::Storage;
using container::VolumeSnapshot;

/// The parameter: whether the adapter is the real one.
class BackupRepositoryTest : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    if (GetParam() && ::geteuid() != 0) GTEST_SKIP() << "a backup mounts its source";
    std::filesystem::create_directories(drive_ + "/db");
    drives_["d"] = {.path = drive_, .id = mark_drive(drive_).value()};
    files_.mounted = drives_;
    access.location = scratch_.path() + "/repository";
  }

  ports::BackupRepository& repository() {
    if (GetParam()) return real_;
    return fake_;
  }

  void save(const std::string& text, const VolumeSnapshot& description) {
    std::ofstream(drive_ + "/db/file") << text;
    simulated_.provide(storage) = {{"file", text}};
    const auto saved = loop.wait(repository().save(access, {storage}, description));
    ASSERT_TRUE(saved) << saved.error().context;
  }

  std::string staged_text() {
    if (GetParam()) return read_file(drive_ + "/.clouduler-staging-s/data/file").value().value();
    return simulated_.data_of(sim::SimVolumeCopies::staging_of(storage, "s"))->at("file");
  }

  tests::DriveLoop loop;
  ports::RepositoryAccess access{.password = "secret"};
  const Storage storage{"d", "db"};

 private:
  tests::Scratch scratch_;
  const std::string drive_ = scratch_.path() + "/drive";
  std::map<std::string, ports::HostDrive> drives_;
  sim::SimWorld world_{1};
  sim::SimMachine machine_{world_};
  sim::SimHostFiles files_{world_, nullptr, machine_.missing_paths};
  sim::SimVolumes simulated_{world_, machine_, files_, nullptr};
  sim::SimBackupStorage shared_;
  AsioTimers timers_;
  sim::SimVolumeBackups fake_{timers_, simulated_, shared_};
  // A drive needs nothing from the store of Docker volumes.
  LocalVolumeCopies copies_{loop.loop.get_executor(), timers_, simulated_,
                            [this] { return drives_; }};
  LocalVolumeBackups real_{loop.loop.get_executor(), timers_, copies_, scratch_.path() + "/cache"};
};

TEST_P(BackupRepositoryTest, RetentionRemovesOnlyTheOldSnapshotsOfOneClustersCopy) {
  EXPECT_FALSE(loop.wait(repository().open(access, false)));
  access.id = loop.wait(repository().open(access, true)).value();
  const std::vector<VolumeSnapshot> saved{{"", "drive:d/a,b", "n1", "shop", "old", 1000},
                                          {"", "drive:d/a,b", "n2", "shop", "new", 2000},
                                          {"", "drive:d/a,b", "n1", "shop", "new", 3000},
                                          {"", "drive:d/a,b", "n1", "shop", "new", 4000, 2}};
  for (const VolumeSnapshot& one : saved) save(std::to_string(one.at_ms), one);
  ASSERT_TRUE(loop.wait(repository().expire(access, saved.back(), {1, 0, 0, 0, 0, 0})));

  std::vector<VolumeSnapshot> kept = loop.wait(repository().list(access)).value();
  ASSERT_TRUE(loop.wait(
      repository().stage(access, kept.at(1).id, storage, "s", ports::StagedShape::directory)));
  EXPECT_EQ(staged_text(), "2000");
  for (VolumeSnapshot& one : kept) one.id.clear();
  EXPECT_THAT(kept, testing::ElementsAre(saved[0], saved[1], saved[3]));
  access.id = std::string(64, 'f');
  EXPECT_FALSE(loop.wait(repository().list(access)));
}

INSTANTIATE_TEST_SUITE_P(RealAndFake, BackupRepositoryTest, testing::Bool());

}  // namespace
}  // namespace adapters::backup_repository_contract_test
