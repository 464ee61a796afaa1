#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/identity.h"
#include "base/ports/command_log.h"

namespace drivers {

/// With the backup's ID, this is the cluster's label until a restore ends.
inline constexpr std::string_view kRestoreLabel =
    "of an unfinished `clouduler admin restore` of backup ";

// Each run of a restore first appends a claim to the destination's command log. A claim is a
// FoundCluster command whose label is not a valid --cluster-id, so no node starts on an unfinished
// restore. It also keeps the new cluster identity for the next run.

struct RestoreClaim {
  core::ClusterIdentity cluster;
  core::Index index{};  // Of the claim. A later claim makes the final CommandLog::replace fail.
  /// The identities of unfinished restores of other backups. Their objects are garbage.
  std::vector<core::ClusterIdentity> superseded{};
};

/// Changes nothing. invalid: the command log contains anything but claims.
ports::Task<core::Result<void>> check_log_is_unused(ports::CommandLog& log);

/// Continues with the identity of the previous run if that restored the same backup, and takes
/// `fresh` otherwise. invalid: as above.
ports::Task<core::Result<RestoreClaim>> claim_log_for_restore(ports::CommandLog& log,
                                                              std::string backup,
                                                              core::ClusterIdentity fresh);

}  // namespace drivers
