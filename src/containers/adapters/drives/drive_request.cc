#include "containers/adapters/drives/drive_request.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "base/adapters/files/file.h"
#include "base/adapters/files/shared_folder.h"
#include "base/adapters/files/whole_file.h"
#include "base/core/encoding/codec.h"
#include "base/core/path.h"
#include "containers/adapters/ceph/ceph_mount.h"
#include "containers/adapters/drives/drive_flush.h"
#include "containers/adapters/drives/drive_probe.h"
#include "containers/adapters/drives/seed_directory.h"
#include "containers/adapters/drives/upload_files.h"
#include "containers/adapters/uploads/read_upload.h"

namespace adapters {
namespace {

namespace fs = std::filesystem;

/// Far above the largest upload.
constexpr std::uint64_t kMaxRequestBytes = std::uint64_t{1} << 30;

/// Makes sure that there is a directory or a file at `path`, and returns its absolute path.
core::Result<std::string> prepare_path(const std::string& root, const std::string& path) {
  TRY_VOID(read_drive_id(root));  // Nothing may be created in the bare mount point.
  if (path.empty()) return root;
  std::string whole = root + "/" + path;
  TRY_VOID(create_if_missing(whole));
  // A link could lead out of the drive, or to another service's data.
  std::error_code error;
  const fs::path real_root = fs::canonical(root, error);
  const fs::path real = fs::canonical(whole, error);
  if (error || real != real_root / path) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("{} goes through a symbolic link, which is not allowed on a drive", whole));
  }
  return whole;
}

core::Result<void> serve_subpath(const DriveRequest& request, DriveResponse& response) {
  std::error_code error;
  const fs::path root = fs::canonical(request.root, error);
  const fs::path real = error ? fs::path() : fs::canonical(root / request.path, error);
  if (error) {
    return core::fail(core::Errc::invalid, error == std::errc::no_such_file_or_directory
                                               ? "it does not exist"
                                               : error.message());
  }
  if (!core::is_within(real.string(), root.string())) {
    return core::fail(core::Errc::invalid, "a symbolic link leads out of the volume");
  }
  TRY(response.path, inspect_path(real.string()));
  return {};
}

core::Result<void> serve_inspection(const DriveRequest& request, DriveResponse& response) {
  // A bare mount point proves nothing about the drive.
  if (!request.root.empty()) TRY_VOID(read_drive_id(request.root));
  TRY(response.path, inspect_path(request.root + "/" + request.path));
  return {};
}

core::Result<void> serve_seeding(const DriveRequest& request, DriveResponse& response) {
  if (request.path.empty()) return {};
  TRY_VOID(prepare_path(request.root, fs::path(request.path).parent_path().string()));
  const std::string path = request.root + "/" + request.path;
  switch (request.operation) {
    case DriveOperation::commit_seed:
      TRY_VOID(fill_seeding(path, request.token, request.source));
      return commit_seeding(path, request.token);
    case DriveOperation::abort_seed: return abort_seeding(path, request.token);
    case DriveOperation::seed_path: return create_from_upload(path, *request.upload, request.token);
    default: break;
  }
  TRY(response.text, begin_seeding(path, request.token));
  return {};
}

core::Result<void> serve_volume_seeding(const DriveRequest& request) {
  TRY(const bool is_incomplete, exists(request.record));
  if (!is_incomplete) return {};
  if (!request.upload) {
    return core::fail(core::Errc::invalid,
                      "its seeding was interrupted; deploy again with the bind's source present");
  }
  TRY_VOID(fill_from_upload(request.root, *request.upload, request.token));
  TRY_VOID(remove_file(request.record));
  sync_directory_or_die(fs::path(request.record).parent_path());
  return {};
}

core::Result<void> serve_flush(const DriveRequest& request) {
  TRY(const std::string id, read_drive_id(request.root));
  for (const std::string& path : request.paths) TRY_VOID(flush_path(request.root, path));
  // A client that has lost its session can report a successful sync of data that it still caches.
  TRY(const ProbeResult probe, probe_drive(request.root, request.probe));
  if (probe.mark.id == id && (request.id.empty() || request.id == id)) return {};
  return core::fail(core::Errc::conflict,
                    request.root + " has another drive ID than before; mount the original drive");
}

