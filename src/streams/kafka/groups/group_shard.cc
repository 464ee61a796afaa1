#include "streams/kafka/groups/group_shard.h"

#include <fmt/format.h>

#include <algorithm>

namespace drivers {

using kafka::ErrorCode;
using stream::GroupError;
using stream::GroupState;

void GroupEntry::become_consumers(const stream::DurableGroup* stored, core::Time session,
                                  core::Time now) {
  consumers = std::make_shared<stream::ConsumerGroup>(group.name());
  consumers->set_session(session);
  if (stored != nullptr && stored->consumers) {
    consumers->restore(stored->consumers->whole(stored->used_ms), now);
  }
  group = stream::Group(group.name());
  stored_generation = 0;
}

const char* GroupEntry::state_name() const {
  if (consumers) {
    const auto& members = consumers->members();
    if (members.empty()) return "Empty";
    const bool is_settled = std::all_of(members.begin(), members.end(), [this](const auto& one) {
      return one.second.is_settled() && one.second.epoch == consumers->epoch();
    });
    return is_settled ? "Stable" : "Reconciling";
  }
  switch (group.state()) {
    case GroupState::empty: return "Empty";
    case GroupState::preparing: return "PreparingRebalance";
    case GroupState::completing: return "CompletingRebalance";
    case GroupState::stable: return "Stable";
  }
  return "Dead";
}

void GroupShard::drop() {
  is_gone = true;
  for (const auto& [name, entry] : entries) entry->moved.notify_all();
  changed.notify_all();
}

void note_if_lost(const FoundGroup& found, const std::string& group) {
  constexpr std::size_t kMaxLostGroups = 1'000;  // Of one shard; clients choose the names.
  if (!found.shard || found.entry || found.shard->rewinds == 0) return;
  if (found.shard->lost_groups.size() < kMaxLostGroups) found.shard->lost_groups.insert(group);
}

stream::Partition committed_partition(const stream::View& view,
                                      const stream::StoredOffset& offset) {
  const stream::Partition found = stream::partition_of(view, offset.topic, offset.partition);
  const bool is_same = offset.stream == 0 || offset.stream == raw(found.id);
  return is_same ? found : stream::Partition();
}

std::string new_member_id(core::Random& random, const std::string& client) {
  return fmt::format("{}-{:016x}{:016x}", client.empty() ? "member" : client, random.next(),
                     random.next());
}

ErrorCode error_of(GroupError error) {
  switch (error) {
    case GroupError::none: return ErrorCode::none;
    case GroupError::unknown_member: return ErrorCode::unknown_member_id;
    case GroupError::illegal_generation: return ErrorCode::illegal_generation;
    case GroupError::rebalance_in_progress: return ErrorCode::rebalance_in_progress;
    case GroupError::inconsistent_protocol: return ErrorCode::inconsistent_group_protocol;
    case GroupError::invalid_session_timeout: return ErrorCode::invalid_session_timeout;
    case GroupError::member_id_required: return ErrorCode::member_id_required;
    case GroupError::fenced_instance: return ErrorCode::fenced_instance_id;
    case GroupError::group_not_empty: return ErrorCode::non_empty_group;
    case GroupError::fenced_epoch: return ErrorCode::fenced_member_epoch;
    case GroupError::stale_epoch: return ErrorCode::stale_member_epoch;
    case GroupError::unreleased_instance: return ErrorCode::unreleased_instance_id;
    case GroupError::unknown_assignor: return ErrorCode::unsupported_assignor;
    case GroupError::invalid_pattern: return ErrorCode::invalid_regular_expression;
    case GroupError::invalid_request: return ErrorCode::invalid_request;
    case GroupError::group_full: return ErrorCode::group_max_size_reached;
  }
  return ErrorCode::unknown_member_id;
}

}  // namespace drivers
