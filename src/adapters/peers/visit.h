#pragma once

#include <string>

#include "adapters/identity/node_identity.h"
#include "core/ids.h"
#include "core/result.h"
#include "ports/peers.h"
#include "ports/task.h"
#include "ports/timers.h"

namespace adapters {

/// Asks another node a question for a process that is not this node's daemon, which must not run
/// meanwhile. Empty if the node is there and has no answer.
///
/// unavailable, unknown: nobody is there. All else is a node that will not talk to this one;
/// fenced: it is of a later generation of the cluster.
ports::Task<core::Result<std::string>> visit(ports::Timers& timers, NodeIdentity self,
                                             std::string address, ports::PeerTopic topic);

}  // namespace adapters
