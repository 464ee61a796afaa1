#pragma once

#include <functional>

#include "base/ports/timers.h"
#include "containers/adapters/volume_copies/copy_task.h"
#include "containers/ports/host_files.h"
#include "containers/ports/volume_store.h"

namespace adapters {

/// Runs each operation in a drive worker process of its own, which is killed with its caller.
///
/// Data for a Docker volume is staged in the volume `clouduler-staging-NAME`, and data for a drive
/// path in the directory `.clouduler-staging-NAME` beside that path. Docker cannot rename a volume,
/// so its directory is renamed into another volume.
class LocalVolumeCopies final : public ports::VolumeCopies {
 public:
  using Drives = std::function<std::map<std::string, ports::HostDrive>()>;

  LocalVolumeCopies(ports::asio::any_io_executor executor, ports::Timers& timers,
                    ports::VolumeStore& store, Drives drives)
      : executor_(std::move(executor)),
        timers_(timers),
        store_(store),
        drives_(std::move(drives)) {}

  ports::Task<core::Result<std::shared_ptr<ports::ArchiveReader>>> pack(
      container::Storage storage, ports::ArchiveUse use) override;
  ports::Task<core::Result<std::shared_ptr<ports::ArchiveWriter>>> stage(
      container::Storage storage, std::string staging, ports::ArchiveUse use,
      ports::StagedShape shape) override;
  ports::Task<core::Result<container::TreeDigest>> digest(container::Storage storage,
                                                          std::string staging) override;
  ports::Task<core::Result<void>> publish(container::Storage storage, std::string staging,
                                          Labels labels) override;
  ports::Task<core::Result<bool>> retire(container::Storage storage, std::string suffix,
                                         bool is_replaced) override;
  ports::Task<core::Result<void>> erase(container::Storage storage, std::string staging) override;

  /// The paths of a storage that exists, for reading.
  ports::Task<core::Result<CopyTask>> locate_files(container::Storage storage);
  /// The paths for staging data. Creates the Docker volume that holds it.
  ports::Task<core::Result<CopyTask>> locate_staging(container::Storage storage,
                                                     std::string staging);

 private:
  /// Fills in the paths. For a Docker volume, `path` is its directory and `is_file` its label.
  ports::Task<core::Result<CopyTask>> locate(container::Storage storage, std::string staging,
                                             bool allows_root = false);
  template <auto kOperation>
  ports::Task<std::invoke_result_t<decltype(kOperation), CopyTask>> run(const CopyTask& task);

  ports::asio::any_io_executor executor_;
  ports::Timers& timers_;
  ports::VolumeStore& store_;
  Drives drives_;
};

/// Archives a directory or a single file of this machine, as an export does.
core::Result<std::shared_ptr<ports::ArchiveReader>> pack_local_path(
    const ports::asio::any_io_executor& executor, ports::Timers& timers, std::string path);

}  // namespace adapters
