#include <algorithm>
#include <utility>

#include "base/drivers/slice.h"
#include "streams/kafka/groups/group_coordinator.h"
#include "streams/model/features.h"

// What groups have consumed: committed, told, and forgotten with what it was a position in.

namespace drivers {

using kafka::ErrorCode;

namespace {

constexpr std::size_t kMostMetadata = 4096;
// Of a slice: looking up a partition by its name.
constexpr std::size_t kStepsPerPosition = 2;

}  // namespace

ErrorCode GroupCoordinator::may_commit(Entry& entry,
                                       const kafka::OffsetCommitRequest& request) const {
  if (entry.consumers) return error_of(check_commit(*entry.consumers, request));
  return error_of(entry.group.commit(request.member, request.instance, request.generation, now()));
}

/// Stores committed or staged offsets. The group does not expire while they are in flight.
ports::Task<core::Result<void>> GroupCoordinator::store_offsets(Found found,
                                                                stream::GroupRecord record) {
  found.entry->used_ms = std::max(found.entry->used_ms, wall_now());
  found.entry->commits_in_flight += 1;
  const auto done = co_await store(found.shard, std::move(record));
  found.entry->commits_in_flight -= 1;
  co_return done;
}

ports::Task<kafka::OffsetCommitAnswer> GroupCoordinator::commit(
    kafka::OffsetCommitRequest request) {
  const bool is_alone = request.generation < 0;  // It assigns partitions itself.
  const Found found = co_await look_up(request.group, is_alone);
  note_if_lost(found, request.group);
  ErrorCode error = found.error;
  if (error == ErrorCode::none && !found.entry) error = ErrorCode::illegal_generation;
  if (error == ErrorCode::none && found.shard->evicted.contains(request.member)) {
    error = ErrorCode::unknown_member_id;
  }
  if (error == ErrorCode::none) error = may_commit(*found.entry, request);
  stream::StoredCommit record{request.group, {}, wall_now()};
  kafka::OffsetCommitAnswer answer = answer_to(request, error, record.offsets);
  if (error != ErrorCode::none || record.offsets.empty()) co_return answer;
  stream::GroupRecord whole = std::move(record);
  const auto done = co_await store_offsets(found, std::move(whole));
  if (!done) fail_all(answer, ErrorCode::not_coordinator);
  co_return answer;
}

kafka::OffsetCommitAnswer GroupCoordinator::answer_to(
    const kafka::OffsetCommitRequest& request, ErrorCode error,
    std::vector<stream::StoredOffset>& offsets) const {
  kafka::OffsetCommitAnswer answer;
  const stream::ViewPtr view = engine_.context().view();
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

stream::Partition GroupCoordinator::partition_of(const stream::View& view,
                                                 const stream::StoredOffset& offset) {
  const stream::Partition found = stream::partition_of(view, offset.topic, offset.partition);
  const bool is_same = offset.stream == 0 || offset.stream == raw(found.id);
  return is_same ? found : stream::Partition();
}

void GroupCoordinator::fail_all(kafka::OffsetCommitAnswer& answer, ErrorCode error) {
  for (auto& topic : answer.topics) {
    for (auto& [index, result] : topic.partitions) result = error;
  }
}

ports::Task<kafka::OffsetFetchAnswer> GroupCoordinator::offsets(kafka::OffsetFetchRequest request) {
  kafka::OffsetFetchAnswer answer;
  for (const auto& wanted : request.groups) {
    auto& told = answer.groups.emplace_back();
    told.id = wanted.id;
    const Found found = co_await look_up(wanted.id, false);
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
                          partition_of(*engine_.context().view(), known->second).row != nullptr;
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
        if (partition_of(*engine_.context().view(), offset).row == nullptr) continue;
        if (told.topics.empty() || told.topics.back().name != place.first) {
          told.topics.push_back({place.first, {}});
        }
        told.topics.back().partitions.push_back(tell(place.first, place.second));
      }
    }
  }
  co_return answer;
}

/// Positions in partitions that are gone go, too, and with the last of them a group that nobody is
/// in. Whoever deletes a topic does not know of its groups, and may die before it could tell them.
ports::Task<void> GroupCoordinator::forget_leftovers(ShardPtr shard) {
  const std::map<std::string, EntryPtr> entries = shard->entries;
  Slice slice(engine_.context().ports.executor);
  for (const auto& [name, entry] : entries) {
    if (!is_listed(*shard, *entry)) continue;
    stream::StoredCommit leftovers{name, {}, entry->used_ms};
    const stream::ViewPtr view = engine_.context().view();
    const auto& committed = shard->ledger.offsets(name).committed();
    for (const auto& [place, offset] : committed) {
      if (partition_of(*view, offset).row != nullptr) continue;
      stream::StoredOffset gone = offset;
      gone.offset = stream::StoredOffset::kNone;
      gone.metadata.clear();
      leftovers.offsets.push_back(std::move(gone));
    }
    const std::size_t steps = 1 + committed.size() * kStepsPerPosition;
    if (!leftovers.offsets.empty()) {
      stream::GroupRecord record = std::move(leftovers);
      if (!co_await store(shard, std::move(record))) co_return;  // In a later round.
      const stream::GroupOffsets& rest = shard->ledger.offsets(name);
      const bool is_over =
          rest.committed().empty() && !rest.has_transactions() && is_deserted(*entry);
      if (is_over && is_listed(*shard, *entry)) co_await remove_group(shard, name);
    }
    if (slice.is_full(steps)) co_await slice.pause();
    if (shard->is_gone) co_return;
  }
}

/// From here on the group is another one, whoever comes while the log is told.
ports::Task<core::Result<void>> GroupCoordinator::remove_group(ShardPtr shard, std::string name) {
  const auto removed = shard->entries.extract(name);
  shard->lost_groups.erase(name);
  stream::GroupRecord removal = stream::StoredRemoval{name};
  const auto done = co_await store(shard, std::move(removal));
  if (!done && !removed.empty()) shard->entries.try_emplace(name, removed.mapped());
  co_return done;
}

}  // namespace drivers
