#pragma once

#include "base/cluster/command.h"
#include "base/cluster/nodes.h"
#include "base/log/verdict.h"

namespace cluster {

// What the commands about nodes do. Each service's apply calls these with its own `Nodes`.

/// outcome.value: the node's epoch, also when redundant.
[[nodiscard]] cmdlog::Outcome apply(Nodes& nodes, const RegisterNode& command);

/// outcome.value: the node's beats.
[[nodiscard]] cmdlog::Outcome apply(Nodes& nodes, const Heartbeat& command);

[[nodiscard]] cmdlog::Outcome apply(Nodes& nodes, const FenceNode& command);
[[nodiscard]] cmdlog::Outcome apply(Nodes& nodes, const FenceSelf& command);
[[nodiscard]] cmdlog::Outcome apply(Nodes& nodes, const SetSlots& command);
[[nodiscard]] cmdlog::Outcome apply(Nodes& nodes, const FoundCluster& command);
[[nodiscard]] cmdlog::Outcome apply(Nodes& nodes, const SetFormatLevel& command);
[[nodiscard]] cmdlog::Outcome apply(Nodes& nodes, const OpenWal& command);
[[nodiscard]] cmdlog::Outcome apply(Nodes& nodes, const RecoverLife& command);

/// What it does to the nodes; `applied` is the newest entry before this one. What the service has
/// to mark is the service's.
[[nodiscard]] cmdlog::Outcome apply(Nodes& nodes, const AbandonWal& command, core::Index applied);

}  // namespace cluster
