#pragma once

#include <string>

#include "containers/model/state/state.h"

namespace container {

// Which storage is meant by a drive's name (rule Q42). The first node that has a replicated drive
// says it for all; another storage under that name, or one that a node calls its own, is not that
// drive.

/// Whether what the node has under that name is what the cluster means by it. The node leaves out
/// of its facts what is not, and apply() does so, too: of two that start at once one is the first.
bool is_the_drive(const State& state, core::NodeId node, const std::string& name,
                  const Drive& drive);

/// Leaves out of `facts`, which the node tells of itself, what is not the drive that it is called.
/// Also leaves out mounts that are not attached. Remembers the id of a replicated one that is new.
void settle_drives(State& state, core::NodeId node, NodeFacts& facts);

/// The same for what all nodes told before that began to count: what most of them have is right.
void settle_all_drives(State& state);

/// A drive that can be fenced by others, and not by this node, so that it must not hand over its
/// writers when it leads (rule Q30). Null: none, or the format level lets it delegate the fence.
const std::string* find_missing_fence(const State& state, core::NodeId node);

/// Whether some node can have the storage of that drive shut another one out.
bool can_be_fenced(const State& state, const std::string& drive);

/// Whether no node, volume or run uses the drive, so that other storage can take its name.
bool is_drive_abandoned(const State& state, const std::string& drive);

}  // namespace container
