#include "containers/adapters/docker/docker_volume_data.h"

#include <utility>

#include "containers/ports/container_engine.h"

namespace adapters {
using container::StorageState;

ports::Task<core::Result<StorageState>> DockerVolumeData::describe(container::Storage storage,
                                                                   const ContainerMounts& mounts) {
  if (storage.is_host_path()) {
    CO_TRY(const PathState path, co_await files_.inspect_host_path(storage.path));
    co_return StorageState{
        .exists = path.exists, .is_empty = path.is_empty, .is_file = path.is_file};
  }
  if (!storage.drive.empty()) {
    CO_TRY(const PathState path, co_await files_.inspect(storage.drive, storage.path));
    co_return StorageState{.exists = path.exists,
                           .is_empty = path.is_empty,
                           .is_file = path.is_file,
                           .users = users_among(mounts, "", path.absolute)};
  }
  CO_TRY(auto volume, co_await volumes_.find(storage.path));
  if (!volume) co_return StorageState();
  const auto path = co_await files_.inspect_local(volume->path);
  StorageState state{.exists = true,
                     .is_empty = volume->is_plain && path && path->is_empty,
                     .is_file = volume->labels.contains(container::kSingleFileLabel),
                     .labels = std::move(volume->labels),
                     .users = users_among(mounts, storage.path, volume->path),
                     .has_driver = !volume->is_plain};
  co_return state;
}

ports::Task<core::Result<std::vector<StorageState>>> DockerVolumeData::inspect(
    std::vector<container::Storage> storages) {
  CO_TRY(const ContainerMounts mounts, co_await list_container_mounts(api_));
  std::vector<StorageState> states;
  for (const container::Storage& storage : storages) {
    CO_TRY(StorageState state, co_await describe(storage, mounts));
    states.push_back(std::move(state));
  }
  co_return states;
}

ports::Task<core::Result<StorageState>> DockerVolumeData::inspect_files(
    container::Storage storage) {
  const ContainerMounts none;
  co_return co_await describe(std::move(storage), none);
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
