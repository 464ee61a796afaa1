#include "streams/kafka/records/offset_service.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/ports/concurrency.h"
#include "streams/engine/read/time_search.h"
#include "streams/kafka/answer_errors.h"
#include "streams/kafka/for_each_partition.h"
#include "streams/kafka/kafka_errors.h"
#include "streams/kafka/leader_epochs.h"
#include "streams/model/rewind/rewinds.h"
#include "streams/model/state/retention.h"
#include "streams/model/topic.h"

namespace drivers {

using kafka::ErrorCode;
using Found = kafka::ListOffsetsAnswer::Partition;

namespace {

/// Returns the leader epoch that Fetch reports for the record at `offset`: 0 for a record that a
/// fork inherits, and the current epoch at the tail.
std::int32_t leader_epoch_at(const stream::StreamRow& row, core::Offset offset, core::Offset tail) {
  if (offset >= tail) return current_leader_epoch(row);
  return static_cast<std::int32_t>(raw(stream::epoch_at(row, offset).value_or(core::Epoch{})));
}

std::vector<core::Life> live_incarnations(const stream::View& view) {
  std::vector<core::Life> lives;
  for (const auto& [id, row] : view.nodes.rows) {
    if (!row.fenced) lives.push_back({id, row.epoch});
  }
  return lives;
}

}  // namespace

ports::Task<core::Result<Found>> OffsetService::offset_at(Engine::Confirmation confirmed,
                                                          std::string name, std::int64_t timestamp,
                                                          bool is_committed) {
  Found found;
  CO_TRY(const stream::StreamFacts facts, co_await engine_.facts_with(confirmed, name));
  const stream::ViewPtr now = engine_.view();
  const stream::StreamRow* row = now->find(facts.id);
  if (row == nullptr) co_return core::fail(core::Errc::not_found, "the stream was deleted");
  if (timestamp == kafka::kLatest) {
    core::Offset end = facts.tail;
    if (is_committed) {
      CO_TRY(end, co_await engine_.transactions().decided_end(name));
    }
    found.offset = static_cast<std::int64_t>(end);
    found.epoch = current_leader_epoch(*row);
    co_return found;
  }
  if (timestamp == kafka::kEarliest || timestamp == kafka::kEarliestLocal) {
    found.offset = static_cast<std::int64_t>(facts.start);
    found.epoch = leader_epoch_at(*row, facts.start, facts.tail);
    co_return found;
  }
  TimeSearch& times = engine_.times();
  auto search = timestamp == kafka::kLargestTime ? times.newest(name, facts)
                                                 : times.first_since(name, facts, timestamp);
  CO_TRY(const std::optional<TimedOffset> record, co_await std::move(search));
  if (!record) co_return found;
  found.offset = static_cast<std::int64_t>(record->offset);
  found.timestamp = record->timestamp;
  found.epoch = leader_epoch_at(*row, record->offset, facts.tail);
  co_return found;
}

ports::Task<Found> OffsetService::list_offset(Engine::Confirmation confirmed, std::string topic,
                                              kafka::ListOffsetsRequest::Partition wanted,
                                              bool is_committed) {
  Found one;
  const stream::ViewPtr now = engine_.view();
  const stream::Partition partition = stream::partition_of(*now, topic, wanted.index);
  if (partition.row == nullptr) {
    one.error = ErrorCode::unknown_topic_or_partition;
  } else if (wanted.timestamp < kafka::kEarliestLocal) {
    one.error = ErrorCode::unsupported_version;
  } else {
    co_await waits_.await_transfer(partition.id);
    auto found = co_await offset_at(confirmed, partition.row->name, wanted.timestamp, is_committed);
    if (found) one = *found;
    if (!found) one.error = kafka_error(found.error());
  }
  one.index = wanted.index;
  co_return one;
}

ports::Task<kafka::ListOffsetsAnswer> OffsetService::list_offsets(
    kafka::ListOffsetsRequest request) {
  const Engine::Confirmation confirmed = co_await engine_.confirm_ownership();
  const auto one = [this, confirmed, is_committed = request.is_committed](const std::string& topic,
                                                                          const auto& wanted) {
    return list_offset(confirmed, topic, wanted, is_committed);
  };
  co_return co_await for_each_partition<kafka::ListOffsetsAnswer>(std::move(request.topics), one);
}

ports::Task<kafka::LeaderEpochAnswer> OffsetService::leader_epoch(
    kafka::LeaderEpochRequest request) {
  kafka::LeaderEpochAnswer answer;
  const Engine::Confirmation confirmed = co_await engine_.confirm_ownership();
  for (const auto& topic : request.topics) {
    auto& told = answer.topics.emplace_back();
    told.name = topic.name;
    for (const auto& wanted : topic.partitions) {
      auto& one = told.partitions.emplace_back();
      one.index = wanted.index;
      const stream::ViewPtr before = engine_.view();
      const stream::Partition partition = stream::partition_of(*before, topic.name, wanted.index);
      if (partition.row == nullptr) {
        one.error = ErrorCode::unknown_topic_or_partition;
        continue;
      }
      co_await waits_.await_transfer(partition.id);
      const std::string name = partition.row->name;
      const auto facts = co_await engine_.facts_with(confirmed, name);
      if (!facts) {
        one.error = kafka_error(facts.error());
        continue;
      }
      // What is true of the owner alone is asked of the owner; this view is as new as its answer.
      const stream::ViewPtr now = engine_.view();
      const stream::StreamRow* row = now->find(facts->id);
      if (row == nullptr) {
        one.error = ErrorCode::unknown_topic_or_partition;
        continue;
      }
      // Of an epoch that is yet to come nobody can say where it ends: a consumer that names one has
      // read what was lost since.
      const bool is_known = wanted.epoch >= 0 && wanted.epoch <= current_leader_epoch(*row);
      if (!is_known) {
        const auto rewound = stream::last_rewound_end(*now, *row);
        if (wanted.epoch < 0 || !rewound) continue;
        // Without an end, the consumer would apply auto.offset.reset, which can skip records.
        one.epoch = current_leader_epoch(*row);
        one.end = static_cast<std::int64_t>(*rewound);
        continue;
      }
      one.epoch = wanted.epoch;
      one.end = static_cast<std::int64_t>(facts->tail);
      for (const stream::EpochStart& epoch : row->epochs) {
        if (static_cast<std::int64_t>(raw(epoch.epoch)) <= last_covered_epoch(*row, wanted.epoch)) {
          one.epoch = std::min(static_cast<std::int32_t>(raw(epoch.epoch)), wanted.epoch);
          continue;
        }
        one.end = static_cast<std::int64_t>(epoch.start);
        break;
      }
    }
  }
  co_return answer;
}

ports::Task<kafka::LeaderEpochAnswer> OffsetService::leader_epoch_for(
    KafkaConnection& connection, kafka::LeaderEpochRequest request) {
  kafka::LeaderEpochAnswer answer = co_await leader_epoch(std::move(request));
  bool has_error = false;
  for_each_error(answer, [&has_error](ErrorCode) { has_error = true; });
  if (!has_error || waits_.is_ending()) co_return answer;
  std::vector<core::Life> lives = live_incarnations(*engine_.view());
  if (lives == connection.lives_at_epoch_error) co_return answer;
  connection.lives_at_epoch_error = std::move(lives);
  const core::Time until = engine_.timers().now() + kEpochErrorDelay;
  co_await ports::first_of(waits_.until_end(), engine_.timers().sleep_until(until));
  co_return answer;
}

}  // namespace drivers
