#include "containers/adapters/drives/drive_probe.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <future>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/file.h"

namespace adapters {
namespace {

constexpr auto kFreeSpaceWait = std::chrono::milliseconds(200);
/// A slower read may return old content, so it is repeated.
constexpr auto kSlowMarkerRead = std::chrono::seconds(1);
constexpr int kMaxMarkerReads = 3;

std::unexpected<core::Error> probe_failure(const char* action, const std::string& path, int error) {
  const std::string cause = fmt::format("{} {}: {}", action, path, std::strerror(error));
  switch (error) {
    case EIO:
    case ETIMEDOUT:
    case EHOSTDOWN:
      return core::fail(core::Errc::unknown, cause, "check the storage and the network to it");
    case ENOTCONN:
    case ECONNABORTED:
    case ESTALE:
    case ESHUTDOWN:
      return core::fail(core::Errc::unavailable, cause,
                        "the mount is dead: remove it with `umount -l` and mount it again");
    default: return disk_failure(action, path, error);
  }
}

core::Result<DriveMark> read_probed_mark(const std::string& root) {
  const std::string path = drive_marker_file(root);
  const File file = File::open(path, O_RDONLY | O_NONBLOCK);
  std::string text(256, '\0');
  std::size_t size = 0;
  const int error = file ? read_at(file.fd(), text.data(), text.size(), 0, size) : errno;
  if (error == 0) return parse_drive_mark(root, text.substr(0, size));
  if (error == EPERM || error == EACCES || error == ESHUTDOWN) {
    auto refusal = probe_failure("cannot read", path, error);
    refusal.error().code = core::Errc::fenced;
    return refusal;
  }
  if (error != ENOENT) return probe_failure("cannot read", path, error);
  if (exists(root).value_or(true)) return parse_drive_mark(root, std::nullopt);
  return core::fail(core::Errc::unavailable, root + " does not exist",
                    "create it and mount the drive");
}

/// Returns an errno.
int write_synced_byte(const std::string& path) {
  const File file = File::open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK);
  if (!file) return errno;
  if (const int error = write_all_at(file.fd(), "x", 0)) return error;
  return ::fdatasync(file.fd()) == 0 ? 0 : errno;
}

/// A new file needs both the metadata server and a data server. No other node uses the directory,
/// so no other node's client holds a lease on it. Returns an errno.
int write_new_file(const std::string& directory, const std::string& name) {
  const std::string path = directory + "/" + name;
  int error = write_synced_byte(path);
  if (error == ENOENT) {
    if (::mkdir(directory.c_str(), 0755) != 0 && errno != EEXIST) return errno;
    error = write_synced_byte(path);
  }
  if (::unlink(path.c_str()) != 0 && errno != ENOENT && error == 0) return errno;
  return error;
}

/// Returns an errno.
int write_probe(const std::string& directory, const ProbeOptions& options) {
  const std::string own = directory + "/probed-by-" + options.node;
  if (options.is_one_off && !exists(own).value_or(false))
    return write_new_file(directory, options.file);
  if (options.is_replicated) return write_new_file(own, options.file);
  // An overwrite spares a local disk a journal commit for each probe.
  return write_synced_byte(directory + "/tried-by-" + options.node);
}

/// Ceph sends statfs to a monitor. The loss of that monitor stalls the call while files still work,
/// so it runs on another thread, and the probe uses the latest result.
void add_free_space(const std::string& root, ProbeResult& result) {
  using Space = struct statfs;
  static std::future<Space> pending;
  static Space latest{};
  if (!pending.valid()) {
    pending = std::async(std::launch::async, [root] {
      Space space{};
      return ::statfs(root.c_str(), &space) == 0 ? space : Space{};
    });
  }
  if (pending.wait_for(kFreeSpaceWait) == std::future_status::ready) latest = pending.get();
  result.free_bytes = latest.f_bavail * static_cast<std::uint64_t>(latest.f_frsize);
  result.total_bytes = latest.f_blocks * static_cast<std::uint64_t>(latest.f_frsize);
  result.is_in_memory = latest.f_type == TMPFS_MAGIC || latest.f_type == RAMFS_MAGIC;
  if (result.total_bytes > 0 && result.free_bytes == 0) result.is_full = true;
}

/// Does not stat the drive's root, on which another node's client may hold a lease.
std::string resolved_path(const std::string& root) {
  const File file = File::open(root, O_PATH);
  std::error_code error;
  const auto path =
      std::filesystem::read_symlink(fmt::format("/proc/self/fd/{}", file.fd()), error);
  return error ? root : path.string();
}

}  // namespace

core::Result<ProbeResult> probe_drive(const std::string& root, const ProbeOptions& options) {
  if (const auto mark = read_probed_mark(root); !mark) {
    if (!options.may_mark || mark.error().code != core::Errc::not_found) {
      return std::unexpected(mark.error());
    }
    TRY_VOID(mark_drive(root));
  }
  const std::string path = root + "/.clouduler";
  const int error = write_probe(path, options);
  ProbeResult result{.real_path = resolved_path(root),
                     .is_full = error == ENOSPC || error == EDQUOT};
  // A full CephFS refuses new files with EACCES.
  const bool may_be_full = result.is_full || error == EACCES;
  if (error == 0 || may_be_full) add_free_space(root, result);
  if (error != 0 && !result.is_full) return probe_failure("cannot write to", path, error);

  const AsioTimers clock;
  for (int i = 0; i < kMaxMarkerReads; ++i) {
    const core::Time start = clock.now();
    TRY(result.mark, read_probed_mark(root));
    result.read_at_ms = static_cast<std::uint64_t>(start / std::chrono::milliseconds(1));
    if (clock.now() - start < kSlowMarkerRead) break;
  }
  if (result.mark.generation < options.generation) {
    result.mark.generation = options.generation;
    TRY_VOID(write_drive_mark(root, result.mark));
  }
  return result;
}

}  // namespace adapters
