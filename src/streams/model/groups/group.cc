#include "streams/model/groups/group.h"

#include <algorithm>

#include "base/core/check.h"

namespace stream {

const GroupMember* Group::find(const std::string& member) const {
  const auto found = members_.find(member);
  return found == members_.end() ? nullptr : &found->second;
}

const GroupMember* Group::holder(const std::string& instance) const {
  const auto held = instances_.find(instance);
  return held == instances_.end() ? nullptr : find(held->second);
}

void Group::touch(GroupMember& member, core::Time now) const {
  member.deadline = now + member.session_timeout;
}

bool Group::is_joining(const std::string& member) const {
  const GroupMember* known = find(member);
  return known != nullptr && state_ == GroupState::preparing && known->has_joined;
}

/// Whether there is a protocol that this member and all others speak.
bool Group::fits(const JoinRequest& request) const {
  if (request.protocol_type.empty() || request.protocols.empty()) return false;
  const bool is_alone =
      members_.empty() || (members_.size() == 1 && members_.contains(request.member));
  if (is_alone) return true;
  if (request.protocol_type != protocol_type_) return false;
  return std::any_of(
      request.protocols.begin(), request.protocols.end(), [&](const GroupProtocol& one) {
        return std::all_of(members_.begin(), members_.end(), [&](const auto& other) {
          return other.first == request.member ||
                 std::any_of(other.second.protocols.begin(), other.second.protocols.end(),
                             [&](const GroupProtocol& has) { return has.first == one.first; });
        });
      });
}

JoinVerdict Group::join(const JoinRequest& request, core::Time now, const GroupLimits& limits) {
  JoinVerdict verdict;
  verdict.member = request.member;
  if (request.session_timeout < limits.least_session ||
      request.session_timeout > limits.most_session) {
    verdict.error = GroupError::invalid_session_timeout;
    return verdict;
  }
  if (!fits(request)) {
    verdict.error = GroupError::inconsistent_protocol;
    return verdict;
  }
  const auto held = request.instance ? instances_.find(*request.instance) : instances_.end();
  if (request.member.empty()) {
    if (held != instances_.end()) return join_static(request, members_.at(held->second), now);
    return join_new(request, now, limits);
  }
  if (held != instances_.end() && held->second != request.member) {
    verdict.error = GroupError::fenced_instance;
    return verdict;
  }
  if (const auto known = members_.find(request.member); known != members_.end()) {
    return join_again(request, known->second, now);
  }
  if (pending_.erase(request.member) > 0 && !request.instance) {
    JoinRequest with_id = request;
    with_id.fresh_id = request.member;
    with_id.wants_id_first = false;
    return join_new(with_id, now, limits);
  }
  verdict.error = GroupError::unknown_member;
  return verdict;
}

JoinVerdict Group::join_new(const JoinRequest& request, core::Time now, const GroupLimits& limits) {
  JoinVerdict verdict;
  verdict.member = request.fresh_id;
  if (request.wants_id_first && !request.instance) {
    pending_[request.fresh_id] = now + request.session_timeout;
    verdict.error = GroupError::member_id_required;
    return verdict;
  }
  GroupMember member;
  member.id = request.fresh_id;
  member.instance = request.instance;
  member.client_id = request.client_id;
  member.client_host = request.client_host;
  member.session_timeout = request.session_timeout;
  member.rebalance_timeout = request.rebalance_timeout;
  member.protocols = request.protocols;
  touch(member, now);
  if (members_.empty()) {
    protocol_type_ = request.protocol_type;
    delay_until_ = now + std::min(limits.initial_delay, request.rebalance_timeout);
  }
  if (request.instance) instances_[*request.instance] = member.id;
  members_[member.id] = std::move(member);
  rebalance(now);
  members_[request.fresh_id].has_joined = true;
  verdict.is_waiting = true;
  return verdict;
}

/// A static member whose process was started again: it takes the place of the one before. Others
/// hear of it only if they would speak another protocol with it, or there are other topics to share
/// out. What else it says of itself is no reason: the one before had told what it consumed then.
JoinVerdict Group::join_static(const JoinRequest& request, GroupMember& known, core::Time now) {
  JoinVerdict verdict;
  verdict.member = request.fresh_id;
  GroupMember member = known;
  const std::string before = known.id;
  members_.erase(before);
  member.id = request.fresh_id;
  member.client_id = request.client_id;
  member.client_host = request.client_host;
  member.session_timeout = request.session_timeout;
  member.rebalance_timeout = request.rebalance_timeout;
  member.protocols = request.protocols;
  member.has_joined = false;
  touch(member, now);
  instances_[*request.instance] = member.id;
  members_[member.id] = std::move(member);
  if (leader_ == before) leader_ = request.fresh_id;
  const bool stays =
      state_ == GroupState::stable && !request.wants_others && choose_protocol() == protocol_;
  if (stays) {
    verdict.is_replaced = true;
    return verdict;
  }
  rebalance(now);
  members_[request.fresh_id].has_joined = true;
  verdict.is_waiting = true;
  return verdict;
}

JoinVerdict Group::join_again(const JoinRequest& request, GroupMember& known, core::Time now) {
  JoinVerdict verdict;
  verdict.member = known.id;
  const bool is_same = known.protocols == request.protocols;
  known.session_timeout = request.session_timeout;
  known.rebalance_timeout = request.rebalance_timeout;
  known.protocols = request.protocols;
  touch(known, now);
  // Who asks again for what it was told already is told again; a leader that comes by itself wants
  // the work shared out anew.
  const bool is_repeat = is_same && (state_ == GroupState::completing ||
                                     (state_ == GroupState::stable && known.id != leader_));
  if (is_repeat) return verdict;
  rebalance(now);
  known.has_joined = true;
  verdict.is_waiting = true;
  return verdict;
}

void Group::rebalance(core::Time now) {
  if (state_ == GroupState::preparing) return;
  const bool is_new = state_ == GroupState::empty;
  state_ = GroupState::preparing;
  core::Time longest{0};
  for (auto& [id, member] : members_) {
    member.has_joined = false;
    longest = std::max(longest, member.rebalance_timeout);
  }
  join_deadline_ = now + longest;
  if (!is_new) delay_until_ = now;
}

bool Group::have_all_joined() const {
  return std::all_of(members_.begin(), members_.end(),
                     [](const auto& one) { return one.second.has_joined; });
}

/// Each member votes for the first of its protocols that all speak.
std::string Group::choose_protocol() const {
  std::map<std::string, std::size_t> votes;
  for (const auto& [id, member] : members_) {
    for (const GroupProtocol& one : member.protocols) {
      const bool all = std::all_of(members_.begin(), members_.end(), [&](const auto& other) {
        return std::any_of(other.second.protocols.begin(), other.second.protocols.end(),
                           [&](const GroupProtocol& has) { return has.first == one.first; });
      });
      if (!all) continue;
      votes[one.first] += 1;
      break;
    }
  }
  const auto best = std::max_element(
      votes.begin(), votes.end(), [](const auto& a, const auto& b) { return a.second < b.second; });
  return best == votes.end() ? "" : best->first;
}

/// Those that joined are the next generation.
void Group::complete_join(core::Time now) {
  for (auto at = members_.begin(); at != members_.end();) {
    GroupMember& member = at->second;
    // Static members are waited for until their sessions end.
    if (member.has_joined || member.instance) {
      ++at;
      continue;
    }
    at = members_.erase(at);
  }
  generation_ += 1;
  if (members_.empty()) {
    state_ = GroupState::empty;
    protocol_.clear();
    leader_.clear();
    return;
  }
  protocol_ = choose_protocol();
  if (find(leader_) == nullptr || !find(leader_)->has_joined) {
    const auto first = std::find_if(members_.begin(), members_.end(),
                                    [](const auto& one) { return one.second.has_joined; });
    leader_ = first == members_.end() ? members_.begin()->first : first->first;
  }
  core::Time longest{0};
  for (auto& [id, member] : members_) {
    member.assignment.clear();
    if (member.has_joined) touch(member, now);
    longest = std::max(longest, member.rebalance_timeout);
  }
  sync_deadline_ = now + longest;
  state_ = GroupState::completing;
}

GroupError Group::check(const std::string& member, const std::optional<std::string>& instance,
                        std::int32_t generation) const {
  if (instance) {
    const auto held = instances_.find(*instance);
    if (held == instances_.end()) return GroupError::unknown_member;
    if (held->second != member) return GroupError::fenced_instance;
  }
  if (find(member) == nullptr) return GroupError::unknown_member;
  return generation == generation_ ? GroupError::none : GroupError::illegal_generation;
}

GroupError Group::sync(const std::string& member, const std::optional<std::string>& instance,
                       std::int32_t generation, core::Time now) {
  const GroupError error = check(member, instance, generation);
  if (error != GroupError::none) return error;
  if (state_ == GroupState::preparing) return GroupError::rebalance_in_progress;
  touch(members_.at(member), now);
  return GroupError::none;
}

void Group::assign(const std::map<std::string, std::string>& assignments, core::Time now) {
  CHECK(state_ == GroupState::completing);
  for (auto& [id, member] : members_) {
    const auto found = assignments.find(id);
    member.assignment = found == assignments.end() ? "" : found->second;
    touch(member, now);
  }
  state_ = GroupState::stable;
}

GroupError Group::heartbeat(const std::string& member, const std::optional<std::string>& instance,
                            std::int32_t generation, core::Time now) {
  const GroupError error = check(member, instance, generation);
  if (error != GroupError::none) return error;
  touch(members_.at(member), now);
  return state_ == GroupState::preparing ? GroupError::rebalance_in_progress : GroupError::none;
}

GroupError Group::leave(const std::string& member, const std::optional<std::string>& instance,
                        core::Time now) {
  std::string id = member;
  if (instance) {
    const auto held = instances_.find(*instance);
    if (held == instances_.end()) return GroupError::unknown_member;
    if (!member.empty() && held->second != member) return GroupError::fenced_instance;
    id = held->second;
  }
  if (pending_.erase(id) > 0) return GroupError::none;
  if (find(id) == nullptr) return GroupError::unknown_member;
  remove(id, now);
  return GroupError::none;
}

void Group::remove(const std::string& member, core::Time now) {
  const auto found = members_.find(member);
  if (found->second.instance) instances_.erase(*found->second.instance);
  members_.erase(found);
  if (state_ == GroupState::stable || state_ == GroupState::completing) rebalance(now);
}

GroupError Group::commit(const std::string& member, const std::optional<std::string>& instance,
                         std::int32_t generation, core::Time now) {
  // Who manages on its own may have an id, which nobody has to know.
  if (generation < 0 && members_.empty()) return GroupError::none;
  if (generation < 0 && member.empty() && !instance) return GroupError::unknown_member;
  const GroupError error = check(member, instance, generation);
  if (error != GroupError::none) return error;
  touch(members_.at(member), now);
  return state_ == GroupState::completing ? GroupError::rebalance_in_progress : GroupError::none;
}

bool Group::tick(core::Time now) {
  bool moved = false;
  std::erase_if(pending_, [now](const auto& one) { return one.second <= now; });
  std::vector<std::string> silent;
  for (const auto& [id, member] : members_) {
    // Who waits for an answer says nothing meanwhile.
    const bool waits = state_ == GroupState::preparing && member.has_joined;
    if (!waits && member.deadline <= now) silent.push_back(id);
  }
  for (const std::string& id : silent) {
    remove(id, now);
    moved = true;
  }
  if (state_ == GroupState::completing && sync_deadline_ <= now) {
    rebalance(now);
    moved = true;
  }
  if (state_ == GroupState::preparing && delay_until_ <= now &&
      ((have_all_joined() && pending_.empty()) || join_deadline_ <= now)) {
    complete_join(now);
    moved = true;
  }
  return moved;
}

void Group::restore(std::int32_t generation, std::string protocol_type, std::string protocol,
                    std::string leader, std::vector<GroupMember> members, core::Time now) {
  generation_ = generation;
  protocol_type_ = std::move(protocol_type);
  protocol_ = std::move(protocol);
  leader_ = std::move(leader);
  members_.clear();
  instances_.clear();
  pending_.clear();
  for (GroupMember& member : members) {
    touch(member, now);
    if (member.instance) instances_[*member.instance] = member.id;
    members_[member.id] = std::move(member);
  }
  state_ = members_.empty() ? GroupState::empty : GroupState::stable;
}

std::string Group::metadata_of(const GroupMember& member) const {
  const auto found = std::find_if(member.protocols.begin(), member.protocols.end(),
                                  [this](const auto& one) { return one.first == protocol_; });
  return found == member.protocols.end() ? "" : found->second;
}

}  // namespace stream
