#pragma once

#include <string>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "base/ports/timers.h"
#include "containers/adapters/identity/join_token.h"
#include "containers/adapters/identity/node_identity.h"

namespace adapters {

/// For `clouduler join`: asks the nodes that the token names, one after the other, to take this one
/// in, and writes what it becomes to `data_dir`. `address` is where its peers will reach it. May be
/// repeated with the same token and data_dir until it works: the number stays the same.
///
/// conflict: `data_dir` belongs to a node already, or the name is taken. not_found: the token was
/// used, revoked or has expired. invalid: who answered is not the token's cluster. unavailable:
/// with what each address said. Each is a line for the one who typed the command.
ports::Task<core::Result<NodeIdentity>> join_cluster(ports::Timers& timers, std::string data_dir,
                                                     JoinToken token, std::string name,
                                                     std::string address);

/// The same for a node that an emergency left behind: it keeps its key, and gets its number back if
/// the cluster still knows it. Writes nothing. conflict: the cluster has it for a member as it is,
/// or is another one.
ports::Task<core::Result<NodeIdentity>> rejoin_cluster(ports::Timers& timers, NodeIdentity present,
                                                       JoinToken token, std::string name,
                                                       std::string address);

}  // namespace adapters
