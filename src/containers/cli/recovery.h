#pragma once

#include <string>

#include "base/core/result.h"
#include "containers/adapters/identity/node_identity.h"
#include "containers/model/state/backup_row.h"

namespace app {

/// The keys of the cluster that only a voter has, sealed to the public half of a recovery key.
/// invalid: it is none. conflict: this node is a learner. When it was made is for the caller to
/// say.
core::Result<container::RecoveryKey> seal_keys(const adapters::NodeIdentity& identity,
                                               const std::string& public_key);

/// The secret half of a recovery key, from a file (`-`: stdin) or, if `path` is empty, from whoever
/// sits at the terminal.
core::Result<std::string> read_recovery_secret(const std::string& path);

/// The key of the cluster's authority, for a learner that has to sign for others after an
/// emergency: what seal_keys() sealed, opened with the secret half that `path` has.
core::Result<std::string> recover_authority_key(const adapters::NodeIdentity& identity,
                                                const container::RecoveryKey& sealed,
                                                const std::string& path);

}  // namespace app
