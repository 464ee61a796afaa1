#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "streams/model/producer/producer_table.h"
#include "tests/streams/sim/stream_client.h"

namespace sim {

enum class Deduplication { http, kafka, stream_seq };

inline std::string numbered_record(std::uint64_t number) {
  return std::to_string(number) + std::string(100, '.');
}

/// The request that stores record `number` at that offset, and has that sequence.
inline stream::AppendRequest numbered_request(StreamClient& client, const std::string& name,
                                              Deduplication kind, std::uint64_t number) {
  stream::AppendRequest request = client.request(name, numbered_record(number));
  request.expected_offset = number;
  if (kind == Deduplication::http) request.producer = {"producer", 0, number};
  if (kind == Deduplication::stream_seq) request.stream_seq = std::to_string(1'000'000 + number);
  if (kind == Deduplication::kafka) {
    request.producer = {stream::kafka_producer(7), 0, number};
    request.first_sequence = number;
  }
  return request;
}

/// The only producer of a stream. It resends the records that the stream has lost, and fails the
/// test if a record that is not stored counts as a duplicate.
struct ResendingProducer {
  std::string name;
  Deduplication kind;
  std::uint64_t next = 0;  // All earlier records are acknowledged.
  std::uint64_t appends = 0;
  std::optional<core::Offset> lost_from{};

  ports::Task<void> run(SimWorld& world, StreamAccess& cluster, StreamClient& client,
                        const bool& is_paused) {
    while (!testing::Test::HasFailure()) {
      co_await world.pass(std::chrono::milliseconds(world.random().below(200)));
      if (is_paused) continue;
      stream::AppendRequest request = numbered_request(client, name, kind, next);
      const auto reply = co_await cluster.append(std::move(request));
      if (reply) receive(*reply);
    }
  }

  void receive(const stream::AppendReply& reply) {
    using stream::AppendStatus;
    const core::Offset tail = reply.next_offset;
    if (reply.status == AppendStatus::appended || reply.status == AppendStatus::duplicate) {
      ASSERT_EQ(tail, next + 1) << name << ": an acknowledged record is not stored";
      appends += 1;
    } else {
      const bool is_misplaced =
          reply.status == AppendStatus::gap || reply.status == AppendStatus::wrong_offset;
      ASSERT_TRUE(is_misplaced && tail != next)
          << name << ": record " << next << " is refused with status "
          << static_cast<int>(reply.status);
      if (tail < next) lost_from = tail;
    }
    next = tail;
  }
};

}  // namespace sim
