#pragma once

#include "containers/model/volumes/volume_row.h"
#include "containers/ports/volume_copies.h"

namespace drivers {

/// Deletes the data of a row: a Docker volume, a drive path or a retired copy. Call it on the row's
/// node, or on any node that has its replicated drive, after checking that the row is unused and
/// unmounted. Succeeds if there is no data. conflict: the data is being copied or renamed. invalid:
/// the row is the root of a drive.
inline ports::Task<core::Result<void>> erase_volume_data(ports::VolumeCopies& copies,
                                                         container::VolumeRow row) {
  const bool is_renamed =
      row.phase == container::VolumePhase::staged || row.phase == container::VolumePhase::retiring;
  if (is_renamed || row.job != core::Index{}) {
    co_return core::fail(core::Errc::conflict, "its data is being copied or renamed",
                         "see `clouduler volume jobs`, and retry later");
  }
  co_return co_await copies.erase(row.storage, std::string());
}

}  // namespace drivers
