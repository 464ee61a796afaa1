#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "base/adapters/files/file.h"
#include "base/core/encoding/number.h"
#include "containers/adapters/drives/drive_flush.h"
#include "containers/adapters/volume_backups/backup_task.h"

namespace adapters {
namespace {

constexpr const char* kQuotaAttribute = "ceph.quota.max_bytes";
constexpr const char* kUsageAttribute = "ceph.dir.rbytes";

/// `remedy` applies if Ceph has refused the call.
std::unexpected<core::Error> cephfs_failure(const char* action, const std::string& path,
                                            const char* remedy) {
  const int error = errno;
  if (error != EPERM && error != EACCES) return disk_failure(action, path, error);
  return core::fail(core::Errc::conflict,
                    fmt::format("{} {}: Ceph does not permit it", action, path), remedy);
}

core::Result<std::uint64_t> read_number_attribute(const std::string& path, const char* name) {
  std::array<char, 32> text{};
  const ssize_t size = ::lgetxattr(path.c_str(), name, text.data(), text.size() - 1);
  if (size < 0 && errno == ENODATA) return 0;
  if (size < 0) return disk_failure(fmt::format("cannot read {} of", name), path);
  return core::parse_number<std::uint64_t>(text.data()).value_or(0);
}

}  // namespace

core::Result<std::uint64_t> apply_cephfs_quota(const CopyTask& paths,
                                               std::optional<std::uint64_t> bytes) {
  TRY_VOID(check_copy_path(paths));
  const std::string& path = paths.path;
  struct stat status {};
  if (::lstat(path.c_str(), &status) != 0) return disk_failure("cannot inspect", path);
  if (!S_ISDIR(status.st_mode)) {
    return core::fail(core::Errc::conflict, path + " is a file, and only a directory has a quota");
  }
  TRY(const std::uint64_t present, read_number_attribute(path, kQuotaAttribute));
  if (bytes && *bytes != present) {
    const std::string text = std::to_string(*bytes);
    if (::lsetxattr(path.c_str(), kQuotaAttribute, text.data(), text.size(), 0) != 0) {
      return cephfs_failure("cannot set the quota of", path,
                            "give the drive's Ceph user the capability mds 'allow rwps'");
    }
  }
  return read_number_attribute(path, kUsageAttribute);
}

core::Result<void> remove_cephfs_snapshots(const CopyTask& paths,
                                           const container::DriveSnapshot& ended) {
  TRY_VOID(check_copy_path(paths));
  const std::string directory = paths.path + "/.snap";
  TRY(const bool is_there, exists(directory));
  if (!is_there) return {};
  TRY(const std::vector<std::string> names, list_directory(directory));
  for (const std::string& name : names) {
    const std::string path = fmt::format("{}/{}", directory, name);
    if (is_leftover_snapshot(name, ended) && ::rmdir(path.c_str()) != 0 && errno != ENOENT) {
      return disk_failure("cannot remove the snapshot", path);
    }
  }
  return {};
}

core::Result<void> flush_cephfs_path(const CopyTask& paths, const std::string& path_in_drive) {
  TRY_VOID(check_copy_path(paths));
  return flush_path_promptly(paths.drive, path_in_drive);
}

core::Result<void> create_cephfs_snapshot(const CopyTask& paths, const std::string& name) {
  TRY_VOID(check_copy_path(paths));
  const std::string snapshot = paths.path + "/.snap/" + name;
  if (::mkdir(snapshot.c_str(), S_IRWXU) == 0 || errno == EEXIST) return {};
  return cephfs_failure("cannot create the snapshot", snapshot,
                        "give the drive's Ceph user the capability mds 'allow rwps', and run "
                        "`ceph fs set NAME allow_new_snaps true`");
}

core::Result<void> observe_cephfs_snapshot(const CopyTask& paths, const std::string& name) {
  TRY_VOID(check_copy_path(paths));
  const std::string snapshot = paths.path + "/.snap/" + name;
  // The metadata server's response brings the client's list of snapshots up to date.
  if (::access(snapshot.c_str(), F_OK) == 0) return {};
  return disk_failure("cannot find the snapshot", snapshot);
}

}  // namespace adapters
