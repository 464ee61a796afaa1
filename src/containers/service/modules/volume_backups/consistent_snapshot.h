#pragma once

#include "containers/service/modules/volume_backups/backup_context.h"

namespace drivers {

/// How long a node may flush before the freeze, which shortens the flush during it.
inline constexpr core::Time kEarlyFlushTimeout = std::chrono::minutes(2);

/// Creates the CephFS snapshot of a job's attempt while the writers on all nodes are frozen and
/// flushed. After an error the snapshot may exist, but must not be used.
ports::Task<core::Result<void>> take_consistent_snapshot(const BackupContext& context,
                                                         core::Index id, container::VolumeJob job);

}  // namespace drivers
