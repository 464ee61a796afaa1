#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/cluster/problem.h"
#include "streams/model/state/view.h"

namespace stream {

// Questions about the nodes of a view. None of them visits every stream.

bool supports_balancing(const View& view);

/// Whether the node has registered and is not removed.
bool is_member(const View& view, core::NodeId node);

/// Whether the node is live and is not draining.
bool takes_streams(const View& view, core::NodeId node);

/// Whether a node other than `node` takes streams.
bool has_other_target(const View& view, core::NodeId node);

/// Whether a live draining node owns streams that another node could take.
bool has_streams_to_drain(const View& view);

/// The number of streams that all incarnations of the node own.
std::uint64_t streams_on(const View& view, core::NodeId node);

/// The node that owns the stream once its pending transfer, if any, has ended.
core::NodeId destination_of(const View& view, const StreamRow& row);

/// The number of pending transfers between live nodes.
std::uint64_t running_transfers(const View& view);

/// Why a transfer from or to the node would leave its stream unavailable for long, as a clause
/// that starts with "node N". Empty if the view shows no such reason.
std::string transfer_obstacle(const View& view, core::NodeId node);

/// Lists the timeouts of the live nodes if they differ. Empty otherwise.
std::string timeouts_warning(const View& view);

/// Different timeouts, and lasting reasons why streams cannot move.
cluster::Problems balance_problems(const View& view);

const char* name_of(NodeMode mode);

}  // namespace stream
