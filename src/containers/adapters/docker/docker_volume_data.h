#pragma once

#include "containers/adapters/docker/docker_api.h"
#include "containers/adapters/docker/docker_mounts.h"
#include "containers/adapters/drives/drive_files.h"
#include "containers/ports/volume_data.h"
#include "containers/ports/volume_store.h"

namespace adapters {

/// Inspects Docker volumes and drive paths, and finds their users among Docker's containers.
class DockerVolumeData final : public ports::VolumeData {
 public:
  DockerVolumeData(DockerApi& api, ports::VolumeStore& volumes, DriveFiles& files)
      : api_(api), volumes_(volumes), files_(files) {}

  ports::Task<core::Result<std::vector<container::StorageState>>> inspect(
      std::vector<container::Storage> storages) override;
  ports::Task<core::Result<container::StorageState>> inspect_files(
      container::Storage storage) override;
  ports::Task<core::Result<std::string>> upload_digest(container::Storage storage) override;

 private:
  ports::Task<core::Result<container::StorageState>> describe(container::Storage storage,
                                                              const ContainerMounts& mounts);

  DockerApi& api_;
  ports::VolumeStore& volumes_;
  DriveFiles& files_;
};

}  // namespace adapters
