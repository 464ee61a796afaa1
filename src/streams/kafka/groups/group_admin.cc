#include <algorithm>
#include <utility>

#include "base/core/encoding/ascii.h"
#include "streams/kafka/groups/group_coordinator.h"
#include "streams/kafka/kafka_service.h"
#include "streams/model/topic.h"

namespace drivers {

using kafka::ErrorCode;
using stream::GroupState;

namespace {

// Of DescribeGroups: before, a group that is not there is one that is dead.
constexpr std::int16_t kUnknownIsErrorFrom = 6;

/// Whether a list is to have `name`: none are all, and capitals do not matter.
bool is_among(const std::vector<std::string>& wanted, std::string_view name) {
  return wanted.empty() || std::any_of(wanted.begin(), wanted.end(), [name](const auto& one) {
           return core::equal_without_case(one, name);
         });
}

}  // namespace

const char* name_of(GroupState state) {
  switch (state) {
    case GroupState::empty: return "Empty";
    case GroupState::preparing: return "PreparingRebalance";
    case GroupState::completing: return "CompletingRebalance";
    case GroupState::stable: return "Stable";
  }
  return "Dead";
}

ports::Task<std::vector<kafka::Coordinator>> GroupCoordinator::find(
    kafka::FindCoordinatorRequest request) {
  std::vector<kafka::Coordinator> found;
  const bool there_are_streams = co_await make_streams();
  for (const std::string& key : request.keys) {
    kafka::Coordinator one;
    one.key = key;
    if (key.empty()) {
      one.error = ErrorCode::invalid_group_id;
    } else if (!there_are_streams) {
      one.error = ErrorCode::coordinator_not_available;
    } else {
      const stream::ViewPtr view = engine_.context().view();
      const stream::StreamRow* row = view->find(stream_name(index_of(key)));
      const std::int32_t leader = row == nullptr ? -1 : KafkaService::leader_of(*view, *row).id;
      one.error = ErrorCode::coordinator_not_available;
      for (const kafka::Broker& broker : KafkaService::brokers(*view)) {
        if (broker.id != leader) continue;
        one.error = ErrorCode::none;
        one.node = broker;
      }
    }
    found.push_back(std::move(one));
  }
  co_return found;
}

ports::Task<std::vector<kafka::DescribedGroup>> GroupCoordinator::describe(
    kafka::GroupNames request, std::int16_t version) {
  std::vector<kafka::DescribedGroup> all;
  for (const std::string& name : request.groups) {
    auto& told = all.emplace_back();
    told.id = name;
    const Found found = co_await look_up(name, false);
    told.error = found.error;
    if (found.error != ErrorCode::none) continue;
    if (!found.entry || found.entry->consumers) {
      told.state = "Dead";
      if (version >= kUnknownIsErrorFrom) told.error = ErrorCode::group_id_not_found;
      continue;
    }
    const stream::Group& group = found.entry->group;
    told.state = name_of(group.state());
    told.protocol_type = group.protocol_type();
    told.protocol = group.protocol();
    for (const auto& [id, member] : group.members()) {
      told.members.push_back({id, member.instance, member.client_id, member.client_host,
                              group.metadata_of(member), member.assignment});
    }
  }
  co_return all;
}

/// unavailable: one is not loaded yet.
ports::Task<core::Result<std::vector<GroupCoordinator::ShardPtr>>> GroupCoordinator::own_shards() {
  std::vector<ShardPtr> own;
  for (std::size_t index = 0; index < kStreams; ++index) {
    auto held = co_await shard(index);
    if (held) {
      own.push_back(std::move(*held));
      continue;
    }
    const core::Errc code = held.error().code;
    const bool is_others = code == core::Errc::elsewhere || code == core::Errc::not_found;
    if (!is_others) co_return core::fail(core::Errc::unavailable, held.error().context);
  }
  co_return own;
}

ports::Task<kafka::ListedGroups> GroupCoordinator::list(kafka::ListGroupsRequest request) {
  kafka::ListedGroups all;
  const auto own = co_await own_shards();  // Of the others their coordinators tell.
  if (!own) {
    all.error = ErrorCode::coordinator_load_in_progress;
    co_return all;
  }
  for (const ShardPtr& held : *own) {
    for (const auto& [name, entry] : held->entries) {
      const std::string state = state_of(*entry);
      const std::string type = entry->consumers ? "consumer" : "classic";
      if (!is_among(request.states, state) || !is_among(request.types, type)) continue;
      const std::string protocol = entry->consumers ? type : entry->group.protocol_type();
      all.groups.push_back({name, protocol, state, type});
    }
  }
  co_return all;
}

ports::Task<core::Result<std::vector<GroupStanding>>> GroupCoordinator::standings(
    std::size_t most) {
  CO_TRY(const std::vector<ShardPtr> own, co_await own_shards());
  const stream::ViewPtr view = engine_.context().view();
  std::map<std::string, GroupStanding> found;
  std::size_t positions = 0;
  for (const ShardPtr& held : own) {
    for (const auto& [name, entry] : held->entries) {
      GroupStanding& group = found[name];
      group.name = name;
      group.state = state_of(*entry);
      group.members = entry->member_count();
      for (const auto& [place, offset] : held->ledger.offsets(name).committed()) {
        const stream::Partition one = partition_of(*view, offset);
        if (one.row == nullptr) continue;
        if (positions++ >= most) break;
        auto& at = group.positions.emplace_back();
        at.topic = place.first;
        at.partition = place.second;
        at.committed = static_cast<core::Offset>(std::max<std::int64_t>(offset.offset, 0));
        at.end = known_end(engine_.context(), one);
      }
    }
  }
  std::vector<GroupStanding> all;
  for (auto& [name, group] : found) all.push_back(std::move(group));
  co_return all;
}

core::Offset known_end(const EngineContext& context, const stream::Partition& partition) {
  const ActiveStream* active = context.active.find(partition.id);
  return active == nullptr ? partition.row->end : std::max(active->durable, partition.row->end);
}

std::vector<GroupLag> GroupCoordinator::lags(std::size_t most) const {
  std::vector<GroupLag> found;
  const stream::ViewPtr view = engine_.context().view();
  for (const ShardPtr& shard : shards_) {
    if (!shard || !shard->is_loaded || !is_mine(*shard)) continue;
    for (const auto& [name, group] : shard->ledger.groups()) {
      for (const auto& [place, offset] : group.offsets.committed()) {
        if (found.size() == most) return found;
        const stream::Partition one = partition_of(*view, offset);
        if (one.row == nullptr) continue;
        const core::Offset end = known_end(engine_.context(), one);
        const auto committed = static_cast<core::Offset>(std::max<std::int64_t>(offset.offset, 0));
        found.push_back({name, place.first, place.second, end > committed ? end - committed : 0});
      }
    }
  }
  return found;
}

/// Whether a member would miss the positions of that topic.
bool GroupCoordinator::wants_topic(const Entry& entry, const std::string& topic) {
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

ports::Task<kafka::OffsetDeleteAnswer> GroupCoordinator::forget_offsets(
    kafka::OffsetDeleteRequest request) {
  kafka::OffsetDeleteAnswer answer;
  const Found found = co_await look_up(request.group, false);
  answer.error = found.error;
  if (answer.error == ErrorCode::none && !found.entry) answer.error = ErrorCode::group_id_not_found;
  if (answer.error != ErrorCode::none) co_return answer;
  const Entry& entry = *found.entry;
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
  const auto done = co_await store(found.shard, std::move(whole));
  if (!done) answer = {ErrorCode::not_coordinator, {}};
  co_return answer;
}

ports::Task<std::vector<kafka::DeletedGroup>> GroupCoordinator::remove(kafka::GroupNames request) {
  std::vector<kafka::DeletedGroup> done;
  for (const std::string& name : request.groups) {
    const Found found = co_await look_up(name, false);
    ErrorCode error = found.error;
    if (error == ErrorCode::none && !found.entry) error = ErrorCode::group_id_not_found;
    if (error == ErrorCode::none && found.entry->has_members()) {
      error = ErrorCode::non_empty_group;
    }
    if (error == ErrorCode::none) {
      if (!co_await remove_group(found.shard, name)) error = ErrorCode::not_coordinator;
    }
    done.emplace_back(name, error);
  }
  co_return done;
}

}  // namespace drivers
