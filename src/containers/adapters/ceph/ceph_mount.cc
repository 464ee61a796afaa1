#include "containers/adapters/ceph/ceph_mount.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <sstream>
#include <thread>

#include "base/adapters/files/shared_folder.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/process/process.h"
#include "containers/adapters/ceph/ceph_client.h"
#include "containers/adapters/ceph/kernel_client.h"
#include "containers/adapters/drives/drive_probe.h"
#include "containers/adapters/drives/run_record.h"

namespace adapters {
namespace {

namespace fs = std::filesystem;

constexpr auto kMountPollInterval = std::chrono::milliseconds(50);

/// The start time of a process. Empty: the process has exited.
std::string process_start(int pid) {
  constexpr int kFieldsAfterState = 19;
  const std::string text =
      read_file(fmt::format("/proc/{}/stat", pid)).value_or(std::nullopt).value_or("");
  std::istringstream fields(text.substr(text.rfind(')') + 1));
  std::string field;
  if (!(fields >> field) || field == "Z") return "";
  for (int i = 0; i < kFieldsAfterState; ++i) fields >> field;
  return field;
}

bool is_running(const CephMountRecord& record) {
  return !record.pid_start.empty() && process_start(record.pid) == record.pid_start;
}

bool is_ceph(const MountEntry& mount) {
  return mount.type == "ceph" || mount.type == "fuse.ceph-fuse";
}

/// Does not touch the mount point itself, which may hang.
std::string resolve_mount_point(const fs::path& path) {
  std::error_code error;
  const fs::path parent = fs::weakly_canonical(path.parent_path(), error);
  return error ? path : parent / path.filename();
}

/// From bottom to top.
std::vector<MountEntry> mounts_at(const std::string& path) {
  std::vector<MountEntry> mounts = MountTable().entries();
  std::erase_if(mounts, [&](const MountEntry& mount) { return mount.path != path; });
  return mounts;
}

core::Result<void> refuse_foreign(const std::vector<MountEntry>& mounts) {
  for (std::size_t i = 0; i < mounts.size(); ++i) {
    if (i == 0 ? mounts[i].source == kPlaceholderSource : is_ceph(mounts[i])) continue;
    return core::fail(core::Errc::conflict,
                      fmt::format("{} has a mount of type {} that Clouduler did not make",
                                  mounts[i].path, mounts[i].type),
                      "unmount it, or change the drive's path");
  }
  return {};
}

std::unexpected<core::Error> mount_call_failure(const char* action, const std::string& path) {
  const int error = errno;
  return core::fail(core::Errc::unavailable,
                    fmt::format("cannot {} {}: {}{}", action, path, std::strerror(error),
                                error == EPERM ? "; run the daemon as root" : ""));
}

/// Leaves the placeholder. MNT_FORCE fails the pending calls, also those of containers.
core::Result<void> detach_clients(const std::string& path) {
  const std::vector<MountEntry> mounts = mounts_at(path);
  TRY_VOID(refuse_foreign(mounts));
  for (std::size_t above = mounts.size(); above > 1; --above) {
    if (mounts[above - 1].type == "ceph") submit_dirty_pages(path);
    if (::umount2(path.c_str(), MNT_FORCE | MNT_DETACH | UMOUNT_NOFOLLOW) != 0) {
      return mount_call_failure("unmount", path);
    }
  }
  return {};
}

core::Result<void> prepare_mount_point(const std::string& path) {
  TRY_VOID(check_ceph_mount_point(path));
  if (!mounts_at(path).empty()) return detach_clients(path);
  if (const int error = make_shared_directories(path))
    return disk_failure("cannot create", path, error);
  if (::mount(kPlaceholderSource, path.c_str(), "tmpfs", MS_RDONLY, "size=4k,mode=755") != 0) {
    return mount_call_failure("mount", path);
  }
  return {};
}

core::Result<std::vector<std::string>> kernel_command(const CephOptions& options,
                                                      const std::string& path) {
  TRY(const std::string mode, kernel_connection_mode(options));
  // Without noshare, the kernel reuses the client of another mount of the same file system.
  std::string flags = fmt::format("name={},conf={},noshare,recover_session=no,ms_mode={}",
                                  options.user, options.config, mode);
  if (!options.filesystem.empty()) flags += ",mds_namespace=" + options.filesystem;
  std::vector<std::string> words{"env"};
  if (!options.keyring.empty()) words.push_back("CEPH_KEYRING=" + options.keyring);
  words.insert(words.end(),
               {find_ceph_program("mount.ceph"), ":" + options.directory, path, "-n", "-o", flags});
  return words;
}

std::vector<std::string> fuse_command(const CephOptions& options, const CephMountRecord& record) {
  std::vector<std::string> words = ceph_arguments(options);
  words.insert(words.begin(), {find_ceph_program("ceph-fuse"), "-f"});
  if (!options.filesystem.empty()) words.push_back("--client_fs=" + options.filesystem);
  words.insert(words.end(), {"--client_reconnect_stale=false", "--client_acl_type=posix_acl",
                             "--client_mountpoint=" + options.directory,
                             "--admin_socket=" + record.status_file, record.mount.path});
  return words;
}

core::Result<CephClientStatus> client_status(const CephMountRecord& record) {
  return record.kind == CephClientKind::fuse ? fuse_client_status(record.status_file)
                                             : kernel_client_status(record.status_file);
}

/// Fails with the settings to check, if the client's last line points to them.
core::Result<void> explain_mount_failure(const CephOptions& options, const std::string& line) {
  const auto has = [&line](const char* text) { return line.find(text) != std::string::npos; };
  if (has("(2) No such file") || has("error 2 = No such file")) {
    return core::fail(
        core::Errc::unavailable,
        fmt::format("Ceph has no directory {} in {}; correct ceph.filesystem or ceph.directory",
                    options.directory,
                    options.filesystem.empty() ? "its default file system"
                                               : "a file system named " + options.filesystem));
  }
  if (has("couldn't append secret option")) {
    return core::fail(core::Errc::not_found,
                      fmt::format("the kernel does not accept the key of client.{}; a key of the "
                                  "type aes256k needs Linux 7.0 or later, or `ceph.client: fuse`",
                                  options.user));
  }
  if (!has("failed to fetch mon config")) return {};
  return core::fail(core::Errc::unavailable,
                    fmt::format("cannot authenticate with Ceph as client.{}; check ceph.user, "
                                "ceph.keyring and the monitors in {}",
                                options.user, options.config));
}

/// Completes the record once the client that it names has mounted the file system.
core::Result<void> await_mount(const CephOptions& options, CephMountRecord& record,
                               const File& output) {
  const bool is_fuse = record.kind == CephClientKind::fuse;
  const auto deadline = std::chrono::steady_clock::now() + kCephMountTimeout;
  std::string cause = "timed out";
  while (std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(kMountPollInterval);
    const bool has_exited = ::waitpid(record.pid, nullptr, WNOHANG) != 0;
    if (const auto mounts = mounts_at(record.mount.path);
        mounts.size() == 2 && is_ceph(mounts[1])) {
      record.mount = mounts[1];
      if (!is_fuse) {
        TRY(record.status_file, kernel_status_file(record.mount.path));
      }
      const auto status = client_status(record);
      if (status || !is_fuse) {
        return status.transform(
            [&](const CephClientStatus& found) { record.client = found.address; });
      }
    }
    if (!has_exited) continue;
    // Without the PID, a repeated failure has the same text and is logged once.
    std::string line = last_line_of(output.fd());
    if (line.starts_with("ceph-fuse[")) line.erase(0, line.find(' ') + 1);
    TRY_VOID(explain_mount_failure(options, line));
    cause = "failed: " + line;
    break;
  }
  return core::fail(
      core::Errc::unavailable,
      fmt::format("{} {}; check `ceph status`, the network, and the drive's ceph settings",
                  is_fuse ? "ceph-fuse" : "mount.ceph", cause));
}

core::Result<void> start_client(const CephOptions& options, CephMountRecord record,
                                const std::string& record_file) {
  record.status_file = fs::path(record_file).replace_extension("s");  // Socket paths are short.
  TRY_VOID(remove_file(record.status_file));
  const std::string log = fs::path(record_file).replace_extension("log");
  const File output = File::open(log, O_RDWR | O_CREAT | O_TRUNC | O_APPEND, 0600);
  if (!output) return disk_failure("cannot create", log);
  TRY(const auto command, record.kind == CephClientKind::fuse
                              ? fuse_command(options, record)
                              : kernel_command(options, record.mount.path));
  TRY(record.pid, start_program(command, {.input = kNullStream,
                                          .output = output.fd(),
                                          .errors = output.fd(),
                                          .isolation = Isolation::session}));
  record.pid_start = process_start(record.pid);
  if (auto written = write_run_record(record_file, core::encoded(record)); !written) {
    ::kill(-record.pid, SIGKILL);
    return written;
  }
  TRY_VOID(await_mount(options, record, output));
  return write_run_record(record_file, core::encoded(record));
}

std::optional<std::string> cause_of_death(const CephMountRecord& record, const std::string& path) {
  if (record.client.empty()) return std::nullopt;
  if (record.path != path) return "the drive's path has changed";
  if (record.kind == CephClientKind::fuse && !is_running(record)) return "ceph-fuse has exited";
  const std::vector<MountEntry> mounts = MountTable().entries();
  if (!mounts.empty() && std::ranges::count(mounts, record.mount) == 0)
    return path + " was unmounted";
  if (const auto status = client_status(record); status && status->is_blocklisted) {
    return fmt::format("Ceph has blocklisted client {}", record.client);
  }
  return std::nullopt;
}

}  // namespace

core::Result<bool> check_ceph_mount_point(const std::string& path) {
  const std::vector<MountEntry> mounts = mounts_at(resolve_mount_point(path));
  TRY_VOID(refuse_foreign(mounts));
  if (!mounts.empty()) return mounts.size() > 1;
  std::error_code error;
  const fs::file_type type = fs::symlink_status(path, error).type();
  if (type == fs::file_type::not_found) return false;
  if (type == fs::file_type::directory && fs::is_empty(path, error)) return false;
  if (error) return disk_failure("cannot inspect", path, error.value());
  return core::fail(core::Errc::conflict, path + " is not an empty directory",
                    "move its files away, or change the drive's path");
}

core::Result<void> mount_ceph(const CephOptions& options, const std::string& path,
                              const std::string& record_file) {
  TRY(const auto earlier, read_run_record<CephMountRecord>(record_file));
  if (!earlier.client.empty()) return {};
  TRY_VOID(unmount_ceph(record_file));
  while (::waitpid(-1, nullptr, WNOHANG) > 0) {  // The clients of earlier attempts.
  }
  CephMountRecord record{.path = path, .mount = {.path = resolve_mount_point(path)}};
  TRY_VOID(prepare_mount_point(record.mount.path));
  TRY(const auto kinds, usable_ceph_clients(options));
  core::Result<void> mounted;
  for (const CephClientKind kind : kinds) {
    record.kind = kind;
    mounted = start_client(options, record, record_file);
    if (mounted) break;
    TRY_VOID(unmount_ceph(record_file));
    // An outage of Ceph is no reason to use the slower client.
    if (mounted.error().code != core::Errc::not_found) break;
  }
  return mounted;
}

core::Result<void> unmount_ceph(const std::string& record_file) {
  TRY(const auto record, read_run_record<CephMountRecord>(record_file));
  if (is_running(record)) ::kill(-record.pid, SIGKILL);
  TRY_VOID(detach_clients(record.mount.path));
  return remove_file(record_file);
}

core::Result<void> close_ceph(const std::string& record_file) {
  TRY(const auto record, read_run_record<CephMountRecord>(record_file));
  if (record.client.empty()) return unmount_ceph(record_file);
  if (const auto cause = cause_of_death(record, record.path))
    return core::fail(core::Errc::unavailable, *cause);
  const std::string& path = record.mount.path;
  TRY_VOID(refuse_foreign(mounts_at(path)));
  TRY_VOID(sync_file_system(path));
  // A client that has lost its session can report a successful sync of data that it still caches.
  TRY_VOID(
      probe_drive(path, {.file = "shutdown-" + record.client.substr(record.client.rfind('/') + 1),
                         .is_replicated = true,
                         .is_one_off = true}));
  if (record.kind == CephClientKind::fuse) {
    // It writes its cache and ends its session, even if a process still uses the mount.
    ::kill(record.pid, SIGTERM);
    while (is_running(record)) std::this_thread::sleep_for(kMountPollInterval);
  } else if (::umount2(path.c_str(), UMOUNT_NOFOLLOW) != 0 && errno != EBUSY) {
    return mount_call_failure("unmount", path);
  }
  return unmount_ceph(record_file);
}

core::Result<std::optional<std::string>> check_ceph_client(const std::string& path,
                                                           const std::string& record_file) {
  TRY(const auto record, read_run_record<CephMountRecord>(record_file));
  std::optional<std::string> cause = cause_of_death(record, path);
  if (!cause && record.kind == CephClientKind::kernel) leave_dead_monitors(record.status_file);
  return cause;
}

}  // namespace adapters
