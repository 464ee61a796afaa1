#include "streams/kafka/groups/group_admin.h"

#include <algorithm>
#include <utility>

#include "base/core/encoding/ascii.h"
#include "streams/model/topic.h"
#include "streams/protocol/kafka/groups/group_members.h"

namespace drivers {

using kafka::ErrorCode;

namespace {

// Of DescribeGroups: before, a group that is not there is one that is dead.
constexpr std::int16_t kUnknownIsErrorFrom = 6;

/// Whether a list is to have `name`: none are all, and capitals do not matter.
bool is_among(const std::vector<std::string>& wanted, std::string_view name) {
  return wanted.empty() || std::any_of(wanted.begin(), wanted.end(), [name](const auto& one) {
           return core::equal_without_case(one, name);
         });
}

/// Whether a member would miss the positions of that topic.
bool wants_topic(const GroupEntry& entry, const std::string& topic) {
  const auto wants = [&topic](const std::vector<std::string>& topics) {
    return std::find(topics.begin(), topics.end(), topic) != topics.end();
  };
  if (entry.consumers) {
    const auto& matches = entry.consumers->topics().matches;
    const auto& members = entry.consumers->members();
    return std::any_of(members.begin(), members.end(), [&](const auto& one) {
      const auto matched = matches.find(one.second.pattern);
      return wants(one.second.topics) || (matched != matches.end() && wants(matched->second));
    });
  }
  const auto& members = entry.group.members();
  return std::any_of(members.begin(), members.end(), [&](const auto& one) {
    return wants(kafka::subscribed_topics(entry.group.metadata_of(one.second)));
  });
}

/// Returns the end of a partition. For another node's partition, only uploaded records count.
core::Offset known_end(const Engine& engine, const stream::Partition& partition) {
  return std::max(engine.status().tail(partition.id, *partition.row).end, partition.row->end);
}

}  // namespace

ports::Task<std::vector<kafka::DescribedGroup>> GroupAdmin::describe(kafka::GroupNames request,
                                                                     std::int16_t version) {
  std::vector<kafka::DescribedGroup> all;
  for (const std::string& name : request.groups) {
    auto& told = all.emplace_back();
    told.id = name;
    const FoundGroup found = co_await shards_.look_up(name, false);
    told.error = found.error;
    if (found.error != ErrorCode::none) continue;
    if (!found.entry || found.entry->consumers) {
      told.state = "Dead";
      if (version >= kUnknownIsErrorFrom) told.error = ErrorCode::group_id_not_found;
      continue;
    }
    const stream::Group& group = found.entry->group;
    told.state = found.entry->state_name();
    told.protocol_type = group.protocol_type();
    told.protocol = group.protocol();
    for (const auto& [id, member] : group.members()) {
      told.members.push_back({id, member.instance, member.client_id, member.client_host,
                              group.metadata_of(member), member.assignment});
    }
  }
  co_return all;
}

ports::Task<kafka::ListedGroups> GroupAdmin::list(kafka::ListGroupsRequest request) {
  kafka::ListedGroups all;
  const auto own = co_await shards_.own_shards();  // Of the others their coordinators tell.
  if (!own) {
    all.error = ErrorCode::coordinator_load_in_progress;
    co_return all;
  }
  for (const GroupShardPtr& held : *own) {
    for (const auto& [name, entry] : held->entries) {
      const std::string state = entry->state_name();
      const std::string type = entry->consumers ? "consumer" : "classic";
      if (!is_among(request.states, state) || !is_among(request.types, type)) continue;
      const std::string protocol = entry->consumers ? type : entry->group.protocol_type();
      all.groups.push_back({name, protocol, state, type});
    }
  }
  co_return all;
}

ports::Task<core::Result<std::vector<admin::ConsumerGroup>>> GroupAdmin::standings(
    std::size_t most) {
  CO_TRY(const std::vector<GroupShardPtr> own, co_await shards_.own_shards());
  const stream::ViewPtr view = engine_.view();
  std::map<std::string, admin::ConsumerGroup> found;
  std::size_t positions = 0;
  for (const GroupShardPtr& held : own) {
    for (const auto& [name, entry] : held->entries) {
      admin::ConsumerGroup& group = found[name];
      group.name = name;
      group.state = entry->state_name();
      group.members = entry->member_count();
      for (const auto& [place, offset] : held->ledger.offsets(name).committed()) {
        const stream::Partition one = committed_partition(*view, offset);
        if (one.row == nullptr) continue;
        if (positions++ >= most) break;
        auto& at = group.positions.emplace_back();
        at.topic = place.first;
        at.partition = place.second;
        at.committed = static_cast<core::Offset>(std::max<std::int64_t>(offset.offset, 0));
        at.end = known_end(engine_, one);
        at.lag = at.end - std::min(at.end, at.committed);
      }
    }
  }
  std::vector<admin::ConsumerGroup> all;
  for (auto& [name, group] : found) all.push_back(std::move(group));
  co_return all;
}

std::vector<GroupLag> GroupAdmin::lags(std::size_t most) const {
  std::vector<GroupLag> found;
  const stream::ViewPtr view = engine_.view();
  for (const GroupShardPtr& shard : shards_.held()) {
    if (!shard || !shard->is_loaded || !shards_.is_mine(*shard)) continue;
    for (const auto& [name, group] : shard->ledger.groups()) {
      for (const auto& [place, offset] : group.offsets.committed()) {
        if (found.size() == most) return found;
        const stream::Partition one = committed_partition(*view, offset);
        if (one.row == nullptr) continue;
        const core::Offset end = known_end(engine_, one);
        const auto committed = static_cast<core::Offset>(std::max<std::int64_t>(offset.offset, 0));
        found.push_back({name, place.first, place.second, end > committed ? end - committed : 0});
      }
    }
  }
  return found;
}

ports::Task<kafka::OffsetDeleteAnswer> GroupAdmin::forget_offsets(
    kafka::OffsetDeleteRequest request) {
  kafka::OffsetDeleteAnswer answer;
  const FoundGroup found = co_await shards_.look_up(request.group, false);
  answer.error = found.error;
  if (answer.error == ErrorCode::none && !found.entry) answer.error = ErrorCode::group_id_not_found;
  if (answer.error != ErrorCode::none) co_return answer;
  const GroupEntry& entry = *found.entry;
  const bool is_of_consumers = entry.consumers || entry.group.protocol_type() == "consumer";
  if (entry.has_members() && !is_of_consumers) {
    answer.error = ErrorCode::non_empty_group;  // Nobody but its members knows what they need.
    co_return answer;
  }
  const stream::GroupOffsets& stored = found.shard->ledger.offsets(request.group);
  stream::StoredCommit record{request.group, {}, entry.used_ms};
  for (const kafka::TopicPartitions& topic : request.topics) {
    auto& told = answer.topics.emplace_back();
    told.name = topic.name;
    const bool is_wanted = wants_topic(entry, topic.name);
    for (const std::int32_t index : topic.partitions) {
      told.partitions.emplace_back(
          index, is_wanted ? ErrorCode::group_subscribed_to_topic : ErrorCode::none);
      const stream::GroupOffsets::Place place{topic.name, index};
      if (is_wanted || (!stored.committed().contains(place) && !stored.is_staged(place))) continue;
      record.offsets.push_back({topic.name, index, stream::StoredOffset::kNone, -1, ""});
    }
  }
  if (record.offsets.empty()) co_return answer;
  stream::GroupRecord whole = std::move(record);
  const auto done = co_await shards_.store(found.shard, std::move(whole));
  if (!done) answer = {ErrorCode::not_coordinator, {}};
  co_return answer;
}

ports::Task<std::vector<kafka::DeletedGroup>> GroupAdmin::remove(kafka::GroupNames request) {
  std::vector<kafka::DeletedGroup> done;
  for (const std::string& name : request.groups) {
    const FoundGroup found = co_await shards_.look_up(name, false);
    ErrorCode error = found.error;
    if (error == ErrorCode::none && !found.entry) error = ErrorCode::group_id_not_found;
    if (error == ErrorCode::none && found.entry->has_members()) {
      error = ErrorCode::non_empty_group;
    }
    if (error == ErrorCode::none) {
      if (!co_await shards_.remove_group(found.shard, name)) error = ErrorCode::not_coordinator;
    }
    done.emplace_back(name, error);
  }
  co_return done;
}

}  // namespace drivers
