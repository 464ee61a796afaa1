#include "streams/model/record/plain_batch.h"
#include "tests/streams/model/record/packed_batch.h"
#include "tests/streams/sim/kafka/kafka_world.h"

// Forks that HTTP made of a topic's partition, as consumers of Kafka see them.

namespace sim {
namespace {

using kafka::ErrorCode;

class KafkaForksTest : public KafkaTest {
 protected:
  void fork(const std::string& name, const std::string& source, core::Offset offset) {
    stream::CreateRequest request;
    request.name = name;
    request.at_ms = timers.wall_now();
    request.fork = stream::ForkRequest{.source = source, .offset = offset};
    const auto made = world.run(kClient, node.create(request));
    ASSERT_TRUE(made) << made.error().context;
    ASSERT_EQ(made->status, stream::CreateStatus::created);
  }
  /// The headers of all batches, as one consumer gets them.
  std::vector<stream::BatchHeader> batches_of(const std::string& topic) {
    std::vector<stream::BatchHeader> all;
    for (std::int64_t position = 0;;) {
      const auto fetched = fetch(topic, position);
      EXPECT_EQ(fetched.error, ErrorCode::none);
      if (fetched.records.empty()) return all;
      for (const core::Bytes& some : fetched.records) {
        for (std::string_view rest = some.view(); !rest.empty();) {
          const auto header = stream::inspect_batch(rest);
          EXPECT_TRUE(header) << header.error().context;
          if (!header) return all;
          all.push_back(*header);
          rest.remove_prefix(header->size);
        }
      }
      position = static_cast<std::int64_t>(all.back().end);
    }
  }
  /// The values of all records, with a space behind each.
  std::string values_of(const std::string& topic) {
    std::string all;
    const auto fetched = fetch(topic, 0);
    for (const core::Bytes& some : fetched.records) {
      for (std::string_view rest = some.view(); !rest.empty();) {
        const auto batch = stream::PlainBatch::open(rest);
        EXPECT_TRUE(batch) << batch.error().context;
        if (!batch) return all;
        stream::RecordReader reader = batch->records();
        for (stream::Record record; reader.next(record);) {
          all += std::string(record.value.value_or("")) + " ";
        }
        rest.remove_prefix(stream::peek_batch(rest)->size);
      }
    }
    return all;
  }
  kafka::LeaderEpochAnswer::Partition end_of(const std::string& topic, std::int32_t epoch) {
    kafka::LeaderEpochRequest request;
    request.topics.push_back({topic, {{0, -1, epoch}}});
    return world.run(kNode, service->offsets.leader_epoch(std::move(request)))
        .topics.at(0)
        .partitions.at(0);
  }
};

TEST_F(KafkaForksTest, AForkPointWithinACompressedBatchCutsIt) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  ASSERT_EQ(produce("t", stream::gzipped(batch(5))).error, ErrorCode::none);
  fork("f", "t/0", 3);
  ASSERT_EQ(produce("f", batch(2)).base_offset, 3);
  for (int round = 0; round < 2; ++round) {
    const auto batches = batches_of("f");
    ASSERT_EQ(batches.size(), 2U);
    EXPECT_EQ(batches[0].records, 3U);
    EXPECT_EQ(batches[0].end, 3U);
    EXPECT_EQ(batches[1].base, 3U);
    EXPECT_EQ(values_of("f"), "value value value value value ");
    world.run_for(seconds(2));  // From data objects, too.
    restart();
  }
}

// Consumers take an epoch that goes back for records that were lost.
TEST_F(KafkaForksTest, WhatIsInheritedIsOfAnEarlierEpochThanTheForksOwnRecords) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  for (int life = 0; life < 3; ++life) {
    ASSERT_EQ(produce("t", batch(2)).error, ErrorCode::none);
    restart();
  }
  fork("f", "t/0", 6);
  fork("g", "f", 4);
  for (const auto& [topic, point] : {std::pair("f", 6), std::pair("g", 4)}) {
    ASSERT_EQ(produce(topic, batch(1)).base_offset, point);
    core::Epoch newest{};
    for (const stream::BatchHeader& one : batches_of(topic)) {
      EXPECT_GE(one.epoch, newest) << topic << " at offset " << one.base;
      newest = one.epoch;
      const auto told = end_of(topic, static_cast<std::int32_t>(raw(one.epoch)));
      EXPECT_EQ(told.epoch, static_cast<std::int32_t>(raw(one.epoch)));
      EXPECT_GE(told.end, static_cast<std::int64_t>(one.end)) << "else it seems to be lost";
    }
    EXPECT_EQ(end_of(topic, 0).end, point);
  }
}

TEST_F(KafkaForksTest, ABatchThatIsDamagedIsNamedWithItsPartitionAndOffset) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  ASSERT_EQ(produce("t", batch(3)).error, ErrorCode::none);
  ASSERT_TRUE(world.run_until([this] { return node.engine()->context().active.dirty().empty(); },
                              seconds(60)));
  restart();
  std::vector<std::string> lines;
  node.engine()->context().log_line = [&lines](const std::string& line) { lines.push_back(line); };
  for (const auto& [id, row] : view().objects) {
    store.flip(name_of(*node.engine()->context().data_object(id)), 100);
  }
  EXPECT_EQ(fetch("t", 1).error, ErrorCode::corrupt_message);
  EXPECT_EQ(fetch("t", 1).error, ErrorCode::corrupt_message);
  ASSERT_EQ(lines.size(), 1U) << "a consumer asks again and again";
  EXPECT_NE(lines[0].find("t/0 from offset 1"), std::string::npos) << lines[0];
  node.engine()->context().log_line = [](const std::string&) {};
}

}  // namespace
}  // namespace sim
