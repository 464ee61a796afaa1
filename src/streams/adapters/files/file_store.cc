#include "streams/adapters/files/file_store.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <limits>
#include <map>

#include "base/adapters/files/file.h"
#include "base/adapters/files/worker_pool.h"
#include "base/core/check.h"
#include "base/core/encoding/crc32c.h"
#include "streams/adapters/files/write_steps.h"
#include "streams/ports/object_name.h"

namespace adapters {
namespace {

using core::Errc;
using core::fail;

/// A writer that nothing on this machine knows of is taken for dead after so long without a byte.
constexpr std::int64_t kDeadAfterSec = 10 * 60;

/// Locks tell who is alive as far as one kernel reaches: to all its processes and containers, and
/// not beyond its next start. Empty if it does not say which it is.
std::string kernel_name() {
  const File file = File::open("/proc/sys/kernel/random/boot_id", O_RDONLY);
  char text[36];
  std::size_t got = 0;
  if (!file || read_at(file.fd(), text, sizeof text, 0, got) != 0) return {};
  return std::string(text, got);
}

/// Process ids and counters repeat: between containers, and over time.
std::string random_name() {
  std::array<std::uint64_t, 2> bits{};
  CHECK(::getrandom(bits.data(), sizeof bits, 0) == sizeof bits);
  return fmt::format("{:016x}{:016x}", bits[0], bits[1]);
}

std::string parent_of(const std::string& path) {
  return path.substr(0, path.find_last_of('/'));
}

}  // namespace

core::Result<std::unique_ptr<FileStore>> FileStore::open(std::string root, std::size_t threads) {
  while (root.size() > 1 && root.ends_with('/')) root.pop_back();
  std::unique_ptr<FileStore> store(new FileStore(std::move(root), threads));
  if (const int error = make_directories(store->temporary_); error != 0) {
    return std::unexpected(store->failure("cannot create", store->temporary_, error));
  }
  // What is on a disk that turned read-only can be read.
  if (::access(store->temporary_.c_str(), R_OK | W_OK | X_OK) != 0 && errno != EROFS) {
    return std::unexpected(store->failure("cannot write to", store->temporary_, errno));
  }
  store->clean();
  return store;
}

core::Result<std::unique_ptr<FileStore>> FileStore::open_as_found(std::string root,
                                                                  std::size_t threads) {
  while (root.size() > 1 && root.ends_with('/')) root.pop_back();
  std::unique_ptr<FileStore> store(new FileStore(std::move(root), threads));
  if (::access(store->root_.c_str(), R_OK | X_OK) != 0) {
    return std::unexpected(store->failure("cannot read", store->root_, errno));
  }
  store->temporary_ = store->root_;  // A copy may lack the empty folder; the root will do.
  return store;
}

FileStore::FileStore(std::string root, std::size_t threads)
    : root_(std::move(root)),
      temporary_(root_ + "/~tmp"),
      kernel_(kernel_name()),
      pool_(std::make_unique<WorkerPool>(threads)) {}

FileStore::~FileStore() = default;

core::Error FileStore::failure(const char* what, const std::string& path, int error) const {
  core::Error made = disk_error(what, path, error);
  made.context = fmt::format("object store directory {}: {}", root_, made.context);
  return made;
}

bool FileStore::has_vanished() const {
  // Made by open and never removed: a store whose disk is not mounted does not have it.
  return ::access(temporary_.c_str(), F_OK) != 0;
}

/// Every writer holds a lock on its temporary file; one that can be had belongs to nobody alive on
/// this machine. Whether somebody elsewhere writes it only its age tells, by the clock of the file
/// system, which is not ours if it is shared.
void FileStore::clean() {
  DIR* directory = ::opendir(temporary_.c_str());
  if (directory == nullptr) return;
  const timespec touch[2] = {{0, UTIME_NOW}, {0, UTIME_NOW}};
  struct stat now {};
  if (::futimens(::dirfd(directory), touch) == 0) (void)::fstat(::dirfd(directory), &now);
  while (const dirent* entry = ::readdir(directory)) {
    if (entry->d_name[0] == '.') continue;
    const std::string path = temporary_ + "/" + entry->d_name;
    const File file = File::open(path, O_RDONLY | O_NONBLOCK);
    struct stat status {};
    if (!file || ::flock(file.fd(), LOCK_EX | LOCK_NB) != 0) continue;
    if (::fstat(file.fd(), &status) != 0) continue;
    const bool is_of_here =
        !kernel_.empty() && std::string_view(entry->d_name).starts_with(kernel_ + "~");
    const bool is_old = status.st_mtim.tv_sec + kDeadAfterSec < now.st_mtim.tv_sec;
    if (is_of_here || is_old) ::unlink(path.c_str());
  }
  ::closedir(directory);
}

// ---- put ---------------------------------------------------------------------------------------

ports::Task<core::Result<void>> FileStore::put_if_absent(std::string name,
                                                         std::vector<core::Bytes> parts) {
  CO_TRY_VOID(ports::check_object_name(name));
  auto work = [this, name, parts] { return put(name, parts, ""); };
  co_return co_await pool_->run(std::move(work));
}

ports::Task<core::Result<void>> FileStore::put_file(std::string name, std::string source,
                                                    std::vector<core::Bytes> trailer) {
  CO_TRY_VOID(ports::check_object_name(name));
  auto work = [this, name, source, trailer] { return put(name, trailer, source); };
  co_return co_await pool_->run(std::move(work));
}

ports::Task<core::Result<std::uint64_t>> FileStore::size_of_file(std::string path) {
  auto work = [path]() -> core::Result<std::uint64_t> {
    struct stat status {};
    if (::stat(path.c_str(), &status) == 0) return static_cast<std::uint64_t>(status.st_size);
    if (errno == ENOENT) return fail(Errc::not_found, fmt::format("{} does not exist", path));
    return disk_failure("cannot read", path);
  };
  co_return co_await pool_->run(std::move(work));
}

/// Makes the folder of `path`, and knows of each folder whether its own entry is durable: another
/// thread or process may have made it and not have synced it yet.
int FileStore::make_parent(const std::string& path) {
  const std::string folder = parent_of(path);
  if (folder == root_) return 0;
  {
    const std::lock_guard lock(mutex_);
    if (durable_folders_.contains(folder)) return 0;
  }
  if (const int error = make_parent(folder); error != 0) return error;
  const Directory above(parent_of(folder));
  if (!above) return errno;
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) return errno;
  above.sync_or_die();
  const std::lock_guard lock(mutex_);
  durable_folders_.insert(folder);
  return 0;
}

