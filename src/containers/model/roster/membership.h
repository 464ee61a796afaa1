#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

/// A member of the group that keeps the log, as its leader knows it.
struct GroupMember {
  core::NodeId node{};
  bool is_voter = false;
  std::uint64_t behind = 0;    // Entries that its log is known to lack.
  bool answers_beats = false;  // The only sign of life from a node that was removed.
  bool operator==(const GroupMember&) const = default;
};

/// One change of that group. A member that is added has no vote yet.
struct GroupChange {
  enum class Kind : std::uint8_t { add, promote, demote, remove };
  Kind kind = Kind::add;
  core::NodeId node{};
  std::string address;  // Of one that is added.
  bool operator==(const GroupChange&) const = default;
};

/// A member that lacks more than this has not caught up: a promotion would hold up all others, and
/// its vote would be missing (rule Q47).
constexpr std::uint64_t kMostBehind = 100;

/// It was in the roster, and never will be again. The log's group may still have it, and even make
/// it its leader.
bool was_removed(const State& state, core::NodeId node);

/// The next change that brings the group closer to the roles that the state gives to its nodes;
/// none: it is as it should be, or has to wait: for a learner to catch up, or for voters to answer.
/// `self` leads, and goes last; if it was removed, as soon as it can have a successor.
std::optional<GroupChange> plan_membership(const State& state,
                                           const std::vector<GroupMember>& members,
                                           core::NodeId self);

}  // namespace container
