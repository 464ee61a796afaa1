#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "streams/model/state/view.h"

namespace sim {

/// Checks that the leaders and leader epochs that Kafka clients see change together. Below
/// kOpeningAhead they do not, so an epoch that began there may end without a new leader.
class LeaderHistory {
 public:
  /// Call with every view of every node, in any order. Fails the test if an epoch has two leaders.
  void observe(const stream::View& view);

  /// Fails the test if an epoch rose under the same leader, except after a restart of that leader
  /// or a transfer that ended without a move.
  void check_epoch_changes() const;

  /// Returns the number of epochs that had a stand-in as their leader.
  std::uint64_t stand_ins() const;

 private:
  struct Term {
    std::int32_t leader = -1;
    std::optional<core::Life> owner{};
    bool had_stand_in = false;
    bool had_transfer = false;
    bool is_from_earlier_level = false;
  };

  std::map<std::pair<core::StreamId, std::int32_t>, Term> terms_;
};

}  // namespace sim
