#pragma once

#include <string>

#include "containers/model/schedule/board.h"

namespace container {

/// Why the instance has no node, in words: which rule fails on how many nodes, or whom it waits
/// for. Empty: it has one. `board` is that of the whole state: for many instances, make it once.
std::string explain(const Board& board, const InstanceKey& instance);

/// Whether `explanation`, a result of explain(), means that no node meets the instance's
/// requirements. False if the instance only waits for an earlier writer or for the leader.
bool means_no_node_fits(const std::string& explanation);

inline std::string explain(const State& state, const InstanceKey& instance) {
  return explain(Board(state), instance);
}

}  // namespace container
