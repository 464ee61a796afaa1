#pragma once

#include <cstdint>

#include "containers/model/state/command.h"

namespace container {

// The format levels of the command log that this build reads and writes. See features.h.
inline constexpr std::uint32_t kOldestFormat = 1;
inline constexpr std::uint32_t kNewestFormat = 8;

/// Removes the options of kOperations that earlier releases accepted and ignored.
void drop_update_options(StackSpec& spec);

/// Whether the stack uses something that came with kOperations.
bool needs_operations_format(const StackSpec& spec);

/// Takes out of a spec what came with kExposedPorts: earlier builds ignored those keys.
void drop_exposed_and_uncopied(StackSpec& spec);

/// The first level whose builds read the command. Nobody proposes what the cluster's level does not
/// have: nodes of an earlier build would stop at it.
std::uint32_t format_of(const Command& command);

}  // namespace container
