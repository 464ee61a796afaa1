#include "containers/adapters/volume_copies/copy_task.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "base/adapters/files/file.h"
#include "base/adapters/files/shared_folder.h"
#include "containers/adapters/drives/drive_marker.h"
#include "containers/adapters/volume_copies/tree_archive.h"
#include "containers/adapters/volume_copies/tree_walk.h"
#include "containers/ports/host_files.h"

namespace adapters {
namespace {

std::string parent_directory(const std::string& path) {
  return std::filesystem::path(path).parent_path().string();
}

core::Result<void> check_renamable(const std::string& path) {
  struct statx status {};
  const bool is_there = ::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, 0, &status) == 0;
  if (!is_there || (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0) return {};
  return core::fail(core::Errc::invalid, path + " is a mount point, which cannot be renamed",
                    "export the volume, and import it under another name");
}

core::Result<void> sync_parent_of(const std::string& path) {
  const File parent = File::open(parent_directory(path), O_RDONLY | O_DIRECTORY);
  if (parent && (::fsync(parent.fd()) == 0 || errno == EINVAL)) return {};
  return disk_failure("cannot sync", parent_directory(path));
}

/// `to` must not exist. NFS does not support the flag.
core::Result<void> rename_durably(const std::string& from, const std::string& to) {
  if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) != 0 &&
      (errno != EINVAL || ::rename(from.c_str(), to.c_str()) != 0)) {
    return disk_failure("cannot rename " + from + " to", to);
  }
  TRY_VOID(sync_parent_of(to));
  return sync_parent_of(from);
}

core::Result<void> remove_if_empty(const std::string& path) {
  if (::rmdir(path.c_str()) == 0 || errno == ENOENT) return {};
  if (errno != ENOTEMPTY && errno != EEXIST && errno != ENOTDIR) {
    return disk_failure("cannot remove", path);
  }
  return core::fail(core::Errc::conflict, path + " holds other data", "move that data away");
}

core::Result<void> erase_tree(const std::string& path) {
  std::error_code error;
  const std::uintmax_t count = std::filesystem::remove_all(path, error);
  if (error) return disk_failure("cannot delete", path, error.value());
  return count == 0 ? core::Result<void>() : sync_parent_of(path);
}

core::Result<std::string> staged_path(const std::string& staging) {
  TRY(const bool is_file, exists(staging + "/file"));
  return staging + (is_file ? "/file" : "/data");
}

/// Turns `data`, which must hold one regular file, into `file`.
core::Result<void> keep_single_file(const std::vector<std::string>& names) {
  struct stat status {};
  const std::string path = "data/" + (names.size() == 1 ? names.front() : "");
  if (::lstat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) {
    return core::fail(core::Errc::invalid,
                      "the volume is a single file, so the archive must hold exactly one file");
  }
  if (::rename(path.c_str(), "file") != 0) return disk_failure("cannot rename", path);
  return remove_if_empty("data");
}

/// Containers must still be able to write to a volume whose archive has no entry for its root.
core::Result<void> inherit_root(const std::string& path) {
  struct stat old {};
  if (::lstat(path.c_str(), &old) != 0 || !S_ISDIR(old.st_mode)) return {};
  if (::chown("data", old.st_uid, old.st_gid) == 0 &&
      ::chmod("data", old.st_mode & ALLPERMS) == 0) {
    return {};
  }
  return disk_failure("cannot copy the owner and mode of", path);
}

core::Result<bool> retire_drive_path(const CopyTask& task) {
  TRY(const bool is_retired, exists(task.other));
  if (is_retired) return sync_parent_of(task.other).transform([] { return true; });
  TRY(const bool has_data, exists(task.path));
  if (has_data) TRY_VOID(rename_durably(task.path, task.other));
  return has_data;
}

/// Both Docker volumes exist. On success the first one is empty.
core::Result<bool> retire_docker_directory(const CopyTask& task) {
  TRY(const bool has_directory, exists(task.path));
  const auto is_vacant = has_directory ? remove_if_empty(task.other) : core::Result<void>();
  if (!is_vacant && is_vacant.error().code != core::Errc::conflict) {
    return std::unexpected(is_vacant.error());
  }
  if (has_directory) {
    TRY_VOID(is_vacant ? rename_durably(task.path, task.other) : remove_if_empty(task.path));
  }
  if (const int error = make_shared_directories(task.path); error != 0) {
    return disk_failure("cannot create", task.path, error);
  }
  return sync_parent_of(task.other).transform([] { return true; });
}

}  // namespace

