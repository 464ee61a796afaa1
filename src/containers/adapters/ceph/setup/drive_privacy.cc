#include "containers/adapters/ceph/setup/drive_privacy.h"

#include <sys/stat.h>

#include <filesystem>

#include "base/adapters/files/file.h"
#include "base/adapters/files/shared_folder.h"
#include "containers/ports/ceph_host.h"

namespace adapters {

bool is_open_to_all_users(const std::string& mount_point) {
  for (auto folder = std::filesystem::path(mount_point).parent_path(); folder.has_relative_path();
       folder = folder.parent_path()) {
    struct stat status {};
    if (::stat(folder.c_str(), &status) == 0 && (status.st_mode & S_IXOTH) == 0) return false;
  }
  return true;
}

core::Result<void> protect_mount_point(const std::string& mount_point) {
  if (mount_point != container::kCephDrivePath) {
    return core::fail(core::Errc::conflict, "its configuration mounts the drive at " + mount_point,
                      "run `chmod o=` on a directory above that path");
  }
  const std::string folder = std::filesystem::path(mount_point).parent_path();
  if (const int error = make_shared_directories(folder))
    return disk_failure("cannot create", folder, error);
  if (::chmod(folder.c_str(), S_IRWXU | S_IXGRP) != 0)
    return disk_failure("cannot restrict", folder);
  sync_directory_or_die(folder);
  return {};
}

core::Result<void> protect_new_mount_point(const std::string& mount_point) {
  if (mount_point != container::kCephDrivePath) return {};
  auto others =
      list_directory(std::filesystem::path(mount_point).parent_path()).value_or(container::Words());
  std::erase(others, container::kCephDrive);
  return others.empty() ? protect_mount_point(mount_point) : core::Result<void>();
}

}  // namespace adapters
