#include <algorithm>
#include <utility>

#include "drivers/kafka/kafka_service.h"
#include "stream/record/plain_batch.h"

namespace drivers {

using kafka::ErrorCode;
using Found = kafka::ListOffsetsAnswer::Partition;

namespace {

constexpr std::size_t kSearchBytes = 1u << 20;

/// The first record of the slices, from `from` on, that is not older than `time`.
std::optional<std::pair<core::Offset, core::WallMs>> first_since(
    const std::vector<stream::BatchSlice>& slices, core::Offset from, core::WallMs time) {
  for (const stream::BatchSlice& slice : slices) {
    std::string_view rest = slice.batches.view();
    while (!rest.empty()) {
      const auto header = stream::peek_batch(rest);
      if (!header) return std::nullopt;
      if (header->base >= slice.end) break;
      const std::string_view batch = rest.substr(0, header->size);
      rest.remove_prefix(header->size);
      if (header->max_timestamp < time) continue;
      const auto plain = stream::PlainBatch::open(batch);
      // Of one that cannot be unpacked its first record stands for all.
      if (!plain) return std::pair(std::max(header->base, from), header->max_timestamp);
      stream::RecordReader reader = plain->records();
      for (stream::Record record; reader.next(record);) {
        const bool is_it = record.timestamp >= time && record.offset >= from;
        if (is_it && record.offset < slice.end) return std::pair(record.offset, record.timestamp);
      }
    }
  }
  return std::nullopt;
}

/// Where to begin to look for records that are not older than `time`: what comes before is.
core::Offset search_from(const stream::StreamRow& row, core::WallMs time) {
  for (const stream::Extent& extent : row.extents) {
    if (extent.newest_ms >= time) return std::max(extent.base, row.start);
  }
  return std::max(row.end, row.start);
}

}  // namespace

ports::Task<core::Result<Found>> KafkaService::offset_at(std::string name, std::int64_t timestamp,
                                                         bool is_committed) {
  Found found;
  CO_TRY(const stream::StreamFacts facts, co_await engine_.facts(name));
  const stream::ViewPtr now = view();
  const stream::StreamRow* row = now->find(facts.id);
  if (row == nullptr) co_return core::fail(core::Errc::not_found, "the stream was deleted");
  found.epoch = static_cast<std::int32_t>(raw(row->epoch));
  if (timestamp == kafka::kLatest) {
    core::Offset end = facts.tail;
    if (is_committed) {
      CO_TRY(end, co_await engine_.decided_end(name));
    }
    found.offset = static_cast<std::int64_t>(end);
    co_return found;
  }
  if (timestamp == kafka::kEarliest || timestamp == kafka::kEarliestLocal) {
    found.offset = static_cast<std::int64_t>(facts.start);
    co_return found;
  }
  const bool is_largest = timestamp == kafka::kLargestTime;
  stream::ReadRequest request;
  request.name = name;
  request.from = stream::ReadStart::offset;
  request.offset = is_largest || row->fork ? facts.start : search_from(*row, timestamp);
  request.max_bytes = kSearchBytes;
  request.at_ms = wall_now();
  while (request.offset < facts.tail) {
    CO_TRY(const stream::ReadReply read, co_await engine_.read(request));
    if (read.status != stream::ReadStatus::ok || read.next <= request.offset) break;
    core::WallMs least = is_largest ? found.timestamp + 1 : timestamp;
    auto first = first_since(read.slices, request.offset, least);
    while (is_largest && first) {
      found.offset = static_cast<std::int64_t>(first->first);
      found.timestamp = first->second;
      least = found.timestamp + 1;
      first = first_since(read.slices, request.offset, least);
    }
    if (!is_largest && first) {
      found.offset = static_cast<std::int64_t>(first->first);
      found.timestamp = first->second;
      break;
    }
    request.offset = read.next;
  }
  co_return found;
}

ports::Task<kafka::ListOffsetsAnswer> KafkaService::list_offsets(
    kafka::ListOffsetsRequest request) {
  kafka::ListOffsetsAnswer answer;
  for (const auto& topic : request.topics) {
    auto& told = answer.topics.emplace_back();
    told.name = topic.name;
    for (const auto& wanted : topic.partitions) {
      Found one;
      const stream::ViewPtr now = view();
      const stream::Partition partition = stream::partition_of(*now, topic.name, wanted.index);
      if (partition.row == nullptr) {
        one.error = ErrorCode::unknown_topic_or_partition;
      } else if (wanted.timestamp < kafka::kEarliestLocal) {
        one.error = ErrorCode::unsupported_version;
      } else {
        auto found =
            co_await offset_at(partition.row->name, wanted.timestamp, request.is_committed);
        if (found) {
          one = *found;
        } else {
          one.error = kafka_error(found.error());
        }
      }
      one.index = wanted.index;
      told.partitions.push_back(one);
    }
  }
  co_return answer;
}

ports::Task<kafka::LeaderEpochAnswer> KafkaService::leader_epoch(
    kafka::LeaderEpochRequest request) {
  kafka::LeaderEpochAnswer answer;
  for (const auto& topic : request.topics) {
    auto& told = answer.topics.emplace_back();
    told.name = topic.name;
    for (const auto& wanted : topic.partitions) {
      auto& one = told.partitions.emplace_back();
      one.index = wanted.index;
      const stream::ViewPtr before = view();
      const stream::Partition partition = stream::partition_of(*before, topic.name, wanted.index);
      if (partition.row == nullptr) {
        one.error = ErrorCode::unknown_topic_or_partition;
        continue;
      }
      const std::string name = partition.row->name;
      const auto facts = co_await engine_.facts(name);
      if (!facts) {
        one.error = kafka_error(facts.error());
        continue;
      }
      // What is true of the owner alone is asked of the owner; this view is as new as its answer.
      const stream::ViewPtr now = view();
      const stream::StreamRow* row = now->find(facts->id);
      if (row == nullptr) {
        one.error = ErrorCode::unknown_topic_or_partition;
        continue;
      }
      // Of an epoch that is yet to come nobody can say where it ends: a consumer that names one has
      // read what was lost since.
      const bool is_known =
          wanted.epoch >= 0 && wanted.epoch <= static_cast<std::int64_t>(raw(row->epoch));
      if (!is_known) continue;
      one.epoch = wanted.epoch;
      one.end = static_cast<std::int64_t>(facts->tail);
      for (const stream::EpochStart& epoch : row->epochs) {
        if (static_cast<std::int64_t>(raw(epoch.epoch)) <= wanted.epoch) {
          one.epoch = static_cast<std::int32_t>(raw(epoch.epoch));
          continue;
        }
        one.end = static_cast<std::int64_t>(epoch.start);
        break;
      }
    }
  }
  co_return answer;
}

}  // namespace drivers
