#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/core/encoding/number.h"
#include "base/core/json/json_reader.h"
#include "containers/adapters/volume_backups/backup_task.h"
#include "containers/adapters/volume_backups/restic.h"

namespace adapters {
namespace {

using container::VolumeSnapshot;
using ResticJson = nlohmann::json;

/// A client waits for these calls.
constexpr core::Time kRepositoryOpenTimeout = std::chrono::seconds(20);
constexpr core::Time kRepositoryListTimeout = std::chrono::seconds(30);
/// A job repeats the check for each volume, and one slow check would fail the whole job.
constexpr core::Time kRepositoryRecheckTimeout = std::chrono::minutes(2);
constexpr std::size_t kMaxListedSnapshots = 20'000;  // Fits into a worker's response.
constexpr int kIncompleteSnapshot = 3;               // An exit status of `restic backup`.
/// Every snapshot has this path, by which restic finds the previous one. It is a private mount.
constexpr const char* kSnapshotRoot = "/run/clouduler/backup";

std::string restic_text(const ResticJson& object, const char* name) {
  const auto field = object.find(name);
  return field != object.end() && field->is_string() ? field->get<std::string>() : "";
}

Restic restic_for(const ResticRepository& repository) {
  ::umask(S_IWGRP | S_IWOTH);
  // restic can need much memory, and must not inherit the daemon's protection.
  std::ofstream("/proc/self/oom_score_adj") << 0;
  return {repository.access, repository.cache_directory};
}

core::Result<std::string> read_repository_id(const Restic& restic,
                                             const ports::RepositoryAccess& access,
                                             core::Time timeout) {
  TRY(const ResticOutput result, restic.run({"cat", "config", "--no-lock"}, timeout));
  std::string id = restic_text(core::json_or_null<ResticJson>(result.output), "id");
  if (result.status != 0 || id.empty()) {
    return core::fail(core::Errc::conflict, restic.failure("cat config", result).error().context,
                      access.id.empty()
                          ? "check the location and the password, or pass --create for a new "
                            "repository"
                          : "check that the repository is mounted or reachable on this node");
  }
  if (access.id.empty() || id == access.id) return id;
  return core::fail(core::Errc::conflict,
                    fmt::format("{} holds the repository {:.10}, but the cluster uses {:.10}",
                                access.location, id, access.id),
                    "mount the right one, or switch with `clouduler volume backup-setup`");
}

/// Fails unless the repository has the expected ID.
core::Result<Restic> checked_restic(const ResticRepository& repository,
                                    core::Time timeout = kRepositoryRecheckTimeout) {
  Restic restic = restic_for(repository);
  TRY_VOID(read_repository_id(restic, repository.access, timeout));
  return restic;
}

/// Runs a command that needs a lock. If another lock is in its way, removes those that are stale
/// and runs the command again.
core::Result<ResticOutput> run_unlocking(const Restic& restic,
                                         const std::vector<std::string>& arguments) {
  TRY(ResticOutput result, restic.run(arguments));
  if (result.status == 0 || result.errors.find("already locked") == std::string::npos)
    return result;
  TRY_VOID(restic.output_of({"unlock"}));
  return restic.run(arguments);
}

core::Result<void> change_repository(const ResticRepository& repository,
                                     const std::vector<std::string>& arguments) {
  TRY(const Restic restic, checked_restic(repository));
  TRY(const ResticOutput result, run_unlocking(restic, arguments));
  if (result.status != 0) return restic.failure(arguments.front(), result);
  return {};
}

/// Mounts the files as `data`, or a single file as `file`, in a new working directory, and returns
/// that name. The snapshot then has the owner and mode of the volume's root, and the layout of a
/// staging directory.
core::Result<std::string> mount_snapshot_source(const std::string& path) {
  struct stat status {};
  if (::lstat(path.c_str(), &status) != 0) return disk_failure("cannot read", path);
  if (S_ISLNK(status.st_mode)) return disk_failure("cannot read", path, ELOOP);
  if (const int error = make_directories(kSnapshotRoot)) {
    return disk_failure("cannot create", kSnapshotRoot, error);
  }
  // As a slave, the namespace does not keep the mounts that the host removes.
  if (::unshare(CLONE_NEWNS) != 0 ||
      ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0 ||
      ::mount("clouduler", kSnapshotRoot, "tmpfs", 0, "size=4k,mode=700") != 0 ||
      ::chdir(kSnapshotRoot) != 0) {
    return disk_failure("cannot mount", kSnapshotRoot);
  }
  const bool is_directory = S_ISDIR(status.st_mode);
  std::string name = is_directory ? "data" : "file";
  const bool is_made = is_directory ? ::mkdir(name.c_str(), S_IRWXU) == 0
                                    : static_cast<bool>(File::open(name, O_WRONLY | O_CREAT));
  if (!is_made || ::mount(path.c_str(), name.c_str(), nullptr, MS_BIND | MS_REC, nullptr) != 0) {
    return disk_failure("cannot mount", path);
  }
  return name;
}

std::string path_in_drive_snapshot(const CopyTask& paths, const ports::SnapshotSource& source) {
  const container::DriveSnapshot& snapshot = source.snapshot;
  if (snapshot.name.empty()) return paths.path;
  return fmt::format("{}/{}/.snap/{}/{}", paths.drive, snapshot.directory, snapshot.name,
                     source.storage.path.substr(snapshot.directory.size()));
}

/// Whether each file that restic could not read has been deleted.
bool has_only_vanished_files(const ResticOutput& result) {
  bool has_any = false;
  for (const std::string& line : lines_of_output(result.errors)) {
    const std::string item = restic_text(core::json_or_null<ResticJson>(line), "item");
    if (item.empty()) continue;
    if (exists(item).value_or(true)) return false;
    has_any = true;
  }
  return has_any;
}

/// None: another program made the snapshot.
std::optional<VolumeSnapshot> read_volume_snapshot(const ResticJson& object) {
  const auto list = object.find("tags");
  if (list == object.end() || !list->is_array()) return std::nullopt;
  std::map<std::string, std::string> tags;
  for (const ResticJson& tag : *list) {
    const std::string text = tag.is_string() ? tag.get<std::string>() : "";
    const std::size_t equals = text.find('=');
    if (equals != std::string::npos) tags[text.substr(0, equals)] = text.substr(equals + 1);
  }
  const auto at_ms = core::parse_number<core::WallMs>(tags["at"]);
  const auto set_size = core::parse_number<std::uint32_t>(tags["set"]);
  if (!at_ms || !set_size) return std::nullopt;
  return VolumeSnapshot{restic_text(object, "id"),
                        restic_text(object, "hostname"),
                        tags["node"],
                        tags["stack"],
                        tags["cluster"],
                        *at_ms,
                        *set_size};
}

core::Result<void> check_restored_shape(const std::string& snapshot, ports::StagedShape shape) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  TRY(const std::vector<std::string> names, list_directory("."));
  const bool is_file = fs::is_regular_file(fs::symlink_status("file", ignored));
  const bool is_directory = fs::is_directory(fs::symlink_status("data", ignored));
  if (names.size() == 1 && (is_file ? shape != ports::StagedShape::directory
                                    : is_directory && shape != ports::StagedShape::file)) {
    return {};
  }
  return core::fail(core::Errc::conflict,
                    fmt::format("snapshot {:.8} does not hold a volume that is {}", snapshot,
                                shape == ports::StagedShape::file ? "one file" : "a directory"));
}

}  // namespace

