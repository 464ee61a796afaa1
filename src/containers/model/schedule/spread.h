#pragma once

#include <cstdint>
#include <vector>

#include "containers/model/schedule/board.h"

namespace container {

/// Where the instances of one service are, and where one more would lie best: first where the
/// values of its deploy.placement.preferences have the fewest, then on the node with the fewest of
/// them, then on the node with the fewest instances at all.
class Spread {
 public:
  Spread(const Board& board, const ServiceSlots& service);

  void add(std::uint32_t seat);

  /// Whether deploy.placement.max_replicas_per_node allows one more.
  bool has_room(std::uint32_t seat) const {
    return most_per_node_ == 0 || on_[seat] < most_per_node_;
  }

  bool is_better(std::uint32_t seat, std::uint32_t other) const;

 private:
  /// One preference: nodes with the same value of it, and of those before it, are one region.
  struct Level {
    std::vector<std::uint32_t> region;  // Of each seat.
    std::vector<std::uint32_t> count;   // Of each region.
  };

  const Board& board_;
  std::uint32_t most_per_node_;
  std::vector<std::uint32_t> on_;
  std::vector<Level> levels_;
};

}  // namespace container
