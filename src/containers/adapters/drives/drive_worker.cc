#include "containers/adapters/drives/drive_worker.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <boost/asio/io_context.hpp>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/file.h"
#include "base/adapters/files/shared_folder.h"
#include "base/adapters/files/whole_file.h"
#include "base/core/path.h"
#include "base/ports/concurrency.h"
#include "containers/adapters/drives/drive_flush.h"
#include "containers/adapters/drives/seed_directory.h"
#include "containers/adapters/drives/upload_files.h"
#include "containers/adapters/uploads/read_upload.h"

namespace adapters {
namespace {

namespace fs = std::filesystem;

File lock_worker_file(const std::string& path) {
  File lock = File::open(path, O_RDONLY | O_CREAT, 0600);
  if (lock) ::flock(lock.fd(), LOCK_EX);
  return lock;
}

/// Creates the parent of a path that is to be seeded, and returns the absolute path.
core::Result<std::string> prepare_seed_path(const std::string& root, const std::string& path) {
  TRY_VOID(prepare_path(root, fs::path(path).parent_path().string()));
  return root + "/" + path;
}

ports::Task<void> send_and_abandon(Worker& worker, ports::Task<core::Result<std::string>> sending,
                                   core::Result<std::string>& reply) {
  reply = co_await std::move(sending);
  worker.abandon();
}

}  // namespace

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

core::Result<PathState> find_volume_subpath(const std::string& root, const std::string& path) {
  std::error_code error;
  const fs::path real_root = fs::canonical(root, error);
  const fs::path real = error ? fs::path() : fs::canonical(real_root / path, error);
  if (error) {
    return core::fail(core::Errc::invalid, error == std::errc::no_such_file_or_directory
                                               ? "it does not exist"
                                               : error.message());
  }
  if (!core::is_within(real.string(), real_root.string())) {
    return core::fail(core::Errc::invalid, "a symbolic link leads out of the volume");
  }
  return inspect_path(real.string());
}

core::Result<PathState> inspect_drive_path(const std::string& root, const std::string& path) {
  if (!root.empty()) TRY_VOID(read_drive_id(root));  // A bare mount point proves nothing.
  return inspect_path(root + "/" + path);
}

core::Result<std::string> digest_drive_path(const std::string& root, const std::string& path) {
  if (!root.empty()) TRY_VOID(read_drive_id(root));
  return read_upload_digest(root + "/" + path);
}

core::Result<bool> begin_drive_seed(const std::string& root, const std::string& path,
                                    const std::string& token) {
  if (path.empty()) return false;
  TRY(const std::string whole, prepare_seed_path(root, path));
  TRY(const auto directory, begin_seeding(whole, token));
  return directory.has_value();
}

core::Result<void> commit_drive_seed(const std::string& root, const std::string& path,
                                     const std::string& token, const std::string& source) {
  if (path.empty()) return {};
  TRY(const std::string whole, prepare_seed_path(root, path));
  TRY_VOID(fill_seeding(whole, token, source));
  return commit_seeding(whole, token);
}

core::Result<void> abort_drive_seed(const std::string& root, const std::string& path,
                                    const std::string& token) {
  if (path.empty()) return {};
  TRY(const std::string whole, prepare_seed_path(root, path));
  return abort_seeding(whole, token);
}

core::Result<void> seed_drive_path(const std::string& root, const std::string& path,
                                   const std::string& token, const ports::SharedUpload& upload) {
  if (path.empty()) return {};
  TRY(const std::string whole, prepare_seed_path(root, path));
  return create_from_upload(whole, *upload, token);
}

core::Result<void> complete_volume_seed(const std::string& directory, const std::string& record,
                                        const std::string& token,
                                        const ports::SharedUpload& upload) {
  TRY(const bool is_incomplete, exists(record));
  if (!is_incomplete) return {};
  if (!upload) {
    return core::fail(core::Errc::invalid,
                      "its seeding was interrupted; deploy again with the bind's source present");
  }
  TRY_VOID(fill_from_upload(directory, *upload, token));
  TRY_VOID(remove_file(record));
  sync_directory_or_die(fs::path(record).parent_path());
  return {};
}

core::Result<ProbeResult> lock_and_probe(const std::string& root, const std::string& lock,
                                         const ProbeOptions& options) {
  const File locked = lock_worker_file(lock);
  return probe_drive(root, options);
}

core::Result<void> lock_and_flush(const std::string& root, const std::string& lock,
                                  const ProbeOptions& options, const std::string& drive_id,
                                  const std::vector<std::string>& paths) {
  const File locked = lock_worker_file(lock);
  TRY(const std::string id, read_drive_id(root));
  for (const std::string& path : paths) TRY_VOID(flush_path(root, path));
  // A client that has lost its session can report a successful sync of data that it still caches.
  TRY(const ProbeResult probe, probe_drive(root, options));
  if (probe.mark.id == id && (drive_id.empty() || drive_id == id)) return {};
  return core::fail(core::Errc::conflict,
                    root + " has another drive ID than before; mount the original drive");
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

void run_drive_worker() {
  DriveOperations::serve(kDriveWorkerCommand);
}

// /proc/self/exe remains the running program after an upgrade has replaced the file.
DriveWorker::DriveWorker(const ports::asio::any_io_executor& executor, ports::Timers& timers)
    : Worker(executor, timers,
             {{"/proc/self/exe", kDriveWorkerCommand},
              {core::Errc::unknown, "the drive worker process exited"}}) {}

core::Error not_responding(const std::string& path) {
  return core::fail(core::Errc::unknown, path + " is not responding",
                    "check the storage and the network to it")
      .error();
}

ports::Task<core::Result<std::string>> send_to_new_worker(ports::asio::any_io_executor executor,
                                                          ports::Timers& timers,
                                                          std::string request) {
  DriveWorker worker(executor, timers);
  co_return co_await worker.send(std::move(request), std::nullopt);
}

core::Result<std::string> send_and_wait(std::string request, const WorkerTimeout& timeout) {
  ports::asio::io_context loop{1};
  AsioTimers timers;
  DriveWorker worker(loop.get_executor(), timers);
  core::Result<std::string> reply = std::unexpected(timeout.error);
  ports::spawn(loop.get_executor(),
               send_and_abandon(worker, worker.send(std::move(request), timeout), reply));
  loop.run();
  return reply;
}

}  // namespace adapters
