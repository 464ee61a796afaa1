#pragma once

#include <string>

#include "containers/model/schedule/board.h"

namespace container {

struct Explanation {
  std::string text;
  /// No node meets the requirements. False while an instance waits for a writer or for the leader.
  bool is_unschedulable = false;
};

/// Why the instance has no node, in words: which rule fails on how many nodes, or whom it waits
/// for. Empty: it has one. `board` is that of the whole state: for many instances, make it once.
Explanation explain(const Board& board, const InstanceKey& instance);

inline std::string explain(const State& state, const InstanceKey& instance) {
  return explain(Board(state), instance).text;
}

}  // namespace container
