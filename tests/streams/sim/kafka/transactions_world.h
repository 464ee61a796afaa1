#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/kafka/groups/group_coordinator.h"
#include "streams/kafka/kafka_handler.h"
#include "streams/kafka/transactions/transaction_coordinator.h"
#include "streams/model/record/gather.h"
#include "streams/model/record/marker.h"
#include "streams/node/topics/committed_streams.h"
#include "tests/streams/sim/stream_node_world.h"

namespace sim {

using kafka::ErrorCode;

/// What one process of a node serves Kafka's clients with, without their bytes.
struct KafkaFront {
  KafkaFront(drivers::Engine& engine, std::uint64_t seed, drivers::GroupOptions options = {})
      : service(engine, drivers::KafkaOptions{}),
        groups(engine, options, core::Random(seed)),
        transactions(engine, groups),
        committed(engine) {}

  drivers::KafkaService service;
  drivers::GroupCoordinator groups;
  drivers::TransactionCoordinator transactions;
  drivers::CommittedStreams committed;
};

/// One record of a producer's transaction.
inline std::string transactional_batch(const kafka::TransactionalProducer& who, std::int32_t first,
                                       std::string_view value, bool is_transactional = true) {
  std::string bytes = stream::frame_batch({&value, 1}, 1'700'000'000'000).bytes;
  if (is_transactional) core::store_be(bytes.data() + 21, stream::kTransactionalBit);
  core::store_be(bytes.data() + 43, who.id);
  core::store_be(bytes.data() + 51, who.epoch);
  core::store_be(bytes.data() + 53, first);
  core::store_be(bytes.data() + 17, core::crc32c(std::string_view(bytes).substr(21)));
  return bytes;
}

/// What a consumer of committed records keeps of an answer, as all clients do it; moves `position`.
inline std::vector<std::string> committed_in(const kafka::FetchAnswer::Partition& partition,
                                             std::int64_t& position) {
  std::vector<std::string> values;
  std::set<std::int64_t> dropped;
  const auto aborted = partition.aborted.value_or(std::vector<kafka::AbortedTransaction>());
  auto next = aborted.begin();
  for (const core::Bytes& some : partition.records) {
    for (std::string_view rest = some.view(); !rest.empty();) {
      const stream::BatchHeader header = stream::peek_batch(rest).value();
      const std::string_view batch = rest.substr(0, header.size);
      rest.remove_prefix(header.size);
      const auto end = static_cast<std::int64_t>(header.end);
      for (; next != aborted.end() && next->first < end; ++next) dropped.insert(next->producer);
      if (const auto marker = stream::read_marker(batch)) {
        if (!marker->commits) dropped.erase(marker->producer);
      } else if (!stream::is_transactional(batch) || !dropped.contains(header.producer)) {
        auto reader = stream::RecordReader::open(batch).value();
        for (stream::Record record; reader.next(record);) {
          if (static_cast<std::int64_t>(record.offset) < position) continue;
          values.emplace_back(record.value.value_or(""));
        }
      }
      position = std::max(position, end);
    }
  }
  return values;
}

inline kafka::FetchRequest fetch_of(const std::string& topic, std::int64_t offset,
                                    bool is_committed) {
  kafka::FetchRequest request;
  request.is_committed = is_committed;
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic;
  wanted.partitions.push_back({.index = 0, .offset = offset, .max_bytes = 300});
  return request;
}

}  // namespace sim