core::Result<std::string> open_restic_repository(const ResticRepository& repository,
                                                 bool may_create) {
  const Restic restic = restic_for(repository);
  // restic refuses to initialize a repository that exists. It cannot be asked first, because some
  // versions retry a missing bucket for minutes.
  if (may_create) {
    TRY(const ResticOutput created, restic.run({"init"}, kRepositoryOpenTimeout));
    if (created.status != 0 && created.errors.find("already") == std::string::npos) {
      return restic.failure("init", created);
    }
  }
  return read_repository_id(restic, repository.access, kRepositoryOpenTimeout);
}

core::Result<container::SavedSnapshot> save_snapshot(const ResticRepository& repository,
                                                     const CopyTask& paths,
                                                     const ports::SnapshotSource& source,
                                                     const VolumeSnapshot& about) {
  TRY(const Restic restic, checked_restic(repository));
  TRY_VOID(check_copy_path(paths));
  TRY(const std::string name, mount_snapshot_source(path_in_drive_snapshot(paths, source)));
  TRY(const ResticOutput result,
      run_unlocking(
          restic,
          {"backup", name, "--json", "--host=" + about.volume,
           fmt::format("--time={:%Y-%m-%d %H:%M:%S}", fmt::gmtime(about.at_ms / 1000)),
           fmt::format("--tag=clouduler,cluster={},stack={},node={},at={},set={}", about.cluster,
                       about.stack, about.node, about.at_ms, about.set_size)}));
  container::SavedSnapshot saved{.at_ms = about.at_ms};
  for (const std::string& line : lines_of_output(result.output)) {
    const auto message = core::json_or_null<ResticJson>(line);
    if (restic_text(message, "message_type") != "summary") continue;
    saved.id = restic_text(message, "snapshot_id");
    const auto bytes = message.find("total_bytes_processed");
    if (bytes != message.end() && bytes->is_number_unsigned()) {
      saved.bytes = bytes->get<std::uint64_t>();
    }
  }
  const bool is_whole =
      result.status == 0 || (result.status == kIncompleteSnapshot && source.is_changing &&
                             has_only_vanished_files(result));
  if (is_whole && !saved.id.empty()) {
    // Some versions of restic report only the short form of the ID.
    saved.id = saved.id.substr(0, container::kShortSnapshotId);
    return saved;
  }
  if (!saved.id.empty()) (void)run_unlocking(restic, {"forget", saved.id});
  return restic.failure("backup", result);
}

