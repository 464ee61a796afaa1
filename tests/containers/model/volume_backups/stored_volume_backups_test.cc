#include <gtest/gtest.h>

#include "base/core/encoding/codec.h"
#include "base/log/entry.h"
#include "tests/base/support/golden.h"
#include "tests/containers/model/state/stored_files.h"
#include "tests/containers/support/container_world.h"

namespace container::stored_volume_backups_test {
namespace {

using core::Index;

TEST(StoredVolumeBackupsTest, TheCommandsAndTheStateOfLevel10KeepTheirEncoding) {
  const VolumeBackupSettings settings{"/nas", "id", "earlier", 1, 2, 3, {4, 5, 6, 7, 8, 9}};
  const BackupRule rule{BackupMethod::command, {"dump", "--all"}, "db"};
  const VolumeKey key{"shop_db", "b"};
  const SavedSnapshot saved{"4f1c09aa", 10, 11};
  const VolumeJob job{.kind = VolumeJob::Kind::backup,
                      .transfers = {{key, "b", {"", "shop_db"}, {}, false, "4f1c09aa"}},
                      .backup = rule,
                      .is_saved = true};
  const std::vector<Command> commands{SetVolumeBackupSettings{settings, Index{12}, 13},
                                      SetVolumePolicy{"shop_db", rule, 14U, true, 15},
                                      CompleteVolumeBackup{Index{16}, 17, "id", {saved}, 18},
                                      FailVolumeBackup{{key}, "why", 19},
                                      ReportRetention{"why", true, 20},
                                      BeginVolumeJob{job, Index{21}}};
  Words written;
  for (const Command& command : commands) {
    EXPECT_EQ(format_of(command), 10U);
    written.push_back(cmdlog::encode_entry(cmdlog::Service::container, command));
    EXPECT_EQ(cmdlog::decode_entry<Command>(cmdlog::Service::container, written.back()), command);
  }
  written.push_back(core::encoded(VolumeBackups{
      settings, Index{22}, 23, {{key, {saved, "why", 24}}}, {{"shop_db", 25}}, "locked", 26}));
  written.push_back(core::encoded(VolumePolicy{rule, 27, 28U}));
  const std::string file = tests::file_of(written);
  EXPECT_EQ(tests::golden("containers/container_volume_backups_10.bin", file), file);
}

}  // namespace
}  // namespace container::stored_volume_backups_test
