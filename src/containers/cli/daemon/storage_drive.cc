#include "containers/cli/daemon/storage_drive.h"

#include <fmt/format.h>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/core/path.h"
#include "containers/adapters/ceph/setup/ceph_files.h"

namespace app {
namespace {

constexpr const char* kStorageDriveRecord = "storage-drive";

}  // namespace

DriveConfig storage_drive_config() {
  return {.path = container::kCephDrivePath,
          .is_replicated = true,
          .fence_command = {},
          .ceph = adapters::CephOptions{.config = adapters::kCephConfigFile,
                                        .user = adapters::kCephDriveUser}};
}

bool has_storage_drive(const std::string& data_dir) {
  return adapters::exists(data_dir + "/" + kStorageDriveRecord).value_or(false);
}

core::Result<void> record_storage_drive(const std::string& data_dir) {
  return adapters::replace_file(data_dir, kStorageDriveRecord,
                                "While this file exists, the node has the drive of `clouduler "
                                "storage`.\n");
}

std::string storage_drive_conflict(const NodeConfig& config) {
  DriveConfig ours = storage_drive_config();
  for (const auto& [name, drive] : config.drives) {
    if (drive.ceph) ours.ceph->client = drive.ceph->client;
    const bool conflicts =
        name == container::kCephDrive
            ? drive.ceph != ours.ceph
            : core::is_within(drive.path, ours.path) || core::is_within(ours.path, drive.path);
    if (!conflicts) continue;
    return fmt::format(
        "its drive {} has the name or the path of the storage's drive {} at {}; change that in "
        "the node's configuration",
        name, container::kCephDrive, ours.path);
  }
  return "";
}

}  // namespace app
