#pragma once

#include <functional>
#include <string>

#include "base/ports/timers.h"
#include "containers/ports/volume_copies.h"
#include "sim/containers/volumes/sim_volumes.h"

namespace sim {

/// Copies the data of SimVolumes. Its archives are encoded SimData instead of tar. Every step takes
/// time, so that a daemon can be killed between any two.
class SimVolumeCopies final : public ports::VolumeCopies {
 public:
  SimVolumeCopies(ports::Timers& timers, SimVolumes& volumes)
      : timers_(timers), volumes_(volumes) {}

  static std::string archive_of(const SimData& data);
  /// Where staged data is kept.
  static container::Storage staging_of(const container::Storage& storage,
                                       const std::string& staging);

  bool is_full = false;
  bool corrupts = false;  // Extraction loses a file without an error.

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

 private:
  class Reader;
  class Writer;

  ports::Task<core::Result<void>> step(container::Storage storage);

  ports::Timers& timers_;
  SimVolumes& volumes_;
};

}  // namespace sim