/// A new file with our lock on it, and its path.
core::Result<File> FileStore::make_temporary(std::string& path) const {
  for (;;) {
    path = fmt::format("{}/{}~{}", temporary_, kernel_, random_name());
    File file = File::open(path, O_WRONLY | O_CREAT | O_EXCL);
    if (!file) return std::unexpected(failure("cannot write to", temporary_, errno));
    // Somebody who cleans up may have had the lock before us; then the file is gone.
    if (::flock(file.fd(), LOCK_EX) != 0) return file;  // Without locks age alone protects it.
    struct stat status {};
    if (::fstat(file.fd(), &status) != 0 || status.st_nlink > 0) return file;
  }
}

/// As make_temporary(), but the file is `source`, and is open for appending.
core::Result<File> FileStore::link_temporary(const std::string& source, std::string& path) const {
  File file = File::open(source, O_WRONLY | O_APPEND);
  if (!file) return disk_failure("cannot open", source);
  (void)::flock(file.fd(), LOCK_EX);
  path = fmt::format("{}/{}~{}", temporary_, kernel_, random_name());
  if (::link(source.c_str(), path.c_str()) == 0) return file;
  const int error = errno;
  core::Error refusal = failure("cannot link", source, error);
  if (error == EXDEV || error == EPERM || error == EOPNOTSUPP) refusal.code = Errc::invalid;
  return std::unexpected(std::move(refusal));
}

core::Result<void> FileStore::write_temporary(const File& file, const std::string& path,
                                              const std::vector<core::Bytes>& parts) const {
  WriteSteps steps(parts);
  do {
    if (const int error = write_all(file.fd(), steps.next()); error != 0) {
      return std::unexpected(failure("cannot write", path, error));
    }
    const auto began = std::chrono::steady_clock::now();
    if (::fdatasync(file.fd()) != 0) {
      // Nothing depends on the file yet, so a disk that finds out late that it is full is only
      // full.
      if (errno == ENOSPC || errno == EDQUOT)
        return std::unexpected(failure("cannot write", path, errno));
      die_of_disk("cannot sync", path, errno);
    }
    steps.on_synced(std::chrono::steady_clock::now() - began);
  } while (!steps.is_done());
  return {};
}

