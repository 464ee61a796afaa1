#pragma once

#include <string>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/ports/task.h"
#include "base/ports/timers.h"
#include "containers/adapters/identity/node_identity.h"
#include "containers/ports/peers.h"

namespace adapters {

/// Asks another node a question for a process that is not this node's daemon, which must not run
/// meanwhile. Empty if the node is there and has no answer.
///
/// unavailable, unknown: nobody is there. All else is a node that will not talk to this one;
/// fenced: it is of a later generation of the cluster.
ports::Task<core::Result<std::string>> visit(ports::Timers& timers, NodeIdentity self,
                                             std::string address, ports::PeerTopic topic);

}  // namespace adapters
