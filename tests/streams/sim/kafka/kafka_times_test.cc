#include "tests/streams/model/record/timed_batch.h"
#include "tests/streams/sim/kafka/kafka_world.h"

// Batch headers that disagree with their records, and ListOffsets.

namespace sim {
namespace {

using kafka::ErrorCode;
using stream::gzipped;
using stream::timed_batch;

constexpr core::WallMs kHour = 3'600'000;

class KafkaTimesTest : public KafkaTest {
 protected:
  KafkaTimesTest() { EXPECT_EQ(create("t"), ErrorCode::none); }

  kafka::ListOffsetsAnswer::Partition look_up(std::int64_t time, const std::string& topic = "t") {
    kafka::ListOffsetsRequest request;
    request.topics.push_back({topic, {{0, -1, time}}});
    const auto answer = world.run(kNode, service->offsets.list_offsets(std::move(request)));
    EXPECT_EQ(answer.topics.at(0).partitions.at(0).error, ErrorCode::none);
    return answer.topics.at(0).partitions.at(0);
  }
  stream::BatchHeader header_at(std::int64_t offset, const std::string& topic = "t") {
    return stream::inspect_batch(fetch(topic, offset).records.at(0).view()).value();
  }
  void upload() {
    ASSERT_TRUE(world.run_until([this] { return node.engine()->context().active.dirty().empty(); },
                                seconds(60)));
  }
  /// Stores the batch with its header unchecked, as earlier releases did.
  void store_as_sent(const std::string& bytes, const std::string& name = "t/0") {
    stream::AppendRequest sent;
    sent.name = name;
    sent.content_type = "application/octet-stream";
    sent.batch = {bytes, stream::peek_batch(bytes)->records};
    sent.at_ms = timers.wall_now();
    ASSERT_EQ(append(sent).value().status, AppendStatus::appended);
  }
  /// Gives all data objects the header that earlier releases wrote, and restarts the node.
  void upgrade() {
    upload();
    for (const std::string& name : store.names()) {
      if (!name.starts_with("data/")) continue;
      std::string bytes(store.find(name)->view());
      bytes[9] = 0;
      core::store_le(bytes.data() + 52, core::crc32c(std::string_view(bytes).substr(0, 52)));
      store.erase(name);
      const std::vector<core::Bytes> parts{core::Bytes(std::move(bytes))};
      ASSERT_TRUE(world.run(kClient, store.put_if_absent(name, parts)));
    }
    restart();
  }
  void fork(const std::string& name, core::Offset offset) {
    stream::CreateRequest creation;
    creation.name = name;
    creation.fork = stream::ForkRequest{.source = "t/0", .offset = offset};
    ASSERT_EQ(world.run(kClient, node.create(creation)).value().status,
              stream::CreateStatus::created);
  }