core::Result<void> check_copy_path(const CopyTask& task) {
  std::error_code error;
  if (task.drive.empty()) {
    if (!std::filesystem::is_symlink(task.path, error)) return {};
  } else {
    TRY(const std::string id, read_drive_id(task.drive));
    if (id != task.drive_id) {
      return core::fail(core::Errc::unavailable, task.drive + " has another drive ID than before");
    }
    const std::string expected = std::filesystem::canonical(task.drive, error).string() +
                                 task.path.substr(task.drive.size());
    if (!error && std::filesystem::weakly_canonical(task.path, error) == expected) return {};
    if (error) return disk_failure("cannot resolve", task.path, error.value());
  }
  return core::fail(core::Errc::invalid,
                    task.path + " goes through a symbolic link, which is not allowed for a volume");
}

core::Result<void> enter_empty_staging(const CopyTask& task) {
  TRY_VOID(check_renamable(task.path));
  if (const int error = make_shared_directories(parent_directory(task.other)); error != 0) {
    return disk_failure("cannot create", parent_directory(task.other), error);
  }
  if (::mkdir(task.other.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
    return disk_failure("cannot create", task.other);
  }
  // No other user may reach the files, which can be set-uid, or race with their extraction.
  const File staging = File::open(task.other, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (!staging || ::fchmod(staging.fd(), S_IRWXU) != 0 || ::fchdir(staging.fd()) != 0) {
    return disk_failure("cannot open", task.other);
  }
  for (const char* name : {"./data", "./file"}) TRY_VOID(erase_tree(name));
  return {};
}

/// One syncfs() is far quicker than an fsync() of each file, but FUSE does not pass it on.
core::Result<void> sync_staging(const std::string& staging) {
  TRY_VOID(sync_file_system(staging));
  struct statfs system {};
  if (::statfs(staging.c_str(), &system) != 0) return disk_failure("cannot sync", staging);
  if (system.f_type != FUSE_SUPER_MAGIC) return {};
  TRY_VOID(sync_each_file(staging));
  return sync_parent_of(staging);
}

core::Result<void> pack_storage(const CopyTask& task) {
  if (task.use == ports::ArchiveUse::move) TRY_VOID(check_renamable(task.path));
  return archive_tree(task.path, STDOUT_FILENO, task.use);
}

core::Result<std::vector<std::string>> stage_archive(const CopyTask& task) {
  TRY_VOID(enter_empty_staging(task));
  auto extracted = extract_tree(STDOUT_FILENO, "data", task.use);
  if (!extracted && extracted.error().code == core::Errc::full) {
    for (const char* name : {"./data", "./file"}) (void)erase_tree(name);  // Others need the space.
  }
  if (!extracted) return std::unexpected(extracted.error());
  TRY(const std::vector<std::string> names, list_directory("data"));
  const bool looks_like_file =
      !extracted->has_root && names == std::vector<std::string>{ports::kSingleFileName};
  if (task.shape == ports::StagedShape::file ||
      (task.shape == ports::StagedShape::either && looks_like_file)) {
    TRY_VOID(keep_single_file(names));
  } else if (!extracted->has_root) {
    TRY_VOID(inherit_root(task.path));
  }
  TRY_VOID(sync_staging(task.other));
  return std::move(extracted->warnings);
}

core::Result<std::optional<ports::StagedShape>> find_staged(const CopyTask& task) {
  TRY(const std::string path, staged_path(task.other));
  TRY(const bool has_data, exists(path));
  if (!has_data) return std::nullopt;
  return path.ends_with("/file") ? ports::StagedShape::file : ports::StagedShape::directory;
}

core::Result<container::TreeDigest> digest_storage(const CopyTask& task) {
  TRY(const std::string path, task.other.empty() ? task.path : staged_path(task.other));
  return digest_tree(path);
}

core::Result<void> publish_staged(const CopyTask& task) {
  TRY(const bool has_staging, exists(task.other));
  if (!has_staging) return core::fail(core::Errc::not_found, task.other + " does not exist");
  TRY(const std::string staged, staged_path(task.other));
  TRY(const bool is_pending, exists(staged));
  if (!is_pending) return sync_parent_of(task.path);
  TRY_VOID(remove_if_empty(task.path));
  return rename_durably(staged, task.path);
}

core::Result<bool> retire_storage(const CopyTask& task) {
  return task.drive.empty() ? retire_docker_directory(task) : retire_drive_path(task);
}

core::Result<void> erase_storage(const CopyTask& task) {
  return erase_tree(task.other.empty() ? task.path : task.other);
}

core::Result<void> erase_if_empty(const CopyTask& task) {
  return remove_if_empty(task.path);
}

core::Result<void> begin_copy_task(const CopyTask& task) {
  ::umask(S_IWGRP | S_IWOTH);
  return check_copy_path(task);
}

void end_copy_task(core::Error* error) {
  ::shutdown(STDOUT_FILENO, SHUT_RDWR);
  if (error == nullptr || error->code != core::Errc::full) return;
  *error = core::fail(core::Errc::full, error->problem(),
                      "free some disk space at the destination, and retry")
               .error();
}

}  // namespace adapters
