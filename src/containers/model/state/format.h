#pragma once

#include <cstdint>

#include "containers/model/state/command.h"

namespace container {

// The format levels of the command log that this build reads and writes. See features.h.
inline constexpr std::uint32_t kOldestFormat = 1;
inline constexpr std::uint32_t kNewestFormat = 11;

/// Resets the fields that format `level` added and whose compose keys earlier releases ignored.
/// Returns whether the spec has changed.
bool drop_ignorable_fields(StackSpec& spec, std::uint32_t level);

/// The first level whose builds read the command. Nobody proposes what the cluster's level does not
/// have: nodes of an earlier build would stop at it.
std::uint32_t format_of(const Command& command);

}  // namespace container
