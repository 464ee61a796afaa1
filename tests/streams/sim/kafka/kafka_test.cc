#include "streams/model/record/unpack_batch.h"
#include "streams/node/topics/committed_streams.h"
#include "streams/node/topics/topic_appends.h"
#include "tests/streams/model/record/packed_batch.h"
#include "tests/streams/sim/kafka/kafka_world.h"

namespace sim {
namespace {

using drivers::ProducedBatch;
using kafka::ErrorCode;

TEST_F(KafkaTest, WhatIsProducedIsFetchedAsItWasSentButForItsPlace) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  EXPECT_EQ(create("t"), ErrorCode::topic_already_exists);
  EXPECT_EQ(produce("t", batch(3)).base_offset, 0);
  const std::string second = batch(2);
  EXPECT_EQ(produce("t", second).base_offset, 3);
  const auto fetched = fetch("t", 4);  // In the middle of the second batch.
  EXPECT_EQ(fetched.high_watermark, 5);
  ASSERT_EQ(fetched.records.size(), 1u);
  std::string expected = second;
  stream::set_place(expected, 3, core::Epoch{1});
  EXPECT_EQ(fetched.records.at(0).view(), expected);
  EXPECT_EQ(fetch("t", 6).error, ErrorCode::offset_out_of_range);
  EXPECT_EQ(fetch("other", 0).error, ErrorCode::unknown_topic_or_partition);
}

TEST_F(KafkaTest, ABatchThatIsSentAgainIsAnsweredWithItsFirstPlaceAlsoAfterACrash) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  EXPECT_EQ(produce("t", batch(3, 7, 0)).base_offset, 0);
  EXPECT_EQ(produce("t", batch(2, 7, 3)).base_offset, 3);
  const auto again = produce("t", batch(3, 7, 0));
  EXPECT_EQ(again.error, ErrorCode::none);
  EXPECT_EQ(again.base_offset, 0);
  EXPECT_EQ(produce("t", batch(1, 7, 9)).error, ErrorCode::out_of_order_sequence);
  restart();
  const auto after = produce("t", batch(2, 7, 3));
  EXPECT_EQ(after.error, ErrorCode::none);
  EXPECT_EQ(after.base_offset, 3);
  ASSERT_TRUE(world.run_until([this] { return node.engine()->context().active.dirty().empty(); },
                              seconds(60)));
  EXPECT_EQ(produce("t", batch(3, 7, 0)).base_offset, 0);  // From a data object.
  EXPECT_EQ(produce("t", batch(1, 7, 5)).base_offset, 5);
  EXPECT_EQ(fetch("t", 0).high_watermark, 6);
}

// A client sends on without waiting for answers. Whatever moment the last one comes at, it stays
// last.
TEST_F(KafkaTest, BatchesKeepTheirOrderWhileTheirStreamIsOpened) {
  constexpr std::uint64_t kMoments = 60;
  for (std::uint64_t moment = 1; moment < kMoments; ++moment) {
    const std::string topic = "t" + std::to_string(moment);
    ASSERT_EQ(create(topic), ErrorCode::none);
    std::vector<ErrorCode> outcomes;
    const auto send = [&](std::int32_t first) {
      std::vector<ProducedBatch> batches{
          drivers::check_produced(topic, 0, batch(1, 7, first), 9, 1u << 20)};
      asio::co_spawn(world.executor(kNode), service->writer.produce(std::move(batches)),
                     [&outcomes](const std::exception_ptr&, const kafka::ProduceAnswer& answer) {
                       outcomes.push_back(answer.topics.at(0).partitions.at(0).error);
                     });
    };
    for (std::int32_t first = 0; first < 4; ++first) send(first);
    world.at_step(world.steps() + moment, [&send] { send(4); });
    ASSERT_TRUE(world.run_until([&] { return outcomes.size() == 5; }));
    EXPECT_EQ(outcomes, std::vector<ErrorCode>(5, ErrorCode::none)) << "at step " << moment;
  }
}

// A client cuts its connection if it gets more than it said.
TEST_F(KafkaTest, AnAnswerIsNoLargerThanWantedUnlessItsFirstBatchIs) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  const std::string one = batch(10);
  for (int i = 0; i < 5; ++i) ASSERT_EQ(produce("t", one).error, ErrorCode::none);
  const auto bytes_of = [&](std::size_t most) {
    kafka::FetchRequest request;
    request.max_bytes = static_cast<std::int32_t>(most);
    auto& wanted = request.topics.emplace_back();
    wanted.name = "t";
    wanted.partitions.push_back({.index = 0, .offset = 0, .max_bytes = 1 << 20});
    const auto answer = world.run(kNode, service->reader.fetch(std::move(request)));
    std::size_t bytes = 0;
    for (const core::Bytes& some : answer.topics.at(0).partitions.at(0).records)
      bytes += some.size();
    return bytes;
  };
  EXPECT_EQ(bytes_of(one.size() * 3 + 1), one.size() * 3);
  EXPECT_EQ(bytes_of(1), one.size());
}

