#include "streams/kafka/groups/group_commits.h"

#include <algorithm>
#include <utility>

#include "streams/model/features.h"

namespace drivers {

using kafka::ErrorCode;

namespace {

constexpr std::size_t kMostMetadata = 4096;

}  // namespace

ErrorCode GroupCommits::may_commit(GroupEntry& entry,
                                   const kafka::OffsetCommitRequest& request) const {
  if (entry.consumers) return error_of(check_commit(*entry.consumers, request));
  return error_of(
      entry.group.commit(request.member, request.instance, request.generation, shards_.now()));
}

/// Stores committed or staged offsets. The group does not expire while they are in flight.
ports::Task<core::Result<void>> GroupCommits::store_offsets(FoundGroup found,
                                                            stream::GroupRecord record) {
  found.entry->used_ms = std::max(found.entry->used_ms, shards_.wall_now());
  found.entry->commits_in_flight += 1;
  const auto done = co_await shards_.store(found.shard, std::move(record));
  found.entry->commits_in_flight -= 1;
  co_return done;
}

ports::Task<kafka::OffsetCommitAnswer> GroupCommits::commit(kafka::OffsetCommitRequest request) {
  const bool is_alone = request.generation < 0;  // It assigns partitions itself.
  const FoundGroup found = co_await shards_.look_up(request.group, is_alone);
  note_if_lost(found, request.group);
  ErrorCode error = found.error;
  if (error == ErrorCode::none && !found.entry) error = ErrorCode::illegal_generation;
  if (error == ErrorCode::none && found.shard->evicted.contains(request.member)) {
    error = ErrorCode::unknown_member_id;
  }
  if (error == ErrorCode::none) error = may_commit(*found.entry, request);
  stream::StoredCommit record{request.group, {}, shards_.wall_now()};
  kafka::OffsetCommitAnswer answer = answer_to(request, error, record.offsets);
  if (error != ErrorCode::none || record.offsets.empty()) co_return answer;
  stream::GroupRecord whole = std::move(record);
  const auto done = co_await store_offsets(found, std::move(whole));
  if (!done) fail_all(answer, ErrorCode::not_coordinator);
  co_return answer;
}

kafka::OffsetCommitAnswer GroupCommits::answer_to(
    const kafka::OffsetCommitRequest& request, ErrorCode error,
    std::vector<stream::StoredOffset>& offsets) const {
  kafka::OffsetCommitAnswer answer;
  const stream::ViewPtr view = engine_.view();
  const bool keeps_streams = view->nodes.cluster.supports(stream::feature::kConsumerGroups);
  for (const auto& topic : request.topics) {
    auto& told = answer.topics.emplace_back();
    told.name = topic.name;
    for (const auto& one : topic.partitions) {
      const stream::Partition partition = stream::partition_of(*view, topic.name, one.index);
      ErrorCode outcome = error;
      if (outcome != ErrorCode::none) {
        // Of the group, and so of all.
      } else if (one.metadata.size() > kMostMetadata) {
        outcome = ErrorCode::offset_metadata_too_large;
      } else if (partition.row == nullptr) {
        outcome = ErrorCode::unknown_topic_or_partition;
      }
      told.partitions.emplace_back(one.index, outcome);
      if (outcome != ErrorCode::none) continue;
      offsets.push_back({topic.name, one.index, one.offset, one.leader_epoch, one.metadata,
                         keeps_streams ? raw(partition.id) : 0});
      // A member has joined since the last rewind, and may repeat an old epoch with new offsets.
      if (request.generation < 0) stream::correct_by_leader_epoch(*view, offsets.back());
    }
  }
  return answer;
}

void GroupCommits::fail_all(kafka::OffsetCommitAnswer& answer, ErrorCode error) {
  for (auto& topic : answer.topics) {
    for (auto& [index, result] : topic.partitions) result = error;
  }
}

ports::Task<kafka::OffsetFetchAnswer> GroupCommits::offsets(kafka::OffsetFetchRequest request) {
  kafka::OffsetFetchAnswer answer;
  for (const auto& wanted : request.groups) {
    auto& told = answer.groups.emplace_back();
    told.id = wanted.id;
    const FoundGroup found = co_await shards_.look_up(wanted.id, false);
    told.error = found.error;
    if (found.error != ErrorCode::none) continue;
    // Positions never go back: nobody else has taken over since.
    if (!co_await engine_.facts(found.shard->stream) || found.shard->is_gone) {
      told.error = ErrorCode::not_coordinator;
      continue;
    }
    const bool says_who = wanted.epoch >= 0 || !wanted.member.empty();
    if (says_who && found.entry && found.entry->consumers) {
      told.error = error_of(found.entry->consumers->check(wanted.member, wanted.epoch));
      if (told.error != ErrorCode::none) continue;
    }
    const stream::GroupOffsets& stored = found.shard->ledger.offsets(wanted.id);
    const auto tell = [&](const std::string& topic, std::int32_t index) {
      kafka::OffsetFetchAnswer::Partition one;
      one.index = index;
      if (request.wants_stable && stored.is_staged({topic, index})) {
        one.error = ErrorCode::unstable_offset_commit;
        return one;
      }
      const auto known = stored.committed().find({topic, index});
      const bool counts = known != stored.committed().end() &&
                          committed_partition(*engine_.view(), known->second).row != nullptr;
      if (!counts) return one;
      one.offset = known->second.offset;
      one.leader_epoch = known->second.leader_epoch;
      one.metadata = known->second.metadata;
      return one;
    };
    if (wanted.topics) {
      for (const auto& topic : *wanted.topics) {
        auto& named = told.topics.emplace_back();
        named.name = topic.name;
        for (const std::int32_t index : topic.partitions) {
          named.partitions.push_back(tell(topic.name, index));
          prevent_reset(*found.shard, wanted.id, topic.name, named.partitions.back());
        }
      }
    } else {
      for (const auto& [place, offset] : stored.committed()) {
        if (committed_partition(*engine_.view(), offset).row == nullptr) continue;
        if (told.topics.empty() || told.topics.back().name != place.first) {
          told.topics.push_back({place.first, {}});
        }
        told.topics.back().partitions.push_back(tell(place.first, place.second));
      }
    }
  }
  co_return answer;
}

stream::GroupError GroupCommits::check_commit(const stream::ConsumerGroup& group,
                                              const kafka::OffsetCommitRequest& request) const {
  const stream::GroupError error = group.check(request.member, request.generation);
  if (error != stream::GroupError::stale_epoch) return error;
  stream::TopicWishes wishes;
  for (const auto& topic : request.topics) wishes.names.insert(topic.name);
  const stream::FoundTopics found = shards_.finder()(wishes);
  stream::GroupParts parts;
  for (const auto& topic : request.topics) {
    const auto shape = found.shapes.find(topic.name);
    if (shape == found.shapes.end()) return error;
    for (const auto& one : topic.partitions) parts.insert({shape->second.id, one.index});
  }
  const bool is_owner = group.has_owned_since(request.member, request.generation, parts);
  return is_owner ? stream::GroupError::none : error;
}

/// A consumer that gets no offset, or a trimmed one, may reset to the end and skip records.
void GroupCommits::prevent_reset(const GroupShard& shard, const std::string& group,
                                 const std::string& topic,
                                 kafka::OffsetFetchAnswer::Partition& fetched) const {
  const auto kept = std::chrono::duration_cast<std::chrono::milliseconds>(offsets_kept_);
  if (!shard.lost_groups.contains(group) &&
      !shard.lost.may_lack_offsets(engine_.now(), kept.count()))
    return;
  const stream::ViewPtr view = engine_.view();
  const stream::StreamRow* row = stream::partition_of(*view, topic, fetched.index).row;
  if (row == nullptr || fetched.error != kafka::ErrorCode::none) return;
  if (fetched.offset >= static_cast<std::int64_t>(row->start)) return;
  fetched.offset = static_cast<std::int64_t>(row->start);
  fetched.leader_epoch = -1;
}

}  // namespace drivers
