#include "containers/adapters/drives/drive_files.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <chrono>
#include <filesystem>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/adapters/files/shared_folder.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/process/process.h"
#include "base/adapters/tls/keys.h"
#include "base/core/encoding/codec.h"
#include "base/ports/concurrency.h"
#include "containers/adapters/drives/upload_files.h"

namespace adapters {
namespace {

constexpr core::Time kProbeInterval = std::chrono::seconds(2);

core::Result<std::string> keep_file(const std::string& folder, const std::string& content,
                                    bool is_executable) {
  const std::string name = fingerprint_of(content) + (is_executable ? ".x" : "");
  const std::string path = folder + "/" + name;
  TRY(const bool is_there, exists(path));
  if (is_there) return path;
  if (const int error = make_shared_directories(folder); error != 0) {
    return disk_failure("cannot create", folder, error);
  }
  TRY_VOID(replace_file(folder, name, content, is_executable ? 0755 : 0644));
  return path;
}

}  // namespace

DriveFiles::DriveFiles(const ports::asio::any_io_executor& executor, ports::Timers& timers,
                       DriveOptions options, const std::vector<DriveMount>& mounts)
    : executor_(executor), timers_(timers), options_(std::move(options)) {
  // Only managed mounts need the directory, and they report its absence.
  if (!mounts.empty()) (void)make_directories(options_.run_dir);
  for (const DriveMount& mount : mounts) {
    drives_.try_emplace(mount.name, executor_, timers_, mount_table_, options_, kill_writers,
                        mount);
  }
}

void DriveFiles::add(const DriveMount& mount) {
  (void)make_directories(options_.run_dir);
  const auto added = drives_.try_emplace(mount.name, executor_, timers_, mount_table_, options_,
                                         kill_writers, mount);
  if (added.second) added.first->second.forget_history();
}

DriveFiles::~DriveFiles() = default;

ports::Task<void> DriveFiles::probe_all(core::Time wait) {
  const core::Time deadline = timers_.now() + wait;
  for (auto& [name, drive] : drives_) drive.poll();
  for (auto& [name, drive] : drives_) co_await drive.wait_for_probe(deadline);
}

ports::Task<void> DriveFiles::run() {
  ports::spawn(executor_, remove_local(seed_folder()));
  for (;;) {
    co_await timers_.sleep_until(timers_.now() + kProbeInterval);
    reap_abandoned_children();
    for (auto& [name, drive] : drives_) drive.poll();
    for (auto& [mount, binder] : binders_) binder.stop_if_idle();
    volume_seeder_.stop_if_idle();
  }
}

container::DriveStatuses DriveFiles::statuses() const {
  container::DriveStatuses statuses;
  for (const auto& [name, drive] : drives_) statuses[name] = drive.status();
  for (const auto& [name, problem] : fence_problems_) {
    if (statuses[name].problem.empty()) statuses[name].problem = problem;
  }
  return statuses;
}

std::map<std::string, ports::HostDrive> DriveFiles::drives() const {
  std::map<std::string, ports::HostDrive> usable;
  for (const auto& [name, drive] : drives_) {
    if (auto found = drive.host_drive()) usable[name] = std::move(*found);
  }
  return usable;
}

core::Result<DriveMonitor*> DriveFiles::find(const std::string& drive) {
  if (const auto found = drives_.find(drive); found != drives_.end()) return &found->second;
  return core::fail(core::Errc::unavailable,
                    fmt::format("drive {} is not configured on this node", drive));
}

ports::Task<core::Result<void>> DriveFiles::flush(std::string drive,
                                                  std::vector<std::string> paths) {
  CO_TRY(DriveMonitor* const found, find(drive));
  co_return co_await found->flush(std::move(paths));
}

ports::Task<core::Result<void>> DriveFiles::mount(std::string drive) {
  CO_TRY(DriveMonitor* const found, find(drive));
  co_return co_await found->mount();
}

ports::Task<core::Result<void>> DriveFiles::unmount(std::string drive) {
  CO_TRY(DriveMonitor* const found, find(drive));
  co_return co_await found->unmount();
}

ports::Task<core::Result<DriveResponse>> DriveFiles::access(std::string drive,
                                                            DriveRequest request) {
  CO_TRY(DriveMonitor* const found, find(drive));
  co_return co_await found->access(std::move(request));
}

ports::Task<core::Result<void>> DriveFiles::seed(std::string drive, DriveRequest request) {
  const auto response = co_await access(std::move(drive), std::move(request));
  co_return without_value(response);
}

ports::Task<core::Result<PathState>> DriveFiles::inspect(std::string drive, std::string path) {
  const DriveRequest request{.operation = DriveOperation::inspect, .path = path};
  CO_TRY(const DriveResponse response, co_await access(drive, request));
  co_return response.path;
}

ports::Task<core::Result<PathState>> DriveFiles::inspect_local(std::string path) {
  const auto look = [path] { return inspect_path(path); };
  auto looking = keeper_.run(look);
  co_return co_await std::move(looking);
}

ports::Task<core::Result<PathState>> DriveFiles::inspect_host_path(std::string path) {
  constexpr core::Time kTimeout = std::chrono::seconds(3);  // Shorter than a deploy waits.
  const DriveRequest request{.operation = DriveOperation::inspect, .path = path};
  CO_TRY(const DriveResponse response, co_await binder_for(path).call(request, kTimeout));
  co_return response.path;
}

ports::Task<core::Result<std::string>> DriveFiles::upload_digest(std::string drive,
                                                                 std::string path) {
  const DriveRequest request{.operation = DriveOperation::upload_digest, .path = path};
  DriveResponse response;
  if (drive.empty()) {
    CO_TRY(response, co_await volume_seeder_.call(request, std::nullopt));
  } else {
    CO_TRY(response, co_await access(drive, request));
  }
  co_return response.text.value_or("");
}

ports::Task<core::Result<std::string>> DriveFiles::prepare(std::string drive, std::string path) {
  const DriveRequest request{.operation = DriveOperation::prepare, .path = path};
  CO_TRY(const DriveResponse response, co_await access(drive, request));
  co_return response.text.value_or("");
}

ports::Task<core::Result<std::optional<std::string>>> DriveFiles::begin_seed(std::string drive,
                                                                             std::string path,
                                                                             std::string token) {
  const DriveRequest request{.operation = DriveOperation::begin_seed, .path = path, .token = token};
  CO_TRY(const DriveResponse response, co_await access(drive, request));
  if (!response.text) co_return std::nullopt;
  const auto create = [folder = seed_folder(),
                       token]() -> core::Result<std::optional<std::string>> {
    if (const int error = make_directories(folder))
      return disk_failure("cannot create", folder, error);
    TRY_VOID(create_if_missing(folder + "/" + token));
    return folder + "/" + token;
  };
  auto creating = uploader_.run(create);
  co_return co_await std::move(creating);
}

ports::Task<core::Result<void>> DriveFiles::remove_local(std::string path) {
  return uploader_.run([path = std::move(path)] {
    std::error_code ignored;  // The next daemon process retries.
    std::filesystem::remove_all(path, ignored);
    return core::Result<void>();
  });
}

std::string DriveFiles::seed_progress(const std::string& drive, const std::string& token) const {
  return drives_.contains(drive) ? drives_.at(drive).progress(token) : "";
}

ports::Task<core::Result<void>> DriveFiles::commit_seed(std::string drive, std::string path,
                                                        std::string token) {
  const DriveRequest request{.operation = DriveOperation::commit_seed,
                             .path = path,
                             .token = token,
                             .source = seed_folder() + "/" + token};
  CO_TRY_VOID(co_await seed(drive, request));
  co_return co_await remove_local(request.source);
}

ports::Task<core::Result<void>> DriveFiles::abort_seed(std::string drive, std::string path,
                                                       std::string token) {
  const DriveRequest request{.operation = DriveOperation::abort_seed,
                             .path = path,
                             .token = token,
                             .source = seed_folder() + "/" + token};
  CO_TRY_VOID(co_await remove_local(request.source));
  co_return co_await seed(drive, request);
}

DriveWorker& DriveFiles::binder_for(const std::string& path) {
  return binders_.try_emplace(mount_table_.containing(path).id, executor_, timers_).first->second;
}

ports::Task<core::Result<ports::Subpath>> DriveFiles::find_subpath(std::string root,
                                                                   std::string path) {
  const DriveRequest request{.operation = DriveOperation::find_subpath, .root = root, .path = path};
  CO_TRY(const DriveResponse response,
         co_await binder_for(root).call(request, options_.hung_after));
  co_return ports::Subpath{response.path.absolute, response.path.is_empty};
}

ports::Task<core::Result<void>> DriveFiles::create_once(std::string path, std::string owner,
                                                        std::uint64_t version) {
  const std::string folder = options_.keep_dir + "/binds";
  const std::string name = fingerprint_of(owner + " " + path);
  const std::string record = fmt::format("{} {} {}\n", owner, version, path);
  const auto read = [folder, name] { return read_file(folder + "/" + name); };
  auto reading = keeper_.run(read);
  CO_TRY(const auto stored, co_await std::move(reading));
  if (stored == record) co_return core::Result<void>();

  const DriveRequest request{.operation = DriveOperation::create_directory, .root = path};
  CO_TRY_VOID(co_await binder_for(path).call(request, options_.hung_after));
  const auto write = [folder, name, record]() -> core::Result<void> {
    TRY_VOID(create_if_missing(folder));
    return replace_file(folder, name, record);
  };
  auto writing = keeper_.run(write);
  co_return co_await std::move(writing);
}

ports::Task<core::Result<std::string>> DriveFiles::keep(std::string content, bool is_executable) {
  const auto work = [folder = options_.keep_dir, content = std::move(content), is_executable] {
    return keep_file(folder, content, is_executable);
  };
  auto keeping = keeper_.run(work);
  co_return co_await std::move(keeping);
}

ports::Task<core::Result<std::string>> DriveFiles::keep_directory(ports::SharedUpload upload,
                                                                  std::string token) {
  const auto work = [folder = options_.keep_dir + "/uploads", upload,
                     token]() -> core::Result<std::string> {
    TRY_VOID(create_if_missing(folder));
    // Uploads may hold credentials. Docker binds a directory without passing through its parent.
    if (::chmod(folder.c_str(), 0700) != 0) return disk_failure("cannot restrict", folder);
    std::string path = folder + "/" + fingerprint_of(core::encoded(*upload));
    TRY_VOID(create_from_upload(path, *upload, token));
    return path;
  };
  auto keeping = uploader_.run(work);
  co_return co_await std::move(keeping);
}

ports::Task<core::Result<void>> DriveFiles::seed_path(std::string drive, std::string path,
                                                      ports::SharedUpload upload,
                                                      std::string token) {
  return seed(
      drive,
      {.operation = DriveOperation::seed_path, .path = path, .token = token, .upload = upload});
}

ports::Task<core::Result<void>> DriveFiles::begin_volume_seed(std::string token) {
  const auto work = [folder = options_.keep_dir + "/seeding", token]() -> core::Result<void> {
    TRY_VOID(create_if_missing(folder));
    return replace_file(folder, fingerprint_of(token), token + "\n");
  };
  auto beginning = uploader_.run(work);
  co_return co_await std::move(beginning);
}

ports::Task<core::Result<void>> DriveFiles::finish_volume_seed(std::string token,
                                                               std::string directory,
                                                               ports::SharedUpload upload) {
  const std::string name = fingerprint_of(token);  // The token comes from a label.
  const DriveRequest request{.operation = DriveOperation::finish_volume_seed,
                             .root = directory,
                             .token = name,
                             .upload = upload,
                             .record = options_.keep_dir + "/seeding/" + name};
  const auto look = [record = request.record] { return exists(record); };
  auto looking = uploader_.run(look);
  CO_TRY(const bool is_incomplete, co_await std::move(looking));
  if (is_incomplete) CO_TRY_VOID(co_await volume_seeder_.call(request, std::nullopt));
  co_return core::Result<void>();
}

}  // namespace adapters