  const core::WallMs now = timers.wall_now();
};

TEST_F(KafkaTimesTest, TheMaximumTimestampOfAProducedBatchIsComputedFromItsRecords) {
  for (const core::WallMs claimed : {core::WallMs{-1}, now, now + 9, now + kHour}) {
    const std::string plain = timed_batch({now, now + 9, now + 4}, claimed);
    for (const std::string& sent : {plain, gzipped(plain)}) {
      const auto produced = produce("t", sent);
      ASSERT_EQ(produced.error, ErrorCode::none) << produced.message;
      const stream::BatchHeader header = header_at(produced.base_offset);
      EXPECT_EQ(header.max_timestamp, now + 9) << claimed;
      EXPECT_EQ(header.size, sent.size());
    }
  }
}

TEST_F(KafkaTimesTest, AProducersLogAppendTimeBitIsClearedOrRefusedAsInKafka) {
  const std::string plain = timed_batch({now, now + 9}, now + 1);
  const std::string sent =
      stream::with_records(plain, stream::kAppendTimeBit, plain.substr(stream::kBatchHeaderSize));
  ASSERT_EQ(produce("t", sent).error, ErrorCode::none);
  EXPECT_EQ(header_at(0).attributes, 0);
  EXPECT_EQ(header_at(0).max_timestamp, now + 9);
  ASSERT_EQ(create_with("timed", {{"message.timestamp.type", "LogAppendTime"}}).error,
            ErrorCode::none);
  EXPECT_EQ(kafka::name_of(produce("timed", sent).error), std::string("INVALID_TIMESTAMP"));
}

TEST_F(KafkaTimesTest, RecordsWithWrongOffsetDeltasAreRenumbered) {
  const std::vector<core::WallMs> times{now, now + 1, now + 2};
  for (const std::int64_t step : {0, -1, 1000}) {
    const std::string plain = timed_batch(times, -1, step);
    for (const std::string& sent : {plain, gzipped(plain)}) {
      const auto produced = produce("t", sent);
      ASSERT_EQ(produced.error, ErrorCode::none) << produced.message;
      std::string expected = timed_batch(times, now + 2);
      stream::set_place(expected, static_cast<core::Offset>(produced.base_offset), core::Epoch{1});
      EXPECT_EQ(fetch("t", produced.base_offset).records.at(0).view(), expected);
    }
  }
  const std::string many = timed_batch(std::vector<core::WallMs>(1000, now), now, 0);
  EXPECT_EQ(drivers::check_produced("t", 0, gzipped(many), 9, 1000).error,
            ErrorCode::message_too_large);
}

TEST_F(KafkaTimesTest, WrongHeadersInTheWalOfAnEarlierReleaseAreFoundAndCorrectedByTheUpload) {
  node.options().engine.upload_interval = seconds(900);
  restart();
  store_as_sent(timed_batch({now, now + 1}, -1));
  store_as_sent(gzipped(timed_batch({now + 2, now + 3}, now)));
  store.faults().is_read_only = true;
  node.options().engine.upload_interval = milliseconds(100);
  restart();
  ASSERT_TRUE(view().find("t/0")->extents.empty());
  EXPECT_EQ(look_up(now + 1).offset, 1);
  EXPECT_EQ(look_up(now + 3).offset, 3);
  EXPECT_EQ(look_up(kafka::kLargestTime).offset, 3);
  store.faults().is_read_only = false;
  upload();
  restart();
  EXPECT_EQ(view().find("t/0")->extents.back().newest_ms, now + 3);
  EXPECT_EQ(header_at(2).max_timestamp, now + 3);
  EXPECT_EQ(look_up(now + 3).offset, 3);
}

TEST_F(KafkaTimesTest, WrongHeadersInDataObjectsOfAnEarlierReleaseAreFound) {
  // Three objects: no timestamp in any header, too low a one behind a correct one, too high a one.
  store_as_sent(gzipped(timed_batch({now, now + 1}, -1)));
  upload();
  store_as_sent(timed_batch({now + 2}, now + 2));
  store_as_sent(timed_batch({now + 3, now + 9}, now));
  upload();
  store_as_sent(timed_batch({now + 5}, now + 100));
  upgrade();
  ASSERT_EQ(view().find("t/0")->extents.front().newest_ms, -1);
  fork("f", 4);
  for (int round = 0; round < 2; ++round) {  // The second one uses the cache.
    EXPECT_EQ(look_up(1).offset, 0);
    EXPECT_EQ(look_up(now + 1).offset, 1);
    EXPECT_EQ(look_up(now + 4).offset, 4);
    EXPECT_EQ(look_up(now + 4).timestamp, now + 9);
    EXPECT_EQ(look_up(now + 10).offset, -1);
    EXPECT_EQ(look_up(kafka::kLargestTime).offset, 4);
    EXPECT_EQ(look_up(now + 3, "f").offset, 3);
    EXPECT_EQ(look_up(now + 4, "f").offset, -1);
    EXPECT_EQ(look_up(kafka::kLargestTime, "f").offset, 3);
  }
}

TEST_F(KafkaTimesTest, CompactionCorrectsTheHeadersOfAnEarlierRelease) {
  for (const core::WallMs time : {now, now + 2}) {
    store_as_sent(gzipped(timed_batch({time, time + 1}, -1)));
    upload();
  }
  node.options().engine.compact_count = 2;
  upgrade();
  ASSERT_TRUE(
      world.run_until([this] { return view().find("t/0")->extents.size() == 1; }, seconds(600)));
  EXPECT_EQ(view().find("t/0")->extents.front().newest_ms, now + 3);
  EXPECT_EQ(header_at(0).max_timestamp, now + 1);
  EXPECT_EQ(look_up(now + 3).offset, 3);
}

TEST_F(KafkaTimesTest, ASearchSkipsCheckedObjectsAndOldUncheckedOnesWithoutReadingThem) {
  store_as_sent(timed_batch({now}, now));
  upgrade();
  std::uint64_t reads = store.counters().reads;
  EXPECT_EQ(look_up(now + 2 * kHour).offset, -1);
  EXPECT_EQ(store.counters().reads, reads);

  ASSERT_EQ(create("new"), ErrorCode::none);
  for (core::WallMs later = 0; later < 3; ++later) {
    ASSERT_EQ(produce("new", timed_batch({now + later}, -1)).error, ErrorCode::none);
    upload();
  }
  restart();
  world.run_for(seconds(3));  // Archiving the start reads markers.
  reads = store.counters().reads;
  EXPECT_EQ(look_up(now + 3, "new").offset, -1);
  EXPECT_LE(store.counters().reads, reads + 1) << "one object header";
}

TEST_F(KafkaTimesTest, AMissingObjectOfAnEarlierReleaseDoesNotFailASearchForLaterRecords) {
  store_as_sent(timed_batch({now}, now));
  upload();
  store_as_sent(timed_batch({now + 1}, now + 1));
  upgrade();
  const core::ObjectId first = view().find("t/0")->extents.front().object;
  store.erase(name_of(*node.engine()->context().data_object(first)));
  EXPECT_EQ(look_up(now + 1).offset, 1);
}

TEST_F(KafkaTimesTest, RetentionIgnoresTheTimestampInAHeader) {
  ASSERT_EQ(alter("t", "retention.ms", "60000").error, ErrorCode::none);
  store_as_sent(timed_batch({now}, -1));
  store_as_sent(timed_batch({now}, 1));
  upgrade();
  world.run_for(seconds(50));
  EXPECT_EQ(start_of("t"), 0);
  world.run_for(seconds(30));
  EXPECT_EQ(start_of("t"), 2);
}

TEST_F(KafkaTimesTest, ListOffsetsReturnsTheLeaderEpochOfTheRecord) {
  ASSERT_EQ(produce("t", timed_batch({now + 5}, now + 5)).error, ErrorCode::none);
  restart();
  ASSERT_EQ(produce("t", timed_batch({now + 6}, now + 6)).error, ErrorCode::none);
  restart();
  const auto epoch_of = [this](std::int64_t offset) {
    return static_cast<std::int32_t>(raw(header_at(offset).epoch));
  };
  ASSERT_LT(epoch_of(0), epoch_of(1));
  EXPECT_EQ(look_up(kafka::kEarliest).epoch, epoch_of(0));
  EXPECT_EQ(look_up(now).epoch, epoch_of(0));
  EXPECT_EQ(look_up(now + 6).epoch, epoch_of(1));
  EXPECT_EQ(look_up(kafka::kLargestTime).epoch, epoch_of(1));
  EXPECT_GT(look_up(kafka::kLatest).epoch, epoch_of(1));
  EXPECT_EQ(look_up(now + 7).epoch, -1);
  fork("f", 2);
  ASSERT_EQ(produce("f", timed_batch({now + 7}, now + 7)).error, ErrorCode::none);
  EXPECT_EQ(look_up(now + 6, "f").epoch, 0);
  EXPECT_EQ(look_up(now + 7, "f").epoch, 1);
}

}  // namespace
}  // namespace sim
