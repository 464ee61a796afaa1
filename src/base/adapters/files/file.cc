#include "base/adapters/files/file.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "base/adapters/files/shared_folder.h"

namespace adapters {
namespace {

/// Makes `path` and its missing parents with this mode, whatever the umask.
int make_with_mode(const std::string& path, mode_t mode) {
  struct stat status {};
  if (::stat(path.c_str(), &status) == 0) return S_ISDIR(status.st_mode) ? 0 : ENOTDIR;
  if (errno != ENOENT) return errno;
  const std::size_t end = path.find_last_of('/');
  const std::string parent = end == std::string::npos ? "." : end == 0 ? "/" : path.substr(0, end);
  if (parent != "." && parent != "/") {
    if (const int error = make_with_mode(parent, mode); error != 0) return error;
  }
  const Directory above(parent);
  if (!above) return errno;
  if (::mkdir(path.c_str(), mode) == 0) {
    (void)::chmod(path.c_str(), mode);  // Some file systems have no modes.
  } else if (errno != EEXIST) {
    return errno;
  }
  above.sync_or_die();
  return 0;
}

}  // namespace

File File::open(const std::string& path, int flags, unsigned mode) {
  return File(::open(path.c_str(), flags | O_CLOEXEC, mode));
}

void File::close() {
  if (fd_ >= 0) ::close(std::exchange(fd_, -1));
}

int write_all(int fd, const std::vector<core::Bytes>& parts) {
  std::vector<iovec> left;
  left.reserve(parts.size());
  for (const core::Bytes& part : parts) {
    if (!part.empty()) left.push_back(iovec{const_cast<char*>(part.data()), part.size()});
  }
  for (std::size_t at = 0; at < left.size();) {
    const auto count = static_cast<int>(std::min<std::size_t>(left.size() - at, IOV_MAX));
    ssize_t wrote = ::writev(fd, &left[at], count);
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote < 0) return errno;
    for (; at < left.size() && static_cast<std::size_t>(wrote) >= left[at].iov_len; ++at) {
      wrote -= static_cast<ssize_t>(left[at].iov_len);
    }
    if (at < left.size()) {
      left[at].iov_base = static_cast<char*>(left[at].iov_base) + wrote;
      left[at].iov_len -= static_cast<std::size_t>(wrote);
    }
  }
  return 0;
}

int write_all_at(int fd, std::string_view bytes, std::uint64_t position) {
  while (!bytes.empty()) {
    const ssize_t wrote = ::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(position));
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote < 0) return errno;
    bytes.remove_prefix(static_cast<std::size_t>(wrote));
    position += static_cast<std::uint64_t>(wrote);
  }
  return 0;
}

void start_writeback(const File& file) {
  (void)::sync_file_range(file.fd(), 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE);
}

int read_at(int fd, char* to, std::size_t length, std::uint64_t position, std::size_t& got) {
  got = 0;
  while (got < length) {
    const ssize_t read = ::pread(fd, to + got, length - got, static_cast<off_t>(position + got));
    if (read < 0 && errno == EINTR) continue;
    if (read < 0) return errno;
    if (read == 0) return 0;
    got += static_cast<std::size_t>(read);
  }
  return 0;
}

void die_of_disk(std::string_view what, const std::string& path, int error) {
  const std::string line = fmt::format(
      "fatal: {} {}: {}. The process is exiting because the state of the data on disk is unknown; "
      "check the disk, then restart the process\n",
      what, path, std::strerror(error));
  std::fputs(line.c_str(), stderr);
  std::fflush(stderr);
  std::abort();
}

void sync_or_die(int fd, const std::string& path) {
  if (::fdatasync(fd) != 0) die_of_disk("cannot sync", path, errno);
}

Directory::Directory(std::string path)
    : path_(std::move(path)), file_(File::open(path_, O_RDONLY | O_DIRECTORY)) {}

void Directory::sync_or_die() const {
  if (::fsync(file_.fd()) != 0) die_of_disk("cannot sync directory", path_, errno);
}

core::Result<void> sync_file_system(const std::string& folder) {
  const File directory = File::open(folder, O_RDONLY | O_DIRECTORY);
  if (!directory || ::syncfs(directory.fd()) != 0) return disk_failure("cannot sync", folder);
  return {};
}

void sync_directory_or_die(const std::string& path) {
  // What was done in it cannot be taken back, and is not lost either: whoever waits for it waits.
  for (;; ::usleep(1'000)) {
    if (const Directory directory(path); directory) return directory.sync_or_die();
    // A directory that was removed meanwhile has nothing left to make durable.
    if (errno == ENOENT) return;
    if (errno != EMFILE && errno != ENFILE && errno != ENOMEM && errno != EINTR) {
      die_of_disk("cannot sync directory", path, errno);
    }
  }
}

int make_directories(const std::string& path) {
  return make_with_mode(path, 0700);
}

int make_shared_directories(const std::string& path) {
  return make_with_mode(path, 0755);
}

core::Result<bool> exists(const std::string& path) {
  if (::access(path.c_str(), F_OK) == 0) return true;
  if (errno == ENOENT) return false;
  return disk_failure("cannot stat", path, errno);
}

core::Result<std::vector<std::string>> list_directory(const std::string& path) {
  DIR* opened = ::opendir(path.c_str());
  if (opened == nullptr) return disk_failure("cannot list directory", path, errno);
  std::vector<std::string> names;
  errno = 0;  // What cannot be read would else look like the end.
  while (const dirent* entry = ::readdir(opened)) {
    std::string name = entry->d_name;
    if (name != "." && name != "..") names.push_back(std::move(name));
    errno = 0;
  }
  const int error = errno;
  ::closedir(opened);
  if (error != 0) return disk_failure("cannot list directory", path, error);
  std::sort(names.begin(), names.end());
  return names;
}

core::Error disk_error(std::string_view what, const std::string& path, int error) {
  using core::Errc;
  const auto with_remedy = [&](Errc code, const char* remedy) {
    core::Error made =
        core::fail(code, fmt::format("{} {}: {}", what, path, std::strerror(error)), remedy)
            .error();
    if (error == EACCES || error == EPERM) made.cause = core::Cause::access_refused;
    return made;
  };
  switch (error) {
    case ENOSPC:
    case EDQUOT:
      return with_remedy(Errc::full, "free some disk space, and writes resume automatically");
    case EROFS: return with_remedy(Errc::unavailable, "the directory must be writable");
    case EACCES:
    case EPERM:
      return with_remedy(Errc::unavailable,
                         "this process needs read and write permission for that path");
    case ENOENT:
      return with_remedy(Errc::unavailable, "the directory no longer exists and must be restored");
    case ENOTDIR:
    case EISDIR:
      return with_remedy(Errc::invalid,
                         "the same path cannot be both an object and a directory of objects");
    default: return with_remedy(Errc::unavailable, "");
  }
}

std::unexpected<core::Error> disk_failure(std::string_view what, const std::string& path,
                                          int error) {
  return std::unexpected(disk_error(what, path, error));
}

}  // namespace adapters
