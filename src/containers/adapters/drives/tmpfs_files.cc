#include "containers/adapters/drives/tmpfs_files.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/adapters/files/file.h"

namespace adapters {
namespace {

/// Whether something is mounted there: nothing but this class does so.
core::Result<bool> is_mounted(const std::string& folder) {
  struct stat here {};
  struct stat above {};
  if (::stat(folder.c_str(), &here) != 0) return disk_failure("cannot inspect", folder, errno);
  if (::stat((folder + "/..").c_str(), &above) != 0) {
    return disk_failure("cannot inspect", folder, errno);
  }
  return here.st_dev != above.st_dev;
}

core::Result<void> ensure_mounted(const std::string& folder) {
  if (const int error = make_directories(folder); error != 0) {
    return disk_failure("cannot create", folder, error);
  }
  TRY(const bool is_there, is_mounted(folder));
  if (is_there) return {};
  for (const char* options : {"mode=0700,noswap", "mode=0700"}) {
    if (::mount("clouduler", folder.c_str(), "tmpfs", MS_NOSUID | MS_NODEV, options) == 0) {
      return {};
    }
    if (errno != EINVAL) break;
  }
  return disk_failure("cannot mount a tmpfs for configs and secrets at", folder, errno);
}

core::Result<void> write_file(const std::string& path, const ports::MemoryFile& file) {
  const File made = File::open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (!made) return disk_failure("cannot create", path, errno);
  if (const int error = write_all_at(made.fd(), file.content, 0); error != 0) {
    return disk_failure("cannot write", path, error);
  }
  if (::fchown(made.fd(), file.uid, file.gid) != 0 || ::fchmod(made.fd(), file.mode) != 0) {
    return disk_failure("cannot set the owner and mode of", path, errno);
  }
  return {};
}

/// Where the files of `owner` are. Names come from labels of containers, which anybody may make:
/// one that leads elsewhere is refused.
core::Result<std::string> folder_of(const std::string& folder, const std::string& owner) {
  if (!owner.empty() && owner.front() != '.' && owner.find('/') == std::string::npos) {
    return folder + "/" + owner;
  }
  return core::fail(core::Errc::invalid,
                    "'" + owner + "' is not a valid directory name for configs and secrets");
}

core::Result<void> remove_files(const std::string& folder, const std::string& owner) {
  TRY(const std::string its, folder_of(folder, owner));
  std::error_code error;
  std::filesystem::remove_all(its, error);
  if (error) return disk_failure("cannot remove", its, error.value());
  return {};
}

core::Result<std::vector<std::string>> write_files(const std::string& folder,
                                                   const std::string& owner,
                                                   const std::vector<ports::MemoryFile>& files) {
  TRY_VOID(ensure_mounted(folder));
  TRY_VOID(remove_files(folder, owner));
  TRY(const std::string its, folder_of(folder, owner));
  if (::mkdir(its.c_str(), 0700) != 0) return disk_failure("cannot create", its, errno);
  std::vector<std::string> paths;
  for (const ports::MemoryFile& file : files) {
    paths.push_back(its + "/" + std::to_string(paths.size()));
    TRY_VOID(write_file(paths.back(), file));
  }
  return paths;
}

}  // namespace

ports::Task<core::Result<std::vector<std::string>>> TmpfsFiles::put(
    std::string owner, std::vector<ports::MemoryFile> files) {
  const auto work = [this, owner = std::move(owner), files = std::move(files)] {
    return write_files(folder_, owner, files);
  };
  auto putting = worker_.run(work);
  co_return co_await std::move(putting);
}

ports::Task<core::Result<void>> TmpfsFiles::remove(std::string owner) {
  const auto work = [this, owner = std::move(owner)] { return remove_files(folder_, owner); };
  auto removing = worker_.run(work);
  co_return co_await std::move(removing);
}

ports::Task<core::Result<std::vector<std::string>>> TmpfsFiles::owners() {
  const auto work = [this]() -> core::Result<std::vector<std::string>> {
    TRY(const bool is_there, exists(folder_));
    if (!is_there) return std::vector<std::string>();
    return list_directory(folder_);
  };
  auto looking = worker_.run(work);
  co_return co_await std::move(looking);
}

}  // namespace adapters