/// The object begins with the file `source`, unless that is empty.
core::Result<void> FileStore::put(const std::string& name, const std::vector<core::Bytes>& parts,
                                  const std::string& source) {
  const std::string path = path_of(name);
  if (has_vanished()) return std::unexpected(failure("cannot write to", root_, ENOENT));
  const bool exists = ::access(path.c_str(), F_OK) == 0;
  if (const int made = exists ? 0 : make_parent(path); made != 0) {
    return std::unexpected(failure("cannot create the parent directory of", path, made));
  }
  const Directory folder(parent_of(path));
  if (!folder) {
    const int error = errno;
    if (error == ENOENT) forget_folders();
    return std::unexpected(failure("cannot write to the parent directory of", path, error));
  }
  int error = EEXIST;
  if (!exists) {
    std::string temporary;
    TRY(const File file,
        source.empty() ? make_temporary(temporary) : link_temporary(source, temporary));
    auto written = write_temporary(file, temporary, parts);
    error = 0;
    if (written && ::link(temporary.c_str(), path.c_str()) != 0) error = errno;
    ::unlink(temporary.c_str());
    if (!written) return written;
  }
  if (error == ENOENT) forget_folders();
  if (error != 0 && error != EEXIST) return std::unexpected(failure("cannot link", path, error));
  // Also if it exists: whoever made it may have died before this, and the caller may find that
  // the object is its own.
  folder.sync_or_die();
  if (error == EEXIST) return fail(Errc::conflict, fmt::format("object {} already exists", path));
  return {};
}

/// Somebody removes folders: find out again what is there.
void FileStore::forget_folders() {
  const std::lock_guard lock(mutex_);
  durable_folders_.clear();
}

// ---- read --------------------------------------------------------------------------------------

core::Error FileStore::failure_to_read(const std::string& name, int error) const {
  const std::string path = path_of(name);
  if (error == ENOENT || error == ENOTDIR || error == EISDIR) {
    if (has_vanished()) return failure("cannot read", root_, ENOENT);
    return {Errc::not_found, fmt::format("object {} does not exist", path)};
  }
  core::Error made = failure("cannot read", path, error);
  if (error == EIO) made.code = Errc::corrupt;
  return made;
}

ports::Task<core::Result<core::Bytes>> FileStore::get_range(std::string name,
                                                            std::uint64_t position,
                                                            std::uint64_t length) {
  CO_TRY_VOID(ports::check_object_name(name));
  auto work = [this, name, position, length] { return get(name, position, length); };
  co_return co_await pool_->run(std::move(work));
}

ports::Task<core::Result<ports::CheckedReads::Content>> FileStore::get_checked(
    std::string name, std::vector<Range> ranges) {
  CO_TRY_VOID(ports::check_object_name(name));
  std::size_t length = 0;
  for (const Range& range : ranges) length += range.length;
  // Memory of the thread that will let go of it: what one block leaves is there for the next, and
  // no fresh page has to be touched. Each thread of the pool would have its own.
  const std::shared_ptr<char[]> memory = std::make_shared_for_overwrite<char[]>(length);
  auto work = [this, name, ranges = std::move(ranges), memory] {
    return gather(name, ranges, memory);
  };
  co_return co_await pool_->run(std::move(work));
}

core::Result<ports::CheckedReads::Content> FileStore::gather(
    const std::string& name, const std::vector<Range>& ranges,
    const std::shared_ptr<char[]>& memory) const {
  const File file = File::open(path_of(name), O_RDONLY);
  if (!file) return std::unexpected(failure_to_read(name, errno));
  Content content;
  std::size_t filled = 0;
  for (std::size_t first = 0, end = 0; first < ranges.size(); first = end) {
    const std::uint64_t position = ranges[first].position;
    std::size_t length = 0;
    for (; end < ranges.size() && ranges[end].position == position + length; ++end) {
      length += ranges[end].length;
    }
    std::size_t got = 0;
    if (const int error = read_at(file.fd(), memory.get() + filled, length, position, got)) {
      return std::unexpected(failure_to_read(name, error));
    }
    std::string_view rest(memory.get() + filled, got);
    for (std::size_t i = first; i < end && ranges[i].length <= rest.size(); ++i) {
      content.crc32c.push_back(core::crc32c(rest.substr(0, ranges[i].length)));
      rest.remove_prefix(ranges[i].length);
    }
    filled += got;
    if (got < length) break;
  }
  content.bytes = core::Bytes(memory, std::string_view(memory.get(), filled));
  return content;
}

core::Result<core::Bytes> FileStore::get(const std::string& name, std::uint64_t position,
                                         std::uint64_t length) const {
  const File file = File::open(path_of(name), O_RDONLY);
  if (!file) return std::unexpected(failure_to_read(name, errno));
  struct stat status {};
  if (::fstat(file.fd(), &status) != 0) return std::unexpected(failure_to_read(name, errno));
  if (!S_ISREG(status.st_mode)) return std::unexpected(failure_to_read(name, EISDIR));
  const auto size = static_cast<std::uint64_t>(status.st_size);
  if (position >= size) return core::Bytes();
  const auto wanted = static_cast<std::size_t>(std::min(length, size - position));
  const std::shared_ptr<char[]> block(new char[wanted]);
  std::size_t got = 0;
  if (const int error = read_at(file.fd(), block.get(), wanted, position, got); error != 0) {
    return std::unexpected(failure_to_read(name, error));
  }
  return core::Bytes(block, std::string_view(block.get(), got));
}