TEST_F(KafkaTest, AFetchAtTheEndWaitsForWhatComes) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  ASSERT_EQ(produce("t", batch(1)).base_offset, 0);
  const core::Time begun = timers.now();
  EXPECT_TRUE(fetch("t", 1, 2'000).records.empty());
  EXPECT_GE(timers.now() - begun, seconds(2));
  world.at(timers.now() + seconds(1), [this] {
    world.spawn(kNode, [](KafkaTest& test) -> ports::Task<void> {
      std::vector<ProducedBatch> batches{
          drivers::check_produced("t", 0, test.batch(1), 9, 1u << 20)};
      (void)co_await test.service->writer.produce(std::move(batches));
    }(*this));
  });
  const core::Time again = timers.now();
  EXPECT_EQ(fetch("t", 1, 60'000).records.size(), 1u);
  EXPECT_LT(timers.now() - again, seconds(10));
}

TEST_F(KafkaTest, AStopAnswersFetchesThatWait) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  world.at(timers.now() + seconds(1), [this] { service->waits.end(); });
  const core::Time begun = timers.now();
  EXPECT_TRUE(fetch("t", 0, 60'000).records.empty());
  EXPECT_LT(timers.now() - begun, seconds(10));
}

TEST_F(KafkaTest, WhatMakesNoWholeBatchIsRefusedWithItsReason) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  std::string damaged = batch(1);
  damaged.back() = static_cast<char>(damaged.back() ^ 1);
  EXPECT_EQ(produce("t", damaged).error, ErrorCode::corrupt_message);
  EXPECT_EQ(produce("t", batch(1) + batch(1)).error, ErrorCode::invalid_record);
  EXPECT_EQ(produce("t", "").error, ErrorCode::invalid_record);
  EXPECT_EQ(produce("t", std::string(2u << 20, 'x')).error, ErrorCode::message_too_large);
  EXPECT_EQ(fetch("t", 0).high_watermark, 0);
}

// Nobody looks into them until they are read, and then it is too late to say no.
TEST_F(KafkaTest, WhatCannotBeUnpackedIsRefused) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  const std::string plain = batch(3);
  const std::string records = plain.substr(stream::kBatchHeaderSize);
  EXPECT_EQ(produce("t", stream::gzipped(plain)).error, ErrorCode::none);
  EXPECT_EQ(produce("t", stream::with_records(plain, 1, "nonsense")).error,
            ErrorCode::invalid_record);
  const std::string torn = stream::gzip(records.substr(0, records.size() - 3));
  EXPECT_EQ(produce("t", stream::with_records(plain, 1, torn)).error, ErrorCode::invalid_record);
  const std::string more = stream::gzip(records + records);
  EXPECT_EQ(produce("t", stream::with_records(plain, 1, more)).error, ErrorCode::invalid_record);
  EXPECT_EQ(produce("t", stream::with_records(plain, 7, records)).error,
            ErrorCode::unsupported_compression_type);
  const std::string bomb = stream::gzip(std::string(stream::kMostUnpacked, '\0'));
  EXPECT_EQ(produce("t", stream::with_records(plain, 1, bomb)).error, ErrorCode::message_too_large);
  EXPECT_EQ(fetch("t", 0).high_watermark, 3);
}

TEST_F(KafkaTest, AStreamOfJsonTakesOneMessageInEachRecord) {
  stream::CreateRequest creation;
  creation.name = "events";
  creation.config.content_type = "application/json";
  ASSERT_TRUE(world.run(kClient, node.create(creation)));
  EXPECT_EQ(produce("events", batch(1)).error, ErrorCode::invalid_record);  // `value` is none.
  const std::vector<std::string_view> values{"{\"a\":1}", "[1,2]"};
  EXPECT_EQ(produce("events", stream::frame_batch(values, 0).bytes).base_offset, 0);
}

TEST_F(KafkaTest, SettingsOfATopicAreToldWithWhereTheyComeFrom) {
  const auto made = create_with("t", {{"retention.ms", "60000"}});
  ASSERT_EQ(made.error, ErrorCode::none) << made.message;
  EXPECT_EQ(made.configs.size(), stream::known_settings().size() - 1) << "one is internal";
  EXPECT_EQ(described("t", "retention.ms").value, "60000");
  EXPECT_EQ(described("t", "retention.ms").source, kafka::ConfigSource::topic);
  EXPECT_EQ(described("t", "retention.ms").synonyms.at(1).value, "-1");
  EXPECT_EQ(described("t", "segment.ms").source, kafka::ConfigSource::fallback);
  EXPECT_EQ(alter("t", "segment.ms", "5").error, ErrorCode::none);
  EXPECT_EQ(described("t", "segment.ms").value, "5");
  EXPECT_EQ(described("t", "retention.ms").value, "60000");
  kafka::AlterConfigsRequest request;
  request.replaces = true;
  request.resources.push_back({2, "t", {{"segment.ms", {}, "6"}}});
  EXPECT_EQ(world.run(kNode, service->configs.alter_configs(request)).at(0).error, ErrorCode::none);
  EXPECT_EQ(described("t", "retention.ms").value, "-1") << "AlterConfigs names all that is set";
}

TEST_F(KafkaTest, WhatCannotBeSetIsRefusedWithItsReasonAndNothingIsMade) {
  const auto bad = create_with("t", {{"retention.ms", "soon"}});
  EXPECT_EQ(bad.error, ErrorCode::invalid_config);
  EXPECT_NE(bad.message.find("retention.ms=soon"), std::string::npos) << bad.message;
  EXPECT_EQ(create_with("t", {{"no.such", "1"}}).error, ErrorCode::invalid_config);
  EXPECT_EQ(create_with("t", {{"segment.ms", std::nullopt}}).error, ErrorCode::invalid_config);
  EXPECT_EQ(create_with("t", {{"max.message.bytes", "2147483648"}}).error,
            ErrorCode::invalid_config);
  EXPECT_EQ(alter("t", "segment.ms", "5").error, ErrorCode::unknown_topic_or_partition);
  ASSERT_EQ(create("t"), ErrorCode::none);
  EXPECT_EQ(alter("t", "compression.type", "brotli").error, ErrorCode::invalid_config);
}

TEST_F(KafkaTest, RecordsGoOnceTheyAreAsOldAsTheirTopicKeepsThem) {
  ASSERT_EQ(create_with("t", {{"retention.ms", "60000"}}).error, ErrorCode::none);
  ASSERT_EQ(produce("t", batch(3)).base_offset, 0);
  world.run_for(seconds(50));
  EXPECT_EQ(start_of("t"), 0);
  ASSERT_EQ(produce("t", batch(2)).base_offset, 3);
  restart();  // What is known of their age is in the log.
  world.run_for(seconds(20));
  EXPECT_EQ(start_of("t"), 3);
  EXPECT_EQ(fetch("t", 0).error, ErrorCode::offset_out_of_range);
  ASSERT_EQ(alter("t", "retention.ms", "-1").error, ErrorCode::none);
  world.run_for(seconds(300));
  EXPECT_EQ(start_of("t"), 3);
}

TEST_F(KafkaTest, APartitionDropsWhatItHasBeyondItsBytes) {
  ASSERT_EQ(create_with("t", {{"retention.bytes", "1"}}).error, ErrorCode::none);
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(produce("t", batch(10)).base_offset, i * 10);
    world.run_for(seconds(1));  // So that each is in an object of its own.
  }
  EXPECT_EQ(start_of("t"), 20);
}

TEST_F(KafkaTest, ATopicsBatchesHaveTheirSizeTheirKeysAndTheirTimeAsItSays) {
  ASSERT_EQ(create_with("small", {{"max.message.bytes", "100"}}).error, ErrorCode::none);
  EXPECT_EQ(produce("small", batch(1)).error, ErrorCode::none);
  EXPECT_EQ(produce("small", batch(9)).error, ErrorCode::message_too_large);

  ASSERT_EQ(create_with("keyed", {{"cleanup.policy", "compact"}}).error, ErrorCode::none);
  EXPECT_EQ(produce("keyed", batch(1)).error, ErrorCode::invalid_record) << "no key";

  ASSERT_EQ(create_with("timed", {{"message.timestamp.type", "LogAppendTime"}}).error,
            ErrorCode::none);
  const std::string sent = batch(1);
  world.run_for(seconds(5));
  const core::WallMs now = timers.wall_now();
  EXPECT_GE(produce("timed", sent).append_time, now);
  const auto fetched = fetch("timed", 0);
  const auto header = stream::inspect_batch(fetched.records.at(0).view());
  ASSERT_TRUE(header) << header.error().context;
  EXPECT_GE(header->max_timestamp, now);
}

// Its consumers rely on its settings, whoever appends.
TEST_F(KafkaTest, AppendsOverHttpKeepToTheRulesOfTheTopic) {
  drivers::CommittedStreams http(*node.engine());
  const auto append = [&](const std::string& topic, std::size_t records) {
    const std::vector<std::string_view> values(records, "value");
    stream::AppendRequest request;
    request.name = topic + "/0";
    request.content_type = "application/octet-stream";
    request.at_ms = timers.wall_now();
    request.batch = stream::frame_batch(values, 5);  // Of long ago.
    return world.run(kNode, http.append(std::move(request))).value().status;
  };
  const auto refused_with = [&](const std::string& topic, std::size_t bytes) {
    const auto rules = drivers::topic_rules_for(view(), topic + "/0");
    const auto refusal = drivers::topic_refusal(rules, bytes);
    return refusal ? refusal->status : 0;
  };
  ASSERT_EQ(create_with("small", {{"max.message.bytes", "100"}}).error, ErrorCode::none);
  EXPECT_EQ(append("small", 1), stream::AppendStatus::appended);
  EXPECT_EQ(append("small", 9), stream::AppendStatus::invalid_body);
  EXPECT_EQ(refused_with("small", 101), 413u);
  EXPECT_EQ(refused_with("small", 100), 0u);

  ASSERT_EQ(create_with("keyed", {{"cleanup.policy", "compact"}}).error, ErrorCode::none);
  EXPECT_EQ(append("keyed", 1), stream::AppendStatus::invalid_body);
  EXPECT_EQ(refused_with("keyed", 1), 400u);

  ASSERT_EQ(create_with("timed", {{"message.timestamp.type", "LogAppendTime"}}).error,
            ErrorCode::none);
  const core::WallMs now = timers.wall_now();
  EXPECT_EQ(append("timed", 1), stream::AppendStatus::appended);
  const auto header = stream::inspect_batch(fetch("timed", 0).records.at(0).view());
  ASSERT_TRUE(header) << header.error().context;
  EXPECT_GE(header->max_timestamp, now);

  stream::CreateRequest more;  // Would be the next partition.
  more.name = "keyed/1";
  more.config.content_type = "application/octet-stream";
  more.content = stream::frame_batch(std::vector<std::string_view>{"x"}, 5);
  EXPECT_EQ(world.run(kNode, http.create(more))->status, stream::CreateStatus::invalid_body);
}

TEST_F(KafkaTest, IdsOfProducersAreNeverGivenTwice) {
  std::set<std::int64_t> given;
  for (int life = 0; life < 3; ++life) {
    for (int i = 0; i < 5; ++i) {
      EXPECT_TRUE(given.insert(world.run(kNode, service->producers.producer_id()).id).second);
    }
    restart();
  }
}

// S38: creating waits for the command log, and what is there goes on without it.
TEST_F(KafkaTest, WithoutTheCommandLogTopicsAreWrittenAndReadButNotMade) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  ASSERT_EQ(produce("t", batch(1)).base_offset, 0);
  LogFaults away;
  away.is_cut = true;
  node.set_log_faults(away);
  EXPECT_EQ(create("new"), ErrorCode::not_leader_or_follower) << "clients try again";
  kafka::DeleteTopicsRequest removal;
  removal.topics.emplace_back().name = "t";
  EXPECT_EQ(world.run(kNode, service->topics.delete_topics(std::move(removal))).at(0).error,
            ErrorCode::not_leader_or_follower);
  EXPECT_EQ(world.run(kNode, service->producers.producer_id()).error,
            ErrorCode::coordinator_not_available);
  EXPECT_EQ(produce("t", batch(1)).base_offset, 1);
  EXPECT_EQ(fetch("t", 0).high_watermark, 2);
  node.set_log_faults(LogFaults{});
  EXPECT_EQ(create("new"), ErrorCode::none);
}

TEST_F(KafkaTest, APartitionIsAsLargeAsWhatIsStoredOfIt) {
  ASSERT_EQ(create("t"), ErrorCode::none);
  ASSERT_EQ(produce("t", batch(100)).error, ErrorCode::none);
  const auto bytes = [this] {
    const auto answer = world.run(kNode, service->cluster.log_dirs({}));
    return answer.topics.at(0).partitions.at(0).bytes;
  };
  EXPECT_TRUE(world.run_until([&] { return bytes() > 500; }));
  kafka::LogDirsRequest request;
  request.topics.emplace().push_back({"other", {0}});
  EXPECT_TRUE(world.run(kNode, service->cluster.log_dirs(std::move(request))).topics.empty());
}

}  // namespace
}  // namespace sim
