#include "containers/adapters/drives/drive_flush.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <span>

#include "base/adapters/files/file.h"
#include "base/adapters/process/detached.h"
#include "base/core/path.h"
#include "containers/adapters/drives/mount_table.h"

namespace adapters {
namespace {

/// Each level holds two descriptors, of the 1,024 that a process may have by default.
constexpr int kMaxFlushDepth = 400;

std::string descriptor_path(const File& file) {
  return fmt::format("/proc/self/fd/{}", file.fd());
}

/// Syncs `handle`, an O_PATH descriptor, and the entries along `route`. Syncs every entry below the
/// end of the route. `path` is only for messages.
core::Result<void> sync_entries(const File& handle, const std::string& path,
                                std::span<const std::string> route, int depth) {
  struct statx status {};
  if (::statx(handle.fd(), "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &status) != 0) {
    return disk_failure("cannot inspect", path);
  }
  const bool is_directory = S_ISDIR(status.stx_mode);
  if (!is_directory && !S_ISREG(status.stx_mode)) return {};
  const File file = File::open(descriptor_path(handle), O_RDONLY);
  if (!file) return errno == ENOENT ? core::Result<void>() : disk_failure("cannot open", path);
  if (::fsync(file.fd()) != 0 && !(is_directory && errno == EINVAL)) {
    return disk_failure("cannot sync", path);
  }
  if (!is_directory) return {};
  if (depth == kMaxFlushDepth) {
    return core::fail(
        core::Errc::limit,
        fmt::format("cannot sync {}: the limit is {} nested directories", path, depth));
  }
  const auto names = route.empty() ? list_directory(descriptor_path(file)) : std::vector{route[0]};
  if (!names) return core::fail(names.error(), path + ": " + names.error().context);
  for (const std::string& name : *names) {
    const std::string below = fmt::format("{}/{}", path, name);
    // The probes of other nodes change these files all the time.
    if (depth == 0 && name == ".clouduler") continue;
    const File entry(::openat(file.fd(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
    if (!entry && errno == ENOENT) continue;
    if (!entry) return disk_failure("cannot open", below);
    TRY_VOID(sync_entries(entry, below, route.subspan(route.empty() ? 0 : 1), depth + 1));
  }
  return {};
}

/// syncfs does not reach the cache of a FUSE server or a nested mount, and on a local disk it
/// would wait for unrelated data.
bool is_flushed_by_syncfs(const File& root) {
  std::error_code error;
  const std::string path = std::filesystem::read_symlink(descriptor_path(root), error);
  MountTable mounts;
  for (const MountEntry& entry : mounts.entries()) {
    if (entry.path != path && core::is_within(entry.path, path)) return false;
  }
  const std::string type = mounts.containing(path).type;
  return type == "ceph" || type == "nfs" || type == "nfs4";
}

core::Result<void> flush_with(const std::string& root, const std::string& path,
                              bool may_sync_mount) {
  std::vector<std::string> route;
  for (const auto& part : std::filesystem::path(path)) {
    if (part == ".." || part == "/") {
      return core::fail(core::Errc::invalid, fmt::format("{} is outside the drive", path));
    }
    if (!part.empty()) route.push_back(part);
  }
  const File directory = File::open(root, O_RDONLY | O_DIRECTORY);
  if (!directory) return disk_failure("cannot open", root);
  if (!may_sync_mount || !is_flushed_by_syncfs(directory))
    return sync_entries(directory, root, route, 0);
  if (::syncfs(directory.fd()) != 0) return disk_failure("cannot sync", root);
  return {};
}

}  // namespace

core::Result<void> flush_path(const std::string& root, const std::string& path) {
  return flush_with(root, path, true);
}

core::Result<void> flush_path_promptly(const std::string& root, const std::string& path) {
  if (!is_flushed_by_syncfs(File::open(root, O_RDONLY | O_DIRECTORY)))
    return flush_path(root, path);
  const auto start = [&](bool may_sync_mount) {
    return run_detached([=] { return flush_with(root, path, may_sync_mount); });
  };
  // A sync of the mount would compete for the storage's bandwidth, so it starts later.
  auto files = start(false);
  if (files.wait_for(std::chrono::milliseconds(500)) == std::future_status::ready)
    return files.get();
  auto mount = start(true);
  for (;;) {
    for (auto* flush : {&files, &mount}) {
      if (flush->wait_for(std::chrono::milliseconds(5)) == std::future_status::ready)
        return flush->get();
    }
  }
}

}  // namespace adapters
