#include "sim/containers/volumes/sim_volumes.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/core/path.h"
#include "containers/model/reconcile/labels.h"

namespace sim {

using container::Storage;
using core::Result;
using ports::Task;

namespace {

constexpr std::string_view kVolumeRoot = "/volumes/";

}  // namespace

container::Upload upload_of(const SimData& data) {
  container::Upload upload;
  upload.entries[""] = {.kind = container::UploadEntry::Kind::directory, .mode = 0755};
  for (const auto& [path, content] : data) {
    const bool is_single = data.size() == 1 && path == ports::kSingleFileName;
    upload.entries[is_single ? "" : path] = {.mode = 0644, .content = content};
  }
  return upload;
}

SimVolumes::SimVolumes(SimWorld& world, SimMachine& machine, SimHostFiles& files,
                       DriveContents* shared)
    : world_(world), machine_(machine), files_(files), shared_(shared) {
  files_.on_directory = [this](const std::string& drive, const std::string& path) {
    provide({drive, path});
  };
  files_.on_drive_seed = [this](const Storage& storage, const container::Upload& upload) {
    if (data_of(storage) == nullptr) seed(storage, upload);
  };
  files_.on_volume_seed = [this](const std::string& directory, const container::Upload& upload) {
    seed({"", directory.substr(kVolumeRoot.size())}, upload);
  };
}

void SimVolumes::seed(const Storage& storage, const container::Upload& upload) {
  SimData& files = provide(storage);
  for (const auto& [path, entry] : upload.entries) {
    if (entry.kind == container::UploadEntry::Kind::directory) continue;
    files.try_emplace(path.empty() ? ports::kSingleFileName : path, entry.content);
  }
}

std::map<std::string, SimData>* SimVolumes::directories_of(const std::string& drive) {
  const auto mount = files_.mounted.find(drive);
  if (mount == files_.mounted.end()) return nullptr;
  const bool is_shared = mount->second.is_replicated && shared_ != nullptr;
  return is_shared ? &(*shared_)[mount->second.id] : &own_[drive];
}

SimData* SimVolumes::data_of(const Storage& storage) {
  if (storage.drive.empty()) {
    return machine_.volumes.contains(storage.path) ? &docker_[storage.path] : nullptr;
  }
  auto* directories = directories_of(storage.drive);
  if (directories == nullptr || !directories->contains(storage.path)) return nullptr;
  return &directories->at(storage.path);
}

SimData& SimVolumes::provide(const Storage& storage) {
  if (!storage.drive.empty()) return (*directories_of(storage.drive))[storage.path];
  machine_.volumes[storage.path].name = storage.path;
  return docker_[storage.path];
}

void SimVolumes::erase(const Storage& storage) {
  if (storage.drive.empty()) {
    machine_.volumes.erase(storage.path);
    docker_.erase(storage.path);
  } else if (auto* directories = directories_of(storage.drive)) {
    directories->erase(storage.path);
  }
}

std::map<Storage, SimData*> SimVolumes::all() {
  std::map<Storage, SimData*> found;
  for (const auto& [name, config] : machine_.volumes) found[{"", name}] = &docker_[name];
  for (const auto& [drive, mount] : files_.mounted) {
    for (auto& [path, data] : *directories_of(drive)) found[{drive, path}] = &data;
  }
  return found;
}

std::optional<Storage> SimVolumes::storage_of(const ports::ContainerConfig::Mount& mount) const {
  using Kind = ports::ContainerConfig::Mount::Kind;
  if (mount.kind == Kind::volume) return Storage{"", mount.source};
  if (mount.kind != Kind::bind) return std::nullopt;
  if (mount.source.starts_with(kVolumeRoot)) {
    const std::string rest = mount.source.substr(kVolumeRoot.size());
    return Storage{"", rest.substr(0, rest.find('/'))};
  }
  for (const auto& [name, drive] : files_.mounted) {
    const std::string prefix = drive.path + "/";
    if (mount.source.starts_with(prefix)) return Storage{name, mount.source.substr(prefix.size())};
  }
  return std::nullopt;
}

Result<void> SimVolumes::check_access(const Storage& storage) const {
  if (!machine_.responds()) {
    return core::fail(core::Errc::unavailable, "the simulated engine does not respond");
  }
  const bool has_drive = storage.drive.empty() ||
                         (files_.mounted.contains(storage.drive) && files_.responds(storage.drive));
  if (has_drive) return {};
  return core::fail(core::Errc::unavailable, "drive " + storage.drive + " is not mounted");
}

std::vector<container::StorageUser> SimVolumes::users_of(const Storage& storage) const {
  std::vector<container::StorageUser> users;
  for (const auto& [config, is_running] : machine_.all_containers()) {
    for (const ports::ContainerConfig::Mount& mount : config->mounts) {
      const auto mounted = storage_of(mount);
      if (!mounted || mounted->drive != storage.drive ||
          !core::is_within("/" + mounted->path, "/" + storage.path)) {
        continue;
      }
      const auto cluster = config->labels.find(container::kClusterLabel);
      users.push_back({.name = config->name,
                       .cluster = cluster == config->labels.end() ? "" : cluster->second,
                       .is_running = is_running,
                       .is_writer = !mount.read_only});
    }
  }
  return users;
}

ports::StoredVolume SimVolumes::stored(const std::string& name) const {
  const ports::VolumeConfig& config = machine_.volumes.at(name);
  return {.name = name,
          .labels = config.labels,
          .path = std::string(kVolumeRoot) + name,
          .is_plain = config.driver.empty(),
          .driver = config.driver,
          .driver_options = config.driver_options};
}

Task<Result<void>> SimVolumes::call_docker() {
  co_await world_.pass(std::chrono::milliseconds(1));
  co_return check_access({});
}

Task<Result<std::vector<ports::StoredVolume>>> SimVolumes::list() {
  CO_TRY_VOID(co_await call_docker());
  std::vector<ports::StoredVolume> all;
  for (const auto& [name, config] : machine_.volumes) {
    all.push_back(stored(name));
    all.back().is_mounted = !users_of({"", name}).empty();
  }
  co_return all;
}

Task<Result<std::optional<ports::StoredVolume>>> SimVolumes::find(std::string name) {
  CO_TRY_VOID(co_await call_docker());
  if (!machine_.volumes.contains(name)) co_return std::nullopt;
  co_return std::optional(stored(name));
}

Task<Result<ports::StoredVolume>> SimVolumes::create(std::string name,
                                                     std::map<std::string, std::string> labels) {
  CO_TRY_VOID(co_await call_docker());
  const ports::VolumeConfig config{.name = name, .labels = std::move(labels)};
  if (machine_.volumes.try_emplace(name, config).second) docker_.erase(name);
  if (loses_create_response) co_return core::fail(core::Errc::unknown, "timeout");
  co_return stored(name);
}

Task<Result<void>> SimVolumes::remove(std::string name) {
  CO_TRY_VOID(co_await call_docker());
  if (!users_of({"", name}).empty()) co_return core::fail(core::Errc::conflict, "volume is in use");
  erase({"", name});
  co_return Result<void>();
}

Task<Result<std::vector<container::StorageState>>> SimVolumes::inspect(
    std::vector<Storage> storages) {
  CO_TRY_VOID(co_await call_docker());
  std::vector<container::StorageState> states;
  for (const Storage& storage : storages) {
    CO_TRY_VOID(check_access(storage));
    container::StorageState& state = states.emplace_back();
    const SimData* data = data_of(storage);
    if (data == nullptr) continue;
    state.exists = true;
    state.is_empty = data->empty();
    state.users = users_of(storage);
    if (!storage.drive.empty()) continue;
    state.labels = machine_.volumes.at(storage.path).labels;
    state.has_driver = !stored(storage.path).is_plain;
    if (state.has_driver) state.is_empty = false;
  }
  co_return states;
}

Task<Result<container::StorageState>> SimVolumes::inspect_files(Storage storage) {
  std::vector<Storage> one(1, storage);
  CO_TRY(auto states, co_await inspect(std::move(one)));
  states.front().users.clear();
  co_return std::move(states.front());
}

Task<Result<std::string>> SimVolumes::upload_digest(Storage storage) {
  CO_TRY_VOID(co_await call_docker());
  CO_TRY_VOID(check_access(storage));
  const SimData* data = data_of(storage);
  co_return data == nullptr ? "" : container::upload_digest(upload_of(*data));
}

}  // namespace sim
