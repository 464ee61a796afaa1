#include "containers/adapters/drives/seed_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "base/adapters/files/file.h"
#include "base/core/encoding/crc64.h"
#include "containers/adapters/drives/tree_copy.h"

namespace adapters {
namespace {

namespace fs = std::filesystem;

constexpr mode_t kPermissionBits = 07777;
constexpr mode_t kNewDirectoryMode = 0755;

std::string parent_of(const std::string& path) {
  return fs::path(path).parent_path().string();
}

std::string work_directory(const std::string& directory) {
  return fmt::format("{}/.clouduler-seed-{:016x}", parent_of(directory),
                     core::extend_crc64(0, fs::path(directory).filename().string()));
}

/// Does not follow a symbolic link. Returns none if the path does not exist.
core::Result<std::optional<struct stat>> status_of(const std::string& path) {
  struct stat status {};
  if (::lstat(path.c_str(), &status) == 0) return status;
  if (errno == ENOENT) return std::nullopt;
  return disk_failure("cannot inspect", path);
}

/// A container that writes to the parent could have put a symbolic link at `path`.
core::Result<bool> is_real_directory(const std::string& path) {
  TRY(const auto status, status_of(path));
  if (!status || S_ISDIR(status->st_mode)) return status.has_value();
  return core::fail(core::Errc::invalid, fmt::format("{} is not a directory: remove it", path));
}

core::Result<bool> needs_seeding(const std::string& directory) {
  TRY(const auto status, status_of(directory));
  if (!status) return true;
  TRY(const auto parent, status_of(parent_of(directory)));
  const bool is_untouched = S_ISDIR(status->st_mode) && status->st_uid == ::geteuid() &&
                            (status->st_mode & kPermissionBits) == kNewDirectoryMode;
  const bool is_mount_point = !parent || parent->st_dev != status->st_dev;
  if (!is_untouched || is_mount_point) return false;
  std::error_code error;
  const bool is_empty = fs::is_empty(directory, error);
  if (error) return disk_failure("cannot list", directory, error.value());
  return is_empty;
}

/// For a directory that exists: a reader may have it mounted, so it must not be replaced.
core::Result<void> move_entries(const std::string& from, const std::string& directory) {
  TRY(const auto status, status_of(from));
  if (!status) return {};
  if (::mkdir(directory.c_str(), kNewDirectoryMode) != 0 && errno != EEXIST) {
    return disk_failure("cannot create", directory);
  }
  const File to = File::open(directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (!to || ::fchown(to.fd(), status->st_uid, status->st_gid) != 0 ||
      ::fchmod(to.fd(), status->st_mode & kPermissionBits) != 0) {
    return disk_failure("cannot set the owner and mode of", directory);
  }
  TRY(const auto names, list_directory(from));
  for (const std::string& name : names) {
    TRY(const auto present, status_of(fmt::format("{}/{}", directory, name)));
    const std::string source = fmt::format("{}/{}", from, name);
    // ENOENT: another caller has moved it.
    if (!present && ::renameat(AT_FDCWD, source.c_str(), to.fd(), name.c_str()) != 0 &&
        errno != ENOENT) {
      return disk_failure("cannot move", source);
    }
  }
  return sync_path(directory);
}

/// Renames it first, so that no other caller can commit a partly deleted private directory.
void remove_work_directory(const std::string& work, const std::string& token) {
  const std::string trash = work + "-" + token;
  std::error_code ignored;  // Only copies of an image's files would be left.
  if (::rename(work.c_str(), trash.c_str()) == 0) fs::remove_all(trash, ignored);
}

/// Moves committed content into place. Returns false if there is none.
core::Result<bool> finish(const std::string& directory, const std::string& token) {
  const std::string work = work_directory(directory);
  for (const std::string& level : {work, work + "/ready"}) {
    TRY(const bool is_there, is_real_directory(level));
    if (!is_there) return false;
  }
  const std::string data = work + "/ready/data";
  TRY(const bool has_data, is_real_directory(data));
  // NFS does not support the flag, and takes the other way too.
  if (has_data &&
      ::renameat2(AT_FDCWD, data.c_str(), AT_FDCWD, directory.c_str(), RENAME_NOREPLACE) != 0) {
    TRY_VOID(move_entries(data, directory));
  }
  TRY_VOID(sync_path(parent_of(directory)));
  remove_work_directory(work, token);
  TRY_VOID(sync_path(parent_of(directory)));
  return true;
}

}  // namespace

core::Result<std::optional<std::string>> begin_seeding(const std::string& directory,
                                                       const std::string& token) {
  TRY(const bool is_finished, finish(directory, token));
  TRY(const bool is_needed, needs_seeding(directory));
  if (is_finished || !is_needed) return std::nullopt;
  const std::string work = work_directory(directory);
  std::string data = fmt::format("{}/{}/data", work, token);
  if (::mkdir(work.c_str(), 0700) != 0 && errno != EEXIST)
    return disk_failure("cannot create", work);
  if (::mkdir(parent_of(data).c_str(), 0700) != 0 || ::mkdir(data.c_str(), 0700) != 0 ||
      ::chmod(data.c_str(), kNewDirectoryMode) != 0) {
    return disk_failure("cannot create", data);
  }
  return data;
}

core::Result<void> fill_seeding(const std::string& directory, const std::string& token,
                                const std::string& source) {
  const std::string own = work_directory(directory) + "/" + token;
  for (const std::string& level : {parent_of(own), own, own + "/data"}) {
    TRY_VOID(is_real_directory(level));
  }
  const core::Result<void> copied = copy_tree(source, own + "/data");
  // An error counts unless its cause is that another caller has finished.
  TRY(const auto left, status_of(own));
  return left ? copied : core::Result<void>();
}

core::Result<void> commit_seeding(const std::string& directory, const std::string& token) {
  const std::string work = work_directory(directory);
  const std::string own = work + "/" + token;
  TRY_VOID(is_real_directory(work));
  const core::Result<void> synced = sync_tree(own);
  TRY(const bool is_needed, needs_seeding(directory));
  if (is_needed && synced) {
    // ENOTEMPTY, EEXIST: another caller has committed. ENOENT: it has finished, too.
    const std::string ready = work + "/ready";
    if (::rename(own.c_str(), ready.c_str()) == 0) {
      TRY_VOID(sync_path(work));
      TRY_VOID(sync_path(parent_of(directory)));
    } else if (errno != ENOTEMPTY && errno != EEXIST && errno != ENOENT) {
      return disk_failure("cannot commit", own);
    }
  }
  TRY(const bool is_finished, finish(directory, token));
  if (is_finished) return {};
  if (!is_needed) return abort_seeding(directory, token);
  // An error of the sync counts unless its cause is that another caller has finished.
  TRY(const auto left, status_of(own));
  return left ? synced : core::Result<void>();
}

core::Result<void> complete_seeding(const std::string& directory, const std::string& token) {
  TRY_VOID(finish(directory, token));
  return {};
}

core::Result<void> abort_seeding(const std::string& directory, const std::string& token) {
  const std::string work = work_directory(directory);
  TRY(const bool is_there, is_real_directory(work));
  if (!is_there) return {};
  // A killed worker's commit may still be under way, and must not rename a partly deleted copy.
  const std::string own = work + "/" + token;
  const std::string trash = own + "-aborted";
  if (::rename(own.c_str(), trash.c_str()) != 0 && errno != ENOENT)
    return disk_failure("cannot remove", own);
  std::error_code error;
  fs::remove_all(trash, error);
  if (error) return disk_failure("cannot remove", trash, error.value());
  ::rmdir(work.c_str());  // Fails while another caller uses it.
  return {};
}

}  // namespace adapters
