#include "containers/adapters/docker/docker_volume_data.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "base/core/path.h"
#include "containers/adapters/docker/docker_response.h"
#include "containers/ports/container_engine.h"

namespace adapters {
namespace {

using container::StorageState;
using container::StorageUser;

struct ContainerMount {
  std::string volume;  // Empty: a bind.
  std::string source;
  StorageUser user;
};

core::Result<std::vector<ContainerMount>> parse_container_mounts(const std::string& body) {
  try {
    TRY(const nlohmann::json containers, read_docker_response(body));
    std::vector<ContainerMount> mounts;
    for (const nlohmann::json& one : containers) {
      const nlohmann::json names = one.value("Names", nlohmann::json());
      const nlohmann::json labels = one.value("Labels", nlohmann::json());
      const std::string state = one.value("State", "");
      StorageUser user{
          .name = names.empty() ? one.value("Id", "") : names.front().get<std::string>().substr(1),
          .cluster = labels.is_null() ? "" : labels.value(container::kClusterLabel, ""),
          .is_running = state == "running" || state == "paused" || state == "restarting"};
      for (const nlohmann::json& mount : one.value("Mounts", nlohmann::json())) {
        user.is_writer = mount.value("RW", true);
        mounts.push_back({mount.value("Name", ""), mount.value("Source", ""), user});
      }
    }
    return mounts;
  } catch (const std::exception& error) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("malformed response from Docker: {}", error.what()));
  }
}

/// A container with several mounts of the storage is listed once.
void add_storage_users(const std::vector<ContainerMount>& mounts, const std::string& volume,
                       const std::string& directory, StorageState& state) {
  for (const ContainerMount& mount : mounts) {
    const bool is_bound = !directory.empty() && core::is_within(mount.source, directory);
    if (!is_bound && (volume.empty() || mount.volume != volume)) continue;
    if (state.users.empty() || state.users.back().name != mount.user.name) {
      state.users.push_back(mount.user);
    }
    state.users.back().is_writer = state.users.back().is_writer || mount.user.is_writer;
  }
}

}  // namespace

ports::Task<core::Result<std::vector<StorageState>>> DockerVolumeData::inspect(
    std::vector<container::Storage> storages) {
  CO_TRY(const std::string body, co_await api_.get("/containers/json?all=1"));
  CO_TRY(const auto mounts, parse_container_mounts(body));
  std::vector<StorageState> states;
  for (const container::Storage& storage : storages) {
    StorageState state;
    if (!storage.drive.empty()) {
      CO_TRY(const PathState path, co_await files_.inspect(storage.drive, storage.path));
      state = {.exists = path.exists, .is_empty = path.is_empty, .is_file = path.is_file};
      add_storage_users(mounts, "", path.absolute, state);
    } else {
      CO_TRY(auto volume, co_await volumes_.find(storage.path));
      if (volume) {
        const auto path = co_await files_.inspect_local(volume->path);
        state = {.exists = true,
                 .is_empty = volume->is_plain && path && path->is_empty,
                 .is_file = volume->labels.contains(container::kSingleFileLabel),
                 .labels = std::move(volume->labels)};
        add_storage_users(mounts, storage.path, volume->path, state);
      }
    }
    states.push_back(std::move(state));
  }
  co_return states;
}

ports::Task<core::Result<std::string>> DockerVolumeData::upload_digest(container::Storage storage) {
  if (!storage.drive.empty()) co_return co_await files_.upload_digest(storage.drive, storage.path);
  CO_TRY(const auto volume, co_await volumes_.find(storage.path));
  if (!volume || !volume->is_plain) co_return std::string();
  std::string path = volume->path;
  if (volume->labels.contains(container::kSingleFileLabel)) {
    path += std::string("/") + ports::kSingleFileName;
  }
  co_return co_await files_.upload_digest("", std::move(path));
}

}  // namespace adapters
