#include "streams/kafka/groups/consumer_groups.h"

#include <algorithm>
#include <utility>

#include "streams/model/features.h"

// Groups whose partitions the server shares out. What a member is told is stored first: whoever
// coordinates next goes on with the same members, epochs and shares.

namespace drivers {

using kafka::ErrorCode;
using stream::ConsumerBeat;
using stream::ConsumerGroup;
using stream::GroupError;

namespace {

// While a member waits for partitions, or is to give some up.
constexpr std::chrono::milliseconds kQuickBeat(500);
constexpr core::Time kTopicsLook = std::chrono::seconds(1);
// Patterns are tried on the names of all topics.
constexpr core::Time kPatternsLook = std::chrono::seconds(10);

stream::GroupParts parts_of(const std::vector<kafka::IdentifiedPartitions>& topics) {
  stream::GroupParts parts;
  for (const auto& [topic, partitions] : topics) {
    for (const std::int32_t index : partitions) parts.insert({{topic.high, topic.low}, index});
  }
  return parts;
}

std::vector<kafka::IdentifiedPartitions> told_of(const stream::GroupParts& parts) {
  std::vector<kafka::IdentifiedPartitions> topics;
  for (const auto& [id, index] : parts) {
    const kafka::Uuid topic{id.first, id.second};
    if (topics.empty() || topics.back().topic != topic) topics.push_back({topic, {}});
    topics.back().partitions.push_back(index);
  }
  return topics;
}

ConsumerBeat beat_of(kafka::ConsumerHeartbeatRequest request, GroupClient client) {
  ConsumerBeat beat;
  beat.member = std::move(request.member);
  beat.epoch = request.epoch;
  beat.instance = std::move(request.instance);
  beat.client_id = std::move(client.id);
  beat.client_host = std::move(client.host);
  if (request.rebalance_ms) {
    beat.rebalance_timeout = std::chrono::milliseconds(*request.rebalance_ms);
  }
  beat.topics = std::move(request.topics);
  if (request.pattern) beat.pattern = {std::move(*request.pattern), std::move(request.readable)};
  beat.assignor = std::move(request.assignor);
  if (request.owned) beat.owned = parts_of(*request.owned);
  return beat;
}

/// Call before the group processes the heartbeat.
void track_eviction(const FoundGroup& found, const kafka::ConsumerHeartbeatRequest& request) {
  if (!found.shard || found.shard->rewinds == 0 || request.epoch == stream::ConsumerBeat::kJoins)
    return;
  const bool leaves = request.epoch < stream::ConsumerBeat::kJoins;
  const bool is_known = found.entry && found.entry->consumers &&
                        found.entry->consumers->members().contains(request.member);
  if (!leaves && !is_known) {
    found.shard->evicted.add(request.member);
  } else if (leaves || (request.owned && !request.owned->empty())) {
    found.shard->evicted.remove(request.member);
  }
}

}  // namespace

ports::Task<kafka::ConsumerHeartbeatAnswer> ConsumerGroups::beat(
    kafka::ConsumerHeartbeatRequest request, GroupClient client) {
  kafka::ConsumerHeartbeatAnswer answer;
  const bool joins = request.epoch == ConsumerBeat::kJoins;
  const auto supported = engine_.view()->nodes.cluster.require(stream::feature::kConsumerGroups);
  if (!supported) {
    answer.error = ErrorCode::unsupported_version;
    answer.message = supported.error().context;
    co_return answer;
  }
  const FoundGroup found = co_await shards_.look_up(request.group, joins);
  note_if_lost(found, request.group);
  track_eviction(found, request);
  answer.error = found.error;
  if (found.error == ErrorCode::none && !found.entry) answer.error = ErrorCode::unknown_member_id;
  if (answer.error != ErrorCode::none) co_return answer;
  GroupEntry& entry = *found.entry;
  if (!entry.consumers && (!joins || entry.has_members())) {
    answer.error = joins ? ErrorCode::group_id_not_found : ErrorCode::unknown_member_id;
    answer.message = "the group has members that use the classic protocol";
    co_return answer;
  }
  if (joins && request.member.empty()) request.member = new_member_id(random_, client.id);
  answer.member = request.member;
  const ConsumerBeat heartbeat = beat_of(std::move(request), std::move(client));
  const stream::ConsumerTimes times = shards_.times_of(entry.group.name());
  // An invalid request must not change the group's protocol.
  if (!entry.consumers && stream::check_beat(heartbeat).error == GroupError::none) {
    entry.become_consumers(found.shard->ledger.find(entry.group.name()), times.session,
                           shards_.now());
  }
  if (entry.consumers) entry.consumers->set_session(times.session);
  const auto verdict = entry.consumers
                           ? entry.consumers->beat(heartbeat, shards_.finder(), shards_.now())
                           : stream::check_beat(heartbeat);
  answer.error = error_of(verdict.error);
  answer.message = verdict.why;
  answer.epoch = verdict.epoch;
  const auto interval =
      verdict.is_settled ? times.heartbeat : std::min(times.heartbeat, kQuickBeat);
  answer.interval_ms = static_cast<std::int32_t>(interval.count());
  if (verdict.assigned) answer.assigned = told_of(*verdict.assigned);
  if (!entry.consumers) co_return answer;
  if (co_await settle(found.shard, found.entry)) co_return answer;
  kafka::ConsumerHeartbeatAnswer failed;
  failed.error = ErrorCode::not_coordinator;
  co_return failed;
}

/// Returns once everything is stored that the group's members may have been told. What several of
/// them change meanwhile is one record.
ports::Task<bool> ConsumerGroups::settle(GroupShardPtr shard, GroupEntryPtr entry) {
  const std::shared_ptr<ConsumerGroup> group = entry->consumers;
  const std::uint64_t wanted = group->version();
  while (!group->is_stored(wanted)) {
    if (shard->is_gone) co_return false;
    // The group was empty and has been deleted; another record would recreate it.
    if (!shard->contains(*entry)) co_return true;
    if (entry->is_storing) {
      co_await entry->moved.wait();
      continue;
    }
    entry->is_storing = true;
    const std::uint64_t version = group->version();
    stream::GroupRecord record = group->changes(shards_.wall_now());
    const auto done = co_await shards_.store(shard, std::move(record));
    entry->is_storing = false;
    if (done) group->note_stored(version);
    entry->moved.notify_all();
    if (!done) co_return false;
  }
  co_return true;
}

ports::Task<void> ConsumerGroups::look_after(GroupShardPtr shard, GroupEntryPtr entry) {
  ConsumerGroup& group = *entry->consumers;
  group.tick(shards_.now());
  if (shards_.now() >= entry->topics_look) {
    group.look_at_topics(shards_.finder());
    entry->topics_look = shards_.now() + (group.has_patterns() ? kPatternsLook : kTopicsLook);
  }
  (void)co_await settle(shard, entry);
}

ports::Task<std::vector<kafka::DescribedConsumerGroup>> ConsumerGroups::describe_consumers(
    kafka::GroupNames request) {
  std::vector<kafka::DescribedConsumerGroup> all;
  for (const std::string& name : request.groups) {
    auto& told = all.emplace_back();
    told.id = name;
    const FoundGroup found = co_await shards_.look_up(name, false);
    told.error = found.error;
    if (found.error != ErrorCode::none) continue;
    if (!found.entry || !found.entry->consumers) {
      told.error = ErrorCode::group_id_not_found;
      told.message = found.entry ? "the group uses the classic protocol" : "";
      continue;
    }
    const ConsumerGroup& group = *found.entry->consumers;
    told.state = found.entry->state_name();
    told.epoch = group.epoch();
    told.assignor = group.assignor();
    std::map<kafka::Uuid, std::string> names;
    for (const auto& [topic, shape] : group.topics().shapes) {
      names[{shape.id.first, shape.id.second}] = topic;
    }
    const auto named = [&names](const stream::GroupParts& parts) {
      std::vector<kafka::DescribedConsumerGroup::Partitions> topics;
      for (auto& [topic, partitions] : told_of(parts)) {
        topics.push_back({topic, names[topic], std::move(partitions)});
      }
      return topics;
    };
    for (const auto& [id, member] : group.members()) {
      told.members.push_back({.id = id,
                              .instance = member.instance,
                              .epoch = member.epoch,
                              .client_id = member.client_id,
                              .client_host = member.client_host,
                              .topics = member.topics,
                              .pattern = member.pattern.text,
                              .assigned = named(member.assigned),
                              .target = named(member.target)});
    }
  }
  co_return all;
}

}  // namespace drivers