core::Result<void> serve_request(const DriveRequest& request, DriveResponse& response) {
  const File lock = File::open(request.lock, O_RDONLY | O_CREAT, 0600);
  if (lock) ::flock(lock.fd(), LOCK_EX);
  const std::string& root = request.root;
  const auto set_text = [&](const auto& text) { response.text = text; };
  const auto set_probe = [&](const ProbeResult& probe) { response.probe = probe; };
  const auto set_backup = [&](const BackupResult& done) { response.backup = done; };
  switch (request.operation) {
    case DriveOperation::probe: return probe_drive(root, request.probe).map(set_probe);
    case DriveOperation::flush: return serve_flush(request);
    case DriveOperation::mark: return mark_drive(root).map(set_text);
    case DriveOperation::read_mark: return read_drive_id(root).map(set_text);
    case DriveOperation::prepare: return prepare_path(root, request.path).map(set_text);
    case DriveOperation::inspect: return serve_inspection(request, response);
    case DriveOperation::find_subpath: return serve_subpath(request, response);
    case DriveOperation::upload_digest:
      if (!root.empty()) TRY_VOID(read_drive_id(root));
      return read_upload_digest(root + "/" + request.path).map(set_text);
    case DriveOperation::begin_seed:
    case DriveOperation::commit_seed:
    case DriveOperation::abort_seed:
    case DriveOperation::seed_path: return serve_seeding(request, response);
    case DriveOperation::create_directory: return create_if_missing(root);
    case DriveOperation::finish_volume_seed: return serve_volume_seeding(request);
    case DriveOperation::check_mount_point:
      return check_ceph_mount_point(root).map([&](bool found) { response.is_mounted = found; });
    case DriveOperation::mount: return mount_ceph(request.ceph, root, request.record);
    case DriveOperation::unmount: return unmount_ceph(request.record);
    case DriveOperation::close_mount: return close_ceph(request.record);
    case DriveOperation::check_client: return check_ceph_client(root, request.record).map(set_text);
    case DriveOperation::copy_volume:
      return run_copy_task(request.copy).map([&](const CopyResult& done) { response.copy = done; });
    case DriveOperation::use_repository:
      // restic can need much memory, and must not inherit the daemon's protection.
      std::ofstream("/proc/self/oom_score_adj") << 0;
      return run_repository_task(request.backup, request.copy).map(set_backup);
    case DriveOperation::use_cephfs:
      return run_cephfs_task(request.backup, request.copy).map(set_backup);
  }
  return core::fail(core::Errc::invalid, "unsupported drive operation");
}

bool read_exactly(int socket, char* into, std::size_t size) {
  for (std::size_t done = 0; done < size;) {
    const ssize_t count = ::read(socket, into + done, size - done);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    done += static_cast<std::size_t>(count);
  }
  return true;
}

bool serve_next(int socket) {
  std::uint64_t size = 0;
  if (!read_exactly(socket, reinterpret_cast<char*>(&size), sizeof size)) return false;
  if (size > kMaxRequestBytes) return false;
  std::string bytes(size, '\0');
  if (!read_exactly(socket, bytes.data(), size)) return false;
  const auto request = core::decoded<DriveRequest>(bytes);
  if (!request) return false;
  DriveResponse response;
  if (const auto done = serve_request(*request, response); !done) {
    response.error = DriveResponse::Failure{done.error().code, done.error().problem(),
                                            done.error().remedy(), done.error().cause};
  }
  return write_all(socket, {core::Bytes(with_length_prefix(core::encoded(response)))}) == 0;
}

}  // namespace

std::string with_length_prefix(const std::string& message) {
  const std::uint64_t size = message.size();
  return std::string(reinterpret_cast<const char*>(&size), sizeof size) + message;
}

core::Result<void> create_if_missing(const std::string& directory) {
  TRY(const bool is_there, exists(directory));
  const int error = is_there ? 0 : make_shared_directories(directory);
  if (error != 0) return disk_failure("cannot create", directory, error);
  return {};
}

core::Result<PathState> inspect_path(const std::string& path) {
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (status.type() == fs::file_type::not_found) return PathState{.absolute = path};
  if (error) return disk_failure("cannot inspect", path, error.value());
  const bool is_directory = fs::is_directory(status);
  return PathState{.absolute = path,
                   .exists = true,
                   .is_empty = is_directory && fs::is_empty(path, error),
                   .is_file = !is_directory};
}

void run_drive_worker(int socket) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::prctl(PR_SET_NAME, "drive-worker");
  const rlimit no_core_file{};  // A failed sync aborts the worker.
  ::setrlimit(RLIMIT_CORE, &no_core_file);
  while (serve_next(socket)) {
  }
  std::_Exit(0);  // Another thread may hang on the drive.
}

}  // namespace adapters
