#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ports/command_log.h"
#include "streams/engine/audit/rollback_marker.h"
#include "streams/model/state/rollback_audit.h"
#include "streams/ports/object_store.h"
#include "streams/ports/wal.h"

namespace drivers {

// Reads the stores into a stream::RollbackAudit, for a start, a takeover and fsck. Nothing here
// changes a store. `view` may lag: the caller reads the command log to its end afterwards. The
// audit must outlive each call.

/// Whether the command log ends before `position` or has a different history up to it. False if
/// that entry was truncated behind a snapshot.
ports::Task<core::Result<bool>> log_lacks(ports::CommandLog& log, LogPosition position);

/// Adds the rollback markers whose position the command log lacks.
ports::Task<core::Result<void>> scan_markers(stream::RollbackAudit& audit, ports::CommandLog& log,
                                             ports::ObjectStore& store,
                                             core::ClusterIdentity cluster);

/// Adds the newest segment and snapshot of the view's generation if the command log lacks them.
/// Objects that the view reports as archived are not read. A corrupt object is no evidence.
ports::Task<core::Result<void>> scan_archive(stream::RollbackAudit& audit, stream::ViewPtr view,
                                             ports::CommandLog& log, ports::ObjectStore& store);

/// Compares the entries that the WAL of `life` carries with the command log. Call it after the
/// WAL's records were added.
ports::Task<core::Result<void>> compare_carried(stream::RollbackAudit& audit,
                                                ports::CommandLog& log, core::Life life);

/// Adds the names of the objects below `prefix`, and returns the orphans: those without a row.
ports::Task<core::Result<std::vector<stream::DataObject>>> scan_object_names(
    stream::RollbackAudit& audit, stream::ViewPtr view, ports::ObjectStore& store,
    std::string prefix);

/// Adds the contents of `orphans` and of the reserved objects of `node`, or of all nodes. An object
/// that is missing or cannot be decoded is no evidence and is skipped.
ports::Task<core::Result<void>> scan_uncommitted_objects(stream::RollbackAudit& audit,
                                                         stream::ViewPtr view,
                                                         ports::ObjectStore& store,
                                                         std::optional<core::NodeId> node,
                                                         std::vector<stream::DataObject> orphans);

/// Adds the names of the WALs in `wals`, and returns the WALs whose entries must be scanned.
ports::Task<core::Result<std::vector<core::Life>>> scan_wal_names(stream::RollbackAudit& audit,
                                                                  stream::ViewPtr view,
                                                                  ports::WalStore& wals,
                                                                  std::string url);

/// Adds the entries of one WAL without sealing it, and returns its origin. `wals` must be shared
/// or opened read-only. not_found, corrupt, invalid: the WAL could not be read completely.
ports::Task<core::Result<ports::WalOrigin>> scan_wal(stream::RollbackAudit& audit,
                                                     stream::ViewPtr view, ports::WalStore& wals,
                                                     core::Life life);

}  // namespace drivers