ports::Task<core::Result<ports::ObjectInfo>> FileStore::head(std::string name) {
  CO_TRY_VOID(ports::check_object_name(name));
  auto work = [this, name] { return size_of(name); };
  CO_TRY(const std::uint64_t size, co_await pool_->run(std::move(work)));
  co_return ports::ObjectInfo{std::move(name), size};
}

core::Result<std::uint64_t> FileStore::size_of(const std::string& name) const {
  struct stat status {};
  if (::stat(path_of(name).c_str(), &status) != 0)
    return std::unexpected(failure_to_read(name, errno));
  if (!S_ISREG(status.st_mode)) return std::unexpected(failure_to_read(name, EISDIR));
  return static_cast<std::uint64_t>(status.st_size);
}

// ---- list and remove ---------------------------------------------------------------------------

ports::Task<core::Result<std::vector<ports::ObjectInfo>>> FileStore::list(std::string prefix) {
  auto work = [this, prefix] { return list_now(prefix); };
  co_return co_await pool_->run(std::move(work));
}

core::Result<std::vector<ports::ObjectInfo>> FileStore::list_now(const std::string& prefix) const {
  const std::size_t slash = prefix.find_last_of('/');
  const std::string folder = slash == std::string::npos ? "" : prefix.substr(0, slash + 1);
  std::vector<ports::ObjectInfo> found;
  const int error = list_folder(folder, prefix, found);
  if (error != 0) return std::unexpected(failure("cannot list", path_of(folder), error));
  if (found.empty() && has_vanished())
    return std::unexpected(failure("cannot list", root_, ENOENT));
  std::sort(found.begin(), found.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  return found;
}

/// `folder` is empty or ends with `/`. Names that no object can have are not ours.
int FileStore::list_folder(const std::string& folder, const std::string& prefix,
                           std::vector<ports::ObjectInfo>& found) const {
  DIR* directory = ::opendir(path_of(folder).c_str());
  if (directory == nullptr) return errno == ENOENT || errno == ENOTDIR ? 0 : errno;
  int error = 0;
  while (const dirent* entry = ::readdir(directory)) {
    const std::string name = folder + entry->d_name;
    const std::size_t shared = std::min(name.size(), prefix.size());
    if (name.compare(0, shared, prefix, 0, shared) != 0) continue;
    if (!ports::check_object_name(name)) continue;
    struct stat status {};
    if (::fstatat(::dirfd(directory), entry->d_name, &status, 0) != 0) continue;  // Just removed.
    if (S_ISDIR(status.st_mode)) {
      error = list_folder(name + "/", prefix, found);
      if (error != 0) break;
    } else if (S_ISREG(status.st_mode) && name.size() >= prefix.size()) {
      found.push_back({name, static_cast<std::uint64_t>(status.st_size)});
    }
  }
  ::closedir(directory);
  return error;
}

ports::Task<core::Result<void>> FileStore::remove(std::string name) {
  std::vector<std::string> names{std::move(name)};
  co_return co_await remove_all(std::move(names));
}

ports::Task<core::Result<void>> FileStore::remove_all(std::vector<std::string> names) {
  for (const std::string& name : names) {
    CO_TRY_VOID(ports::check_object_name(name));
  }
  auto work = [this, names = std::move(names)] { return remove_now(names); };
  co_return co_await pool_->run(std::move(work));
}

core::Result<void> FileStore::remove_now(const std::vector<std::string>& names) {
  std::map<std::string, Directory> folders;
  for (const std::string& name : names) {
    const std::string path = path_of(name);
    const auto [at, is_new] = folders.try_emplace(parent_of(path), parent_of(path));
    if (is_new && !at->second && errno != ENOENT) {
      return std::unexpected(failure("cannot remove", path, errno));
    }
    if (::unlink(path.c_str()) != 0) {
      if (errno != ENOENT) return std::unexpected(failure("cannot remove", path, errno));
      if (has_vanished()) return std::unexpected(failure("cannot remove", path, ENOENT));
    }
  }
  // Callers forget the objects after this: they must not come back with a power cut.
  for (const auto& [path, folder] : folders) {
    if (folder) folder.sync_or_die();
  }
  return {};
}

}  // namespace adapters
