

#include "streams/kafka/groups/classic_groups.h"

#include <algorithm>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/model/groups/classic_record.h"

namespace drivers {

using kafka::ErrorCode;
using stream::GroupError;
using stream::GroupState;

namespace {

constexpr core::Time kJoinLook = std::chrono::milliseconds(50);
// Versions that know what to do with an id that they are given first.
constexpr std::int16_t kIdFirstFrom = 4;
constexpr std::int16_t kSkipsFrom = 9;

/// Whether a static member's new process is subscribed to other topics than the one before it.
bool wants_others(const stream::Group& group, const kafka::JoinGroupRequest& request) {
  const stream::GroupMember* before = request.instance ? group.holder(*request.instance) : nullptr;
  const auto said = std::find_if(request.protocols.begin(), request.protocols.end(),
                                 [&](const auto& one) { return one.first == group.protocol(); });
  if (before == nullptr || said == request.protocols.end()) return false;
  const auto topics_in = [](const std::string& metadata) {
    std::vector<std::string> topics = kafka::subscribed_topics(metadata);
    std::sort(topics.begin(), topics.end());
    return topics;
  };
  return topics_in(said->second) != topics_in(group.metadata_of(*before));
}

/// What a member hears that has left the group while it waited. The process that was replaced by
/// the next one of its static member must not come again: they would take each other's place for
/// ever.
ErrorCode why_gone(const stream::Group& group, const std::optional<std::string>& instance) {
  const bool is_replaced = instance && group.holder(*instance) != nullptr;
  return is_replaced ? ErrorCode::fenced_instance_id : ErrorCode::unknown_member_id;
}

kafka::JoinGroupAnswer join_response(const GroupEntry& entry, const std::string& member,
                                     bool skips_assignment) {
  const stream::Group& group = entry.group;
  kafka::JoinGroupAnswer answer;
  answer.member = member;
  answer.generation = group.generation();
  answer.protocol_type = group.protocol_type();
  answer.protocol = group.protocol();
  answer.leader = group.leader();
  answer.skips_assignment = skips_assignment;
  if (!group.is_leader(member)) return answer;
  for (const auto& [id, one] : group.members()) {
    answer.members.push_back({id, one.instance, group.metadata_of(one)});
  }
  return answer;
}

}  // namespace

ports::Task<kafka::JoinGroupAnswer> ClassicGroups::join(kafka::JoinGroupRequest request,
                                                        std::int16_t version, GroupClient client) {
  kafka::JoinGroupAnswer answer;
  answer.member = request.member;
  const FoundGroup found = co_await shards_.look_up(request.group, request.member.empty());
  note_if_lost(found, request.group);
  answer.error = found.error;
  if (found.error == ErrorCode::none && !found.entry) answer.error = ErrorCode::unknown_member_id;
  if (answer.error != ErrorCode::none) co_return answer;
  GroupEntry& entry = *found.entry;
  // A KIP-848 group changes its protocol only when it is stored as empty. Otherwise its last
  // members would come back with the next load.
  if (entry.consumers && (entry.has_members() || entry.consumers->has_unstored_changes())) {
    answer.error = entry.has_members() ? ErrorCode::inconsistent_group_protocol
                                       : ErrorCode::coordinator_load_in_progress;
    co_return answer;
  }
  stream::JoinRequest join;
  join.member = request.member;
  join.instance = request.instance;
  join.client_id = client.id;
  join.client_host = client.host;
  join.session_timeout = std::chrono::milliseconds(request.session_ms);
  join.rebalance_timeout = std::chrono::milliseconds(std::max(request.rebalance_ms, 0));
  join.protocol_type = request.protocol_type;
  join.protocols = request.protocols;
  join.wants_id_first = version >= kIdFirstFrom;
  join.fresh_id = new_member_id(random_, request.instance.value_or(client.id));
  join.wants_others = wants_others(entry.group, request);
  const std::string leader_before = entry.group.leader();
  const bool was_completing = entry.group.state() == GroupState::completing;
  const stream::JoinVerdict verdict = entry.group.join(join, timers_.now(), limits_);
  answer.member = verdict.member;
  if (!entry.group.members().empty() || entry.group.has_pending()) entry.consumers.reset();
  if (verdict.error != GroupError::none) {
    answer.error = error_of(verdict.error);
    co_return answer;
  }
  if (verdict.is_replaced) {
    // What the new process is told must outlive this one.
    if (!co_await shards_.store(found.shard, stream::record_of(entry.group, shards_.wall_now()))) {
      answer.error = ErrorCode::not_coordinator;
      co_return answer;
    }
    kafka::JoinGroupAnswer told = join_response(entry, verdict.member, version >= kSkipsFrom);
    // Older clients would share the work out anew as leaders: somebody else is named.
    if (version < kSkipsFrom && told.leader == verdict.member) {
      told.leader = leader_before;
      told.members.clear();
    }
    co_return told;
  }
  // Whoever waits for its share of the round before must hear that there is a new one.
  if (entry.group.tick(timers_.now()) || was_completing) entry.moved.notify_all();
  while (entry.group.is_joining(verdict.member) && !found.shard->is_gone) {
    const core::Time look = timers_.now() + kJoinLook;
    co_await ports::first_of(entry.moved.wait(), timers_.sleep_until(look));
    if (entry.group.tick(timers_.now())) entry.moved.notify_all();
  }
  if (found.shard->is_gone) {
    answer.error = ErrorCode::not_coordinator;
  } else if (entry.group.find(verdict.member) == nullptr) {
    answer.error = why_gone(entry.group, request.instance);
  } else {
    answer = join_response(entry, verdict.member, false);
  }
  co_return answer;
}

ports::Task<kafka::SyncGroupAnswer> ClassicGroups::sync(kafka::SyncGroupRequest request) {
  kafka::SyncGroupAnswer answer;
  const FoundGroup found = co_await shards_.look_up(request.group, false);
  answer.error = found.error;
  if (found.error == ErrorCode::none && !found.entry) answer.error = ErrorCode::unknown_member_id;
  if (answer.error != ErrorCode::none) co_return answer;
  GroupEntry& entry = *found.entry;
  stream::Group& group = entry.group;
  answer.error =
      error_of(group.sync(request.member, request.instance, request.generation, timers_.now()));
  const bool is_odd = (request.protocol_type && *request.protocol_type != group.protocol_type()) ||
                      (request.protocol && *request.protocol != group.protocol());
  if (answer.error == ErrorCode::none && is_odd) {
    answer.error = ErrorCode::inconsistent_group_protocol;
  }
  if (answer.error != ErrorCode::none) co_return answer;
  const auto is_current = [&] {
    return !found.shard->is_gone && group.generation() == request.generation &&
           group.find(request.member) != nullptr;
  };
  // The record of an earlier generation may still be in flight.
  while (entry.is_storing && is_current() && group.state() == GroupState::completing) {
    const core::Time look = timers_.now() + kJoinLook;
    co_await ports::first_of(entry.moved.wait(), timers_.sleep_until(look));
  }
  if (is_current() && group.state() == GroupState::completing && group.is_leader(request.member)) {
    std::map<std::string, std::string> parts(request.assignments.begin(),
                                             request.assignments.end());
    entry.is_storing = true;
    const auto done =
        co_await shards_.store(found.shard, stream::record_of(group, shards_.wall_now(), &parts));
    entry.is_storing = false;
    if (!done) {
      answer.error = ErrorCode::not_coordinator;
      entry.moved.notify_all();
      co_return answer;
    }
    if (is_current() && group.state() == GroupState::completing) {
      entry.stored_generation = group.generation();
      group.assign(parts, timers_.now());
    }
    entry.moved.notify_all();
  }
  while (is_current() && group.state() == GroupState::completing) {
    const core::Time look = timers_.now() + kJoinLook;
    co_await ports::first_of(entry.moved.wait(), timers_.sleep_until(look));
    // Who waits for an answer says nothing meanwhile, and is alive all the same.
    (void)group.sync(request.member, request.instance, request.generation, timers_.now());
  }
  if (found.shard->is_gone) {
    answer.error = ErrorCode::not_coordinator;
  } else if (!is_current() || group.state() != GroupState::stable) {
    answer.error = group.find(request.member) == nullptr ? why_gone(group, request.instance)
                                                         : ErrorCode::rebalance_in_progress;
  } else {
    answer.protocol_type = group.protocol_type();
    answer.protocol = group.protocol();
    answer.assignment = group.find(request.member)->assignment;
  }
  co_return answer;
}

ports::Task<ErrorCode> ClassicGroups::heartbeat(kafka::HeartbeatRequest request) {
  const FoundGroup found = co_await shards_.look_up(request.group, false);
  note_if_lost(found, request.group);
  if (found.error != ErrorCode::none) co_return found.error;
  if (!found.entry) co_return ErrorCode::unknown_member_id;
  co_return error_of(found.entry->group.heartbeat(request.member, request.instance,
                                                  request.generation, timers_.now()));
}

ports::Task<kafka::LeaveGroupAnswer> ClassicGroups::leave(kafka::LeaveGroupRequest request) {
  kafka::LeaveGroupAnswer answer;
  const FoundGroup found = co_await shards_.look_up(request.group, false);
  answer.error = found.error;
  if (answer.error != ErrorCode::none) co_return answer;
  for (auto& member : request.members) {
    const GroupError error =
        found.entry ? found.entry->group.leave(member.id, member.instance, timers_.now())
                    : GroupError::unknown_member;
    answer.members.emplace_back(std::move(member), error_of(error));
  }
  if (found.entry) {
    (void)found.entry->group.tick(timers_.now());
    found.entry->moved.notify_all();
    // If members remain, their rebalance stores the group.
    const auto stored = co_await shards_.store_if_emptied(found.shard, found.entry);
    if (!stored) {
      answer.error = ErrorCode::not_coordinator;
      answer.members.clear();
    }
  }
  co_return answer;
}

}  // namespace drivers
