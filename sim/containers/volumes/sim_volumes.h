#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "containers/ports/volume_data.h"
#include "containers/ports/volume_store.h"
#include "sim/containers/host_files.h"
#include "sim/containers/machine.h"

namespace sim {

/// The files of one volume: their contents by path.
using SimData = std::map<std::string, std::string>;

/// The upload that seeds these files. Simulated files have no modes, owners or subdirectories, so
/// SimVolumes::upload_digest() recognizes only uploads of this form.
container::Upload upload_of(const SimData& data);

/// The directories of drives, by the drive's ID and then by path. Machines that mount the same
/// storage share its entry.
using DriveContents = std::map<std::string, std::map<std::string, SimData>>;

/// The data of one machine's Docker volumes and drives. It survives the daemon and a power cut.
class SimVolumes final : public ports::VolumeStore, public ports::VolumeData {
 public:
  /// Without `shared`, the machine's replicated drives have contents of their own.
  SimVolumes(SimWorld& world, SimMachine& machine, SimHostFiles& files, DriveContents* shared);

  bool loses_create_response = false;  // create() takes effect and fails with `unknown`.

  /// Null if the storage does not exist, or if its drive is not mounted.
  SimData* data_of(const container::Storage& storage);
  /// Creates the storage if it is missing. Its drive must be mounted.
  SimData& provide(const container::Storage& storage);
  void erase(const container::Storage& storage);
  /// The machine's Docker volumes, and the directories of its mounted drives.
  std::map<container::Storage, SimData*> all();

  /// None unless the mount is a Docker volume, the single file in one, or a path on a drive.
  std::optional<container::Storage> storage_of(const ports::ContainerConfig::Mount& mount) const;
  /// Fails while Docker, or the storage's drive, does not respond.
  core::Result<void> check_access(const container::Storage& storage) const;

  ports::Task<core::Result<std::vector<ports::StoredVolume>>> list() override;
  ports::Task<core::Result<std::optional<ports::StoredVolume>>> find(std::string name) override;
  ports::Task<core::Result<ports::StoredVolume>> create(
      std::string name, std::map<std::string, std::string> labels) override;
  ports::Task<core::Result<void>> remove(std::string name) override;

  ports::Task<core::Result<std::vector<container::StorageState>>> inspect(
      std::vector<container::Storage> storages) override;
  ports::Task<core::Result<container::StorageState>> inspect_files(
      container::Storage storage) override;
  ports::Task<core::Result<std::string>> upload_digest(container::Storage storage) override;

 private:
  void seed(const container::Storage& storage, const container::Upload& upload);
  std::map<std::string, SimData>* directories_of(const std::string& drive);
  std::vector<container::StorageUser> users_of(const container::Storage& storage) const;
  ports::StoredVolume stored(const std::string& name) const;
  ports::Task<core::Result<void>> call_docker();

  SimWorld& world_;
  SimMachine& machine_;
  SimHostFiles& files_;
  DriveContents* shared_;
  DriveContents own_;
  std::map<std::string, SimData> docker_;  // SimMachine::volumes says which volumes exist.
};

}  // namespace sim
