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

template <auto kFunction, class... Arguments>
ports::Task<std::invoke_result_t<decltype(kFunction), std::string, Arguments...>>
DriveFiles::access(std::string drive, std::optional<std::string> seeding, Arguments... arguments) {
  CO_TRY(DriveMonitor* const found, find(drive));
  auto request = DriveOperations::request<kFunction>(found->path(), arguments...);
  const auto reply = co_await found->access(std::move(request.bytes), std::move(seeding));
  co_return ports::decode_reply<typename decltype(request)::Reply>(reply);
}

ports::Task<core::Result<PathState>> DriveFiles::inspect(std::string drive, std::string path) {
  return access<inspect_drive_path>(drive, std::nullopt, path);
}

ports::Task<core::Result<PathState>> DriveFiles::inspect_local(std::string path) {
  const auto look = [path] { return inspect_path(path); };
  auto looking = keeper_.run(look);
  co_return co_await std::move(looking);
}

ports::Task<core::Result<PathState>> DriveFiles::inspect_host_path(std::string path) {
  constexpr core::Time kTimeout = std::chrono::seconds(3);  // Shorter than a deploy waits.
  return binder_for(path).call(DriveOperations::request<inspect_drive_path>("", path),
                               drive_timeout(path, kTimeout));
}

ports::Task<core::Result<std::string>> DriveFiles::upload_digest(std::string drive,
                                                                 std::string path) {
  if (!drive.empty()) return access<digest_drive_path>(drive, "", path);
  return volume_seeder_.call(DriveOperations::request<digest_drive_path>("", path));
}

ports::Task<core::Result<std::string>> DriveFiles::prepare(std::string drive, std::string path) {
  return access<prepare_path>(drive, std::nullopt, path);
}

ports::Task<core::Result<std::optional<std::string>>> DriveFiles::begin_seed(std::string drive,
                                                                             std::string path,
                                                                             std::string token) {
  CO_TRY(const bool is_needed, co_await access<begin_drive_seed>(drive, std::nullopt, path, token));
  if (!is_needed) co_return std::nullopt;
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
  const std::string source = seed_folder() + "/" + token;
  CO_TRY_VOID(co_await access<commit_drive_seed>(drive, token, path, token, source));
  co_return co_await remove_local(source);
}

ports::Task<core::Result<void>> DriveFiles::abort_seed(std::string drive, std::string path,
                                                       std::string token) {
  CO_TRY_VOID(co_await remove_local(seed_folder() + "/" + token));
  co_return co_await access<abort_drive_seed>(drive, token, path, token);
}

DriveWorker& DriveFiles::binder_for(const std::string& path) {
  return binders_.try_emplace(mount_table_.containing(path).id, executor_, timers_).first->second;
}

ports::Task<core::Result<ports::Subpath>> DriveFiles::find_subpath(std::string root,
                                                                   std::string path) {
  auto finding = binder_for(root).call(DriveOperations::request<find_volume_subpath>(root, path),
                                       drive_timeout(root, options_.hung_after));
  CO_TRY(const PathState found, co_await std::move(finding));
  co_return ports::Subpath{found.absolute, found.is_empty};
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

  auto creating = binder_for(path).call(DriveOperations::request<create_if_missing>(path),
                                        drive_timeout(path, options_.hung_after));
  CO_TRY_VOID(co_await std::move(creating));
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
  return access<seed_drive_path>(drive, token, path, token, upload);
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
  const std::string record = options_.keep_dir + "/seeding/" + name;
  const auto look = [record] { return exists(record); };
  auto looking = uploader_.run(look);
  CO_TRY(const bool is_incomplete, co_await std::move(looking));
  if (!is_incomplete) co_return core::Result<void>();
  auto request = DriveOperations::request<complete_volume_seed>(directory, record, name, upload);
  co_return co_await volume_seeder_.call(std::move(request));
}

}  // namespace adapters