core::Result<std::vector<VolumeSnapshot>> list_snapshots(const ResticRepository& repository) {
  TRY(const Restic restic, checked_restic(repository, kRepositoryOpenTimeout));
  TRY(const std::string output,
      restic.output_of({"snapshots", "--json", "--no-lock", "--tag=clouduler"},
                       kRepositoryListTimeout));
  const auto list = core::read_json<ResticJson>(output);
  if (!list || !(list->is_array() || list->is_null())) {
    return core::fail(core::Errc::conflict, "restic returned a malformed list of snapshots");
  }
  std::vector<VolumeSnapshot> snapshots;
  for (const ResticJson& object : *list) {
    if (auto snapshot = read_volume_snapshot(object)) snapshots.push_back(*snapshot);
  }
  if (snapshots.size() > kMaxListedSnapshots) {
    return core::fail(core::Errc::conflict,
                      fmt::format("the repository has {} snapshots of volumes, and the limit is {}",
                                  snapshots.size(), kMaxListedSnapshots),
                      "remove some with `restic forget`");
  }
  std::ranges::stable_sort(snapshots, {}, &VolumeSnapshot::at_ms);
  return snapshots;
}

core::Result<void> stage_snapshot(const ResticRepository& repository, const CopyTask& paths,
                                  const std::string& snapshot) {
  TRY(const Restic restic, checked_restic(repository));
  TRY_VOID(check_copy_path(paths));
  TRY_VOID(enter_empty_staging(paths));
  // Without a lock, neither read-only credentials nor a dead cluster's lock prevent a restore.
  TRY_VOID(restic.output_of({"restore", snapshot, "--target=.", "--verify", "--no-lock"}));
  TRY_VOID(check_restored_shape(snapshot, paths.shape));
  return sync_staging(paths.other);
}

core::Result<void> expire_snapshots(const ResticRepository& repository,
                                    const VolumeSnapshot& filter,
                                    const container::Retention& keep) {
  return change_repository(
      repository,
      {"forget", "--quiet", "--group-by=host", "--host=" + filter.volume,
       fmt::format("--tag=clouduler,cluster={}{}", filter.cluster,
                   filter.node.empty() ? "" : ",node=" + filter.node),
       fmt::format("--keep-last={}", keep.last), fmt::format("--keep-hourly={}", keep.hourly),
       fmt::format("--keep-daily={}", keep.daily), fmt::format("--keep-weekly={}", keep.weekly),
       fmt::format("--keep-monthly={}", keep.monthly),
       fmt::format("--keep-yearly={}", keep.yearly)});
}

core::Result<void> prune_repository(const ResticRepository& repository) {
  return change_repository(repository, {"prune", "--quiet"});
}

}  // namespace adapters
