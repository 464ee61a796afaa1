#include <boost/asio/io_context.hpp>
#include <limits>

#include "streams/model/record/pack_batch.h"
#include "streams/model/record/plain_batch.h"
#include "streams/node/topics/committed_streams.h"
#include "tests/streams/model/record/timed_batch.h"
#include "tests/streams/sim/kafka/kafka_world.h"

// The effects of topic configurations on producing and on DeleteRecords.

namespace sim {
namespace {

using kafka::ErrorCode;

class KafkaTopicConfigsTest : public KafkaTest {
 protected:
  void make(const std::string& topic, std::vector<kafka::Setting> configs) {
    const auto made = create_with(topic, std::move(configs));
    ASSERT_EQ(made.error, ErrorCode::none) << made.message;
  }
  std::string stored_at(const std::string& topic, std::int64_t offset) {
    return std::string(fetch(topic, offset).records.at(0).view());
  }
  int codec_at(const std::string& topic, std::int64_t offset) {
    return stream::check_batch(stored_at(topic, offset)).value().attributes & stream::kCodecBits;
  }
  static std::string batch_of_size(std::size_t value_bytes, int codec) {
    const std::string value(value_bytes, 'v');
    const std::vector<std::string_view> values{value};
    return stream::pack_batch(stream::frame_batch(values, 0).bytes, codec).value();
  }
  kafka::ProduceAnswer::Partition produce_at(const std::string& topic,
                                             const std::vector<core::WallMs>& times) {
    return produce(topic, stream::timed_batch(times, 0));
  }
  ErrorCode delete_records(const std::string& topic) {
    kafka::DeleteRecordsRequest request;
    request.topics.push_back({topic, {{0, -1}}});
    const auto answer = world.run(kNode, service->topics.delete_records(std::move(request)));
    return answer.topics.at(0).partitions.at(0).error;
  }
};

TEST_F(KafkaTopicConfigsTest, EveryCodecIsConvertedToTheCodecOfTheTopic) {
  const std::vector<std::string> types{"uncompressed", "gzip", "snappy", "lz4", "zstd"};
  int target = 0;
  for (const std::string& type : types) {
    make(type, {{"compression.type", type}});
    for (int source = 0; source <= stream::kZstdCodec; ++source) {
      const std::string plain = batch(3);
      ASSERT_EQ(produce(type, stream::pack_batch(plain, source).value()).base_offset, source * 3);
      EXPECT_EQ(codec_at(type, source * 3), target);
      const std::string stored = stored_at(type, source * 3);
      // The checksum and everything that it covers begin at byte 17.
      EXPECT_EQ(stream::PlainBatch::open(stored).value().bytes().substr(17), plain.substr(17));
    }
    ++target;
  }
}

TEST_F(KafkaTopicConfigsTest, ARetryOfAConvertedBatchIsADuplicate) {
  make("t", {{"compression.type", "zstd"}});
  const std::string first = batch(3, 7, 0);
  ASSERT_EQ(produce("t", first).base_offset, 0);
  ASSERT_EQ(produce("t", batch(2, 7, 3)).base_offset, 3);
  world.run_for(seconds(1));
  restart();
  EXPECT_EQ(produce("t", first).base_offset, 0);
  EXPECT_EQ(fetch("t", 0).high_watermark, 5);
}

TEST_F(KafkaTopicConfigsTest, ACheapBatchWaitsForAnEarlierOneThatIsOnAWorker) {
  make("t", {{"compression.type", "uncompressed"}});
  make("other", {});
  asio::io_context workers;
  drivers::KafkaOptions how;
  how.workers = workers.get_executor();
  service = std::make_unique<drivers::KafkaService>(*node.engine(), how);
  const auto send_later = [this](const std::string& bytes, auto& answer) {
    begin(service->writer.produce({drivers::check_produced("t", 0, bytes, 9, 1u << 20)}), answer);
  };
  std::optional<kafka::ProduceAnswer> first;
  std::optional<kafka::ProduceAnswer> second;
  send_later(stream::pack_batch(batch(3, 7, 0), stream::kGzipCodec).value(), first);
  send_later(batch(2, 7, 3), second);
  world.run_for(seconds(1));
  EXPECT_FALSE(first || second);
  EXPECT_EQ(produce("other", batch(1)).base_offset, 0) << "other streams do not wait";
  workers.poll();
  ASSERT_TRUE(world.run_until([&] { return first && second; }, seconds(10)));
  EXPECT_EQ(first->topics.at(0).partitions.at(0).base_offset, 0);
  EXPECT_EQ(second->topics.at(0).partitions.at(0).base_offset, 3);
  service.reset();
}

TEST_F(KafkaTopicConfigsTest, TheSizeLimitsApplyBeforeAndAfterConversion) {
  make("gzip", {{"compression.type", "gzip"}, {"max.message.bytes", "200"}});
  EXPECT_EQ(produce("gzip", batch_of_size(1'000, 0)).error, ErrorCode::message_too_large);
  make("plain", {{"compression.type", "uncompressed"}, {"max.message.bytes", "200"}});
  EXPECT_EQ(produce("plain", batch_of_size(100, 1)).error, ErrorCode::none);
  EXPECT_EQ(produce("plain", batch_of_size(1'000, 1)).error, ErrorCode::message_too_large);

  ASSERT_EQ(alter("plain", "max.message.bytes", "2147483647").error, ErrorCode::none);
  const auto refused = produce("plain", batch_of_size(drivers::KafkaOptions{}.max_batch, 1));
  EXPECT_EQ(refused.error, ErrorCode::message_too_large);
  EXPECT_NE(refused.message.find("--max-body-bytes"), std::string::npos) << refused.message;
}

// Kafka 4.4 has the same boundary.
TEST_F(KafkaTopicConfigsTest, TheRecordSizeLimitAppliesOnlyToCompressedBatches) {
  make("t", {{"max.decompressed.message.bytes", "100"}});
  EXPECT_EQ(produce("t", batch_of_size(93, 1)).error, ErrorCode::none);
  EXPECT_EQ(produce("t", batch_of_size(94, 1)).error, ErrorCode::invalid_record);
  EXPECT_EQ(produce("t", batch_of_size(94, 0)).error, ErrorCode::none);
  EXPECT_EQ(produce("t", stream::pack_batch(batch(50), 1).value()).error, ErrorCode::none);
}

TEST_F(KafkaTopicConfigsTest, TimestampsMustBeWithinTheLimitsOfTheTopic) {
  make("t",
       {{"message.timestamp.before.max.ms", "60000"}, {"message.timestamp.after.max.ms", "10000"}});
  const core::WallMs now = timers.wall_now();
  const auto refused = produce_at("t", {now, now - 60'001, now + 9'000, now + 11'000});
  EXPECT_EQ(refused.error, ErrorCode::invalid_timestamp);
  ASSERT_EQ(refused.rejected.size(), 2u);
  EXPECT_EQ(refused.rejected[0].index, 1);
  EXPECT_EQ(refused.rejected[1].index, 3);
  using Limits = std::numeric_limits<core::WallMs>;
  EXPECT_EQ(produce_at("t", {Limits::min()}).error, ErrorCode::invalid_timestamp);
  EXPECT_EQ(produce_at("t", {Limits::max()}).error, ErrorCode::invalid_timestamp);
  EXPECT_EQ(produce_at("t", {now - 59'000, now + 10'000}).base_offset, 0);
  EXPECT_EQ(produce_at("t", {-1}).base_offset, 2) << "-1 means no timestamp";
  const std::vector<core::WallMs> many(5'000, 5);
  EXPECT_EQ(produce_at("t", many).rejected.size(), drivers::kMaxRecordErrors);

  ASSERT_EQ(alter("t", "message.timestamp.type", "LogAppendTime").error, ErrorCode::none);
  EXPECT_EQ(produce_at("t", {5}).error, ErrorCode::none);
}

TEST_F(KafkaTopicConfigsTest, HttpAppendsAreCompressedUnlessTheyWouldExceedTheLimit) {
  make("t", {{"compression.type", "gzip"}, {"message.timestamp.type", "LogAppendTime"}});
  drivers::CommittedStreams http(*node.engine());
  const auto append_text = [&](const std::string& text) {
    stream::AppendRequest sent = request("t/0", text);
    sent.content_type = "application/octet-stream";
    return world.run(kNode, http.append(std::move(sent))).value().status;
  };
  ASSERT_EQ(append_text("first"), AppendStatus::appended);
  EXPECT_EQ(codec_at("t", 0), stream::kGzipCodec);
  ASSERT_EQ(alter("t", "max.message.bytes", "80").error, ErrorCode::none);
  ASSERT_EQ(append_text("second"), AppendStatus::appended);
  EXPECT_EQ(codec_at("t", 1), stream::kNoCodec);
}

TEST_F(KafkaTopicConfigsTest, DeleteRecordsIsRefusedOnlyIfTheTopicIsCompactedAndNotDeleted) {
  make("t", {{"cleanup.policy", "compact"}});
  EXPECT_EQ(delete_records("t"), ErrorCode::policy_violation);
  for (const char* policy : {"compact,delete", "delete", ""}) {
    ASSERT_EQ(alter("t", "cleanup.policy", policy).error, ErrorCode::none);
    EXPECT_EQ(delete_records("t"), ErrorCode::none) << policy;
  }
}

TEST_F(KafkaTopicConfigsTest, RefusalsAreLoggedAtALimitedRate) {
  make("t", {});
  std::vector<std::string> lines;
  auto& log_line = node.engine()->context().log_line;
  const auto original = std::exchange(log_line, [&lines](const std::string& line) {
    if (line.starts_with("refused")) lines.push_back(line);
  });
  EXPECT_EQ(create_with("u", {{"no\nsuch", "1"}}).error, ErrorCode::invalid_config);
  for (int i = 0; i < 12; ++i) (void)alter("t", "preallocate", "yes");
  EXPECT_EQ(lines.size(), drivers::ConfigRefusals::kLinesPerMinute);
  world.run_for(seconds(61));
  (void)alter("t", "preallocate", "no");
  (void)alter("missing", "preallocate", "true");
  log_line = original;
  ASSERT_EQ(lines.size(), 11u);
  EXPECT_EQ(lines.front(),
            "refused the configuration of topic u: unknown or unsupported topic configuration "
            "'no\\x0asuch'");
  EXPECT_EQ(lines.back(),
            "refused the configuration of topic t: preallocate=no: must be one of false,true (3 "
            "earlier refusals were not logged)");
}

}  // namespace
}  // namespace sim
