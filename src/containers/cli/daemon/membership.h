#pragma once

#include <functional>
#include <string>

#include "base/core/result.h"
#include "base/core/time.h"
#include "containers/adapters/identity/node_identity.h"
#include "containers/adapters/raft/raft_options.h"
#include "containers/cli/daemon/node_config.h"
#include "containers/model/state/command.h"

namespace app {

// How this machine comes to belong to a cluster, once, before its daemon first runs. Each may be
// repeated after it was cut off. They block.

/// Makes a cluster whose first node this is. conflict: it belongs to one already.
core::Result<adapters::NodeIdentity> found_cluster(const NodeConfig& config);

/// The first command of a cluster that this node founds.
container::FoundCluster founding_command(const NodeConfig& config,
                                         const adapters::NodeIdentity& identity,
                                         core::WallMs at_ms);

/// Asks the cluster that the token names to take this node in, also one that an emergency has left
/// behind.
core::Result<adapters::NodeIdentity> join_cluster(const NodeConfig& config,
                                                  const std::string& token);

/// Makes this node one of a later generation of its cluster: first the log, by `make_log`, then all
/// of the identity at once. Its daemon must not use the log any more.
core::Result<void> enter_generation(
    const NodeConfig& config, const adapters::NodeIdentity& identity,
    const std::function<core::Result<void>(const adapters::RaftOptions&)>& make_log);

/// Where a member keeps its part of the log.
adapters::RaftOptions raft_options(const NodeConfig& config,
                                   const adapters::NodeIdentity& identity);

}  // namespace app
