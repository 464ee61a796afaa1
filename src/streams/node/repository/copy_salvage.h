#pragma once

#include "streams/node/repository/backup_restorer.h"

namespace drivers {

// Restores the intact records of a backup whose own copies of data objects are damaged.

/// Reads every object of the backup. Marks the unreadable records as lost in `backup.view`, and
/// adds them to `backup.missing`.
ports::Task<core::Result<void>> mark_damaged_copies(BackupRepository& repository,
                                                    RestorableBackup& backup);

/// Returns an object of `backup.damaged_copies` exactly as mark_damaged_copies() has read it.
ports::Task<core::Result<core::Bytes>> read_damaged_copy(BackupRepository& repository,
                                                         const RestorableBackup& backup,
                                                         stream::ManifestObject object);

}  // namespace drivers
