#include "containers/model/roster/membership.h"

#include <algorithm>
#include <functional>

#include "containers/model/apply/generation.h"

namespace container {
namespace {

class Membership {
 public:
  Membership(const State& state, const std::vector<GroupMember>& members, core::NodeId self)
      : state_(state), members_(members), self_(self) {}

  std::optional<GroupChange> next() const {
    if (was_removed(state_, self_)) return find_way_out();
    // Who adds voters comes before who takes them away, so that there are never fewer than needed.
    if (auto change = find_newcomer()) return change;
    if (auto change = find_promotion(true)) return change;
    const auto is_other = [this](core::NodeId id) { return id != self_; };
    if (auto change = find_leaver(is_other, Removed::ignored)) return change;
    // Otherwise two removed voters would each keep the other in the group.
    if (auto change = find_leaver(is_other, Removed::counted)) return change;
    return find_leaver(std::not_fn(is_other), Removed::ignored);
  }

 private:
  /// Whether a change may rely on the vote of a removed node, which may be turned off at any time.
  enum class Removed : std::uint8_t { ignored, counted };

  const NodeRow* row_of(core::NodeId id) const {
    const auto row = state_.nodes.find(id);
    return row == state_.nodes.end() ? nullptr : &row->second;
  }

  bool answers(const GroupMember& member, Removed removed) const {
    if (member.node == self_) return true;
    const NodeRow* row = row_of(member.node);
    return row != nullptr ? row->is_reachable : removed == Removed::counted && member.answers_beats;
  }

  /// A leader that was removed may be unable to say anything in the log, so that nobody is called
  /// silent, or reachable again, before it has gone.
  std::optional<GroupChange> find_way_out() const {
    const auto may_succeed = [this](const GroupMember& member) {
      return member.is_voter && row_of(member.node) != nullptr;
    };
    if (std::any_of(members_.begin(), members_.end(), may_succeed)) {
      return GroupChange{GroupChange::Kind::remove, self_, ""};
    }
    if (auto change = find_newcomer()) return change;
    if (auto change = find_promotion(true)) return change;
    return find_promotion(false);
  }

  std::optional<GroupChange> find_newcomer() const {
    for (const auto& [id, row] : state_.nodes) {
      if (is_left_behind(state_, row)) continue;
      const auto is_it = [id = id](const GroupMember& member) { return member.node == id; };
      if (std::any_of(members_.begin(), members_.end(), is_it)) continue;
      return GroupChange{GroupChange::Kind::add, id, row.facts.address};
    }
    return std::nullopt;
  }

  std::optional<GroupChange> find_promotion(bool is_reachable) const {
    for (const GroupMember& member : members_) {
      const NodeRow* row = row_of(member.node);
      const bool may_vote = row != nullptr && row->role == NodeRole::voter &&
                            row->is_reachable == is_reachable && row->epoch != core::Epoch{} &&
                            member.behind <= kMostBehind;
      if (may_vote && !member.is_voter) {
        return GroupChange{GroupChange::Kind::promote, member.node, ""};
      }
    }
    return std::nullopt;
  }

  template <class May>
  std::optional<GroupChange> find_leaver(May may, Removed removed) const {
    for (const GroupMember& member : members_) {
      const NodeRow* row = row_of(member.node);
      const bool goes = row == nullptr;
      const bool loses_vote = member.is_voter && !goes && row->role == NodeRole::learner;
      if (!may(member.node) || (!goes && !loses_vote)) continue;
      if (member.is_voter && !can_decide_without(member.node, removed)) continue;
      return GroupChange{goes ? GroupChange::Kind::remove : GroupChange::Kind::demote, member.node,
                         ""};
    }
    return std::nullopt;
  }

  /// Whether more than half of the voters that remain answer.
  bool can_decide_without(core::NodeId node, Removed removed) const {
    std::size_t voters = 0;
    std::size_t answering = 0;
    for (const GroupMember& member : members_) {
      if (!member.is_voter || member.node == node) continue;
      voters += 1;
      answering += answers(member, removed) ? 1 : 0;
    }
    return 2 * answering > voters;
  }

  const State& state_;
  const std::vector<GroupMember>& members_;
  const core::NodeId self_;
};

}  // namespace

bool was_removed(const State& state, core::NodeId node) {
  return core::raw(node) <= state.last_node && !state.nodes.contains(node);
}

std::optional<GroupChange> plan_membership(const State& state,
                                           const std::vector<GroupMember>& members,
                                           core::NodeId self) {
  return Membership(state, members, self).next();
}

}  // namespace container
