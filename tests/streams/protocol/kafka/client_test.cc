#include <gtest/gtest.h>

#include "streams/kafka/api/api_table.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/record/record_reader.h"
#include "streams/protocol/kafka/client/batch.h"
#include "streams/protocol/kafka/client/cluster.h"
#include "streams/protocol/kafka/client/configs.h"
#include "streams/protocol/kafka/client/groups.h"
#include "streams/protocol/kafka/client/records.h"

// Both sides of the protocol are ours, and each is held against real programs elsewhere: the server
// against clients (tests/streams/scenario/kafka/kafka_test.py), the client against that server.
// Here they meet.

namespace kafka {
namespace {

/// As the server gets it: its header read, its length checked.
struct Arrived {
  explicit Arrived(const Question& question) : frame(frame_of(question, 7).substr(4)) {
    const auto read = read_header(frame, drivers::kafka_apis());
    EXPECT_TRUE(read && read->header.is_supported);
    if (read) header = read->header;
    if (read) body = read->rest;
  }
  std::string frame;
  RequestHeader header;
  std::string_view body;
};

/// What the server writes of an answer behind its header.
template <class Write>
std::string answered(const Arrived& question, Write&& write) {
  Writer out(true);
  write_header(out, question.header);
  write(out, question.header.version);
  const std::string frame = out.take();
  const auto body = open_answer(frame, 7);
  EXPECT_TRUE(body);
  EXPECT_FALSE(open_answer(frame, 8));
  return std::string(body.value_or(""));
}

TEST(ClientTest, MetadataIsAskedAndHeard) {
  MetadataRequest request;
  request.topics.emplace().push_back({{}, "orders"});
  request.may_create = false;
  const Arrived question(ask_metadata(request));
  const auto read = read_metadata(question.body, question.header);
  ASSERT_TRUE(read) << read.error().context;
  EXPECT_EQ(read->topics->front().name, "orders");
  EXPECT_FALSE(read->may_create);

  MetadataAnswer answer;
  answer.brokers = {{1, "a", 9092}, {2, "b", 9093}};
  answer.topics.push_back({ErrorCode::none, "orders", {1, 2}, false, {{ErrorCode::none, 0, 2, 5}}});
  const auto heard = hear_metadata(answered(
      question, [&](Writer& out, std::int16_t version) { write_metadata(out, version, answer); }));
  ASSERT_TRUE(heard) << heard.error().context;
  EXPECT_EQ(heard->brokers, answer.brokers);
  EXPECT_EQ(heard->topics.front().name, "orders");
  EXPECT_EQ(heard->topics.front().partitions.front().leader, 2);
  EXPECT_EQ(heard->topics.front().partitions.front().leader_epoch, 5);
}

TEST(ClientTest, TopicsAreCreatedAndDeletedByName) {
  CreateTopicsRequest request;
  request.topics.push_back({"orders", 6, -1, false, {{"retention.ms", "1000"}}});
  const Arrived creation(ask_create_topics(request));
  const auto read = read_create_topics(creation.body, creation.header);
  ASSERT_TRUE(read) << read.error().context;
  EXPECT_EQ(read->topics.front().partitions, 6);
  EXPECT_EQ(read->topics.front().configs, request.topics.front().configs);

  const std::vector<TopicOutcome> outcomes{
      {"orders", {}, ErrorCode::topic_already_exists, "there is one", 6, {{"a", "b"}}}};
  const auto heard = hear_create_topics(answered(creation, [&](Writer& out, std::int16_t version) {
    write_create_topics(out, version, outcomes);
  }));
  ASSERT_TRUE(heard) << heard.error().context;
  EXPECT_EQ(heard->front().error, ErrorCode::topic_already_exists);
  EXPECT_EQ(heard->front().message, "there is one");

  const Arrived deletion(ask_delete_topics({"orders"}));
  EXPECT_EQ(read_delete_topics(deletion.body, deletion.header)->topics.front().name, "orders");
  const auto gone = hear_delete_topics(answered(deletion, [&](Writer& out, std::int16_t version) {
    write_delete_topics(out, version, outcomes);
  }));
  ASSERT_TRUE(gone) << gone.error().context;
  EXPECT_EQ(gone->front().name, "orders");
}

TEST(ClientTest, ConfigurationsAreDescribedAndChanged) {
  const Arrived looking(ask_topic_configs("orders"));
  const auto looked = read_describe_configs(looking.body, looking.header);
  ASSERT_TRUE(looked) << looked.error().context;
  EXPECT_EQ(looked->resources.front().name, "orders");
  EXPECT_FALSE(looked->resources.front().keys);
  ConfigEntry entry{"retention.ms", "5", ConfigSource::topic, ConfigType::int64};
  entry.synonyms = {{"retention.ms", "5", ConfigSource::topic},
                    {"log.retention.ms", "-1", ConfigSource::fallback}};
  DescribeConfigsAnswer answer;
  answer.resources.push_back({ErrorCode::none, "", 2, "orders", {entry}});
  const auto told = hear_describe_configs(answered(looking, [&](Writer& out, std::int16_t version) {
    write_describe_configs(out, version, answer);
  }));
  ASSERT_TRUE(told) << told.error().context;
  const ConfigEntry& heard = told->resources.front().entries.front();
  EXPECT_EQ(heard.value, "5");
  EXPECT_EQ(heard.source, ConfigSource::topic);
  EXPECT_EQ(heard.type, ConfigType::int64);
  EXPECT_EQ(heard.synonyms.at(1).name, "log.retention.ms");

  using Change = AlterConfigsRequest::Change;
  AlterConfigsRequest request;
  request.resources.push_back(
      {2, "orders", {{"retention.ms", Change::set, "7"}, {"segment.ms", Change::unset, {}}}});
  const Arrived changing(ask_alter_configs(request));
  const auto read = read_incremental_alter_configs(changing.body, changing.header);
  ASSERT_TRUE(read) << read.error().context;
  EXPECT_FALSE(read->replaces);
  const auto& configs = read->resources.front().configs;
  EXPECT_EQ(configs.at(0).value, "7");
  EXPECT_EQ(configs.at(1).change, Change::unset);
  EXPECT_EQ(configs.at(1).value, std::nullopt);
  const auto altered = hear_altered(answered(changing, [](Writer& out, std::int16_t) {
    write_altered(out, {{ErrorCode::invalid_config, "no number", 2, "orders"}});
  }));
  ASSERT_TRUE(altered) << altered.error().context;
  EXPECT_EQ(altered->front().error, ErrorCode::invalid_config);
  EXPECT_EQ(altered->front().message, "no number");
}

TEST(ClientTest, AFetchNamesItsPartitionsAndHearsTheirBatches) {
  FetchRequest request;
  request.max_wait_ms = 500;
  request.topics.push_back({"orders", {}, {{0, -1, 10, 100}, {3, -1, 20, 100}}});
  const Arrived question(ask_fetch(request));
  const auto read = read_fetch(question.body, question.header);
  ASSERT_TRUE(read) << read.error().context;
  EXPECT_EQ(read->max_wait_ms, 500);
  ASSERT_EQ(read->topics.front().partitions.size(), 2u);
  EXPECT_EQ(read->topics.front().partitions[1].offset, 20);

  FetchAnswer answer;
  answer.topics.push_back({"orders", {}, {}});
  auto& partitions = answer.topics.front().partitions;
  partitions.push_back({0, ErrorCode::none, 12, 12, 1, {core::Bytes(std::string("ab"))}, {}});
  partitions.push_back({3, ErrorCode::not_leader_or_follower, -1, -1, -1, {}, Leader{2, 9}});
  std::string frame;
  for (const core::Bytes& part : write_fetch(question.header, answer)) frame += part.view();
  const std::string body(*open_answer(frame, 7));
  const auto heard = hear_fetch(body);
  ASSERT_TRUE(heard) << heard.error().context;
  ASSERT_EQ(heard->size(), 2u);
  EXPECT_EQ(heard->front().records, "ab");
  EXPECT_EQ(heard->front().high_watermark, 12);
  EXPECT_EQ(heard->back().error, ErrorCode::not_leader_or_follower);
}

TEST(ClientTest, ABatchOfAProducerIsWhatTheServerTakes) {
  const std::vector<KeyedValue> records{{"eu", "one"}, {std::nullopt, "two"}};
  const std::string batch = frame_records(records, {77, 1, 5}, 1234);
  const Arrived question(ask_produce("orders", 2, batch));
  const auto read = read_produce(question.body, question.header);
  ASSERT_TRUE(read) << read.error().context;
  EXPECT_EQ(read->acks, -1);
  EXPECT_EQ(read->topics.front().partitions.front().index, 2);
  EXPECT_EQ(read->topics.front().partitions.front().records, batch);

  std::string placed = batch;
  stream::set_place(placed, 0, core::Epoch{});  // As the server does first.
  const auto header = stream::inspect_batch(placed);
  ASSERT_TRUE(header) << header.error().context;
  EXPECT_EQ(header->size, batch.size());
  EXPECT_EQ(header->records, 2u);
  EXPECT_EQ(header->producer, 77);
  EXPECT_EQ(header->first_sequence, 5);
  auto reader = stream::RecordReader::open(placed);
  stream::Record record;
  ASSERT_TRUE(reader->next(record));
  EXPECT_EQ(record.key, "eu");
  EXPECT_EQ(record.timestamp, 1234);
  ASSERT_TRUE(reader->next(record));
  EXPECT_EQ(record.key, std::nullopt);
  EXPECT_EQ(record.value, "two");

  ProduceAnswer answer;
  answer.topics.push_back({"orders", {{2, ErrorCode::invalid_record, -1, 0, "no JSON", {}}}});
  const auto heard = hear_produce(answered(
      question, [&](Writer& out, std::int16_t version) { write_produce(out, version, answer); }));
  ASSERT_TRUE(heard) << heard.error().context;
  EXPECT_EQ(heard->error, ErrorCode::invalid_record);
  EXPECT_EQ(heard->message, "no JSON");
}

// The numbers are those of org.apache.kafka.common.utils.Utils.murmur2, as its clients use them.
TEST(ClientTest, AKeyBelongsWhereJavasClientPutsIt) {
  EXPECT_EQ(partition_of_key("21", 0x7fffffff), -973932308 & 0x7fffffff);
  EXPECT_EQ(partition_of_key("foobar", 0x7fffffff), -790332482 & 0x7fffffff);
  EXPECT_EQ(partition_of_key("a-little-bit-long-string", 0x7fffffff), -985981536 & 0x7fffffff);
  EXPECT_EQ(partition_of_key("abc", 0x7fffffff), 479470107);
}

TEST(ClientTest, OffsetsAreListedOfManyPartitions) {
  ListOffsetsRequest request;
  request.topics.push_back({"orders", {{0, -1, kLatest}, {1, -1, kEarliest}}});
  const Arrived question(ask_list_offsets(request));
  const auto read = read_list_offsets(question.body, question.header);
  ASSERT_TRUE(read) << read.error().context;
  EXPECT_EQ(read->topics.front().partitions[1].timestamp, kEarliest);
  ListOffsetsAnswer answer;
  answer.topics.push_back({"orders", {{1, ErrorCode::none, -1, 42, 3}}});
  const auto heard = hear_list_offsets(answered(question, [&](Writer& out, std::int16_t version) {
    write_list_offsets(out, version, answer);
  }));
  ASSERT_TRUE(heard) << heard.error().context;
  EXPECT_EQ(heard->topics.front().partitions.front().offset, 42);
}

TEST(ClientTest, AGroupIsFoundDescribedAndDeleted) {
  const Arrived finding(ask_coordinator("g"));
  EXPECT_EQ(read_find_coordinator(finding.body, finding.header)->keys.front(), "g");
  const auto found = hear_coordinator(answered(finding, [](Writer& out, std::int16_t version) {
    write_find_coordinator(out, version, {{"g", ErrorCode::none, "", {3, "c", 9094}}});
  }));
  ASSERT_TRUE(found) << found.error().context;
  EXPECT_EQ(found->node, (Broker{3, "c", 9094}));

  const Arrived describing(ask_describe_group("g"));
  EXPECT_EQ(read_describe_groups(describing.body, describing.header)->groups.front(), "g");
  DescribedGroup group;
  group.id = "g";
  group.state = "Stable";
  group.members.push_back({"m", "i", "client", "host", "", "xyz"});
  const auto described =
      hear_describe_group(answered(describing, [&](Writer& out, std::int16_t version) {
        write_describe_groups(out, version, {group});
      }));
  ASSERT_TRUE(described) << described.error().context;
  EXPECT_EQ(described->state, "Stable");
  EXPECT_EQ(described->members.front().assignment, "xyz");

  const Arrived deletion(ask_delete_group("g"));
  EXPECT_EQ(read_delete_groups(deletion.body, deletion.header)->groups.front(), "g");
  const auto deleted = hear_delete_group(answered(deletion, [](Writer& out, std::int16_t) {
    write_delete_groups(out, {{"g", ErrorCode::non_empty_group}});
  }));
  EXPECT_EQ(deleted, ErrorCode::non_empty_group);
}

TEST(ClientTest, AGroupsOffsetsAreReadAndSet) {
  const Arrived asking(ask_offsets("g"));
  const auto asked = read_offset_fetch(asking.body, asking.header);
  ASSERT_TRUE(asked) << asked.error().context;
  EXPECT_FALSE(asked->groups.front().topics);
  OffsetFetchAnswer offsets;
  offsets.groups.push_back({"g", {{"orders", {{1, 42, 3, "m", ErrorCode::none}}}}});
  const auto heard = hear_offsets(answered(asking, [&](Writer& out, std::int16_t version) {
    write_offset_fetch(out, version, offsets);
  }));
  ASSERT_TRUE(heard) << heard.error().context;
  EXPECT_EQ(heard->topics.front().partitions.front().offset, 42);

  OffsetCommitRequest request;
  request.group = "g";
  request.topics.push_back({"orders", {{1, 50, -1, ""}}});
  const Arrived commit(ask_commit(request));
  const auto read = read_offset_commit(commit.body, commit.header);
  ASSERT_TRUE(read) << read.error().context;
  EXPECT_EQ(read->generation, -1);
  EXPECT_EQ(read->topics.front().partitions.front().offset, 50);
}

TEST(ClientTest, AnAssignmentNamesItsPartitions) {
  Writer out(false);
  out.i16(0);
  out.array(1);
  out.string("orders");
  out.array(2);
  out.i32(0);
  out.i32(4);
  out.null_array();
  const std::string assignment = out.take();
  EXPECT_EQ(assigned_partitions(assignment), (std::vector<std::string>{"orders/0", "orders/4"}));
  EXPECT_TRUE(assigned_partitions(assignment.substr(0, 14)).empty());
  EXPECT_TRUE(assigned_partitions("").empty());
}

}  // namespace
}  // namespace kafka
