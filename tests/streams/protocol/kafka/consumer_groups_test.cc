#include "streams/protocol/kafka/groups/consumer_groups.h"

#include <gtest/gtest.h>

#include "streams/kafka/api/api_table.h"
#include "streams/protocol/kafka/client/groups.h"

namespace kafka {
namespace {

RequestHeader header_of(std::int16_t version) {
  RequestHeader header;
  header.api =
      find_api(drivers::kafka_apis(), static_cast<std::int16_t>(ApiKey::consumer_group_heartbeat));
  header.version = version;
  header.flexible = true;
  return header;
}

TEST(ConsumerGroupsTest, AMemberSaysOnlyWhatHasChanged) {
  Writer out(true);
  out.string("g");
  out.string("m");
  out.i32(3);
  out.nullable_string(std::nullopt);
  out.nullable_string(std::nullopt);
  out.i32(-1);
  out.null_array();
  out.nullable_string(std::nullopt);
  out.nullable_string(std::nullopt);
  out.array(1);
  out.uuid({1, 2});
  out.array(2);
  out.i32(0);
  out.i32(5);
  out.end_struct();
  out.end_struct();
  const std::string body = out.take();
  const auto request = read_consumer_heartbeat(body, header_of(1));
  ASSERT_TRUE(request) << request.error().context;
  EXPECT_EQ(request->epoch, 3);
  EXPECT_FALSE(request->rebalance_ms || request->topics || request->pattern || request->assignor);
  EXPECT_EQ(request->owned, (std::vector<IdentifiedPartitions>{{{1, 2}, {0, 5}}}));
  EXPECT_FALSE(read_consumer_heartbeat(std::string_view(body).substr(0, 20), header_of(1)));
}

TEST(ConsumerGroupsTest, AnAnswerWithoutAShareIsShorterByIt) {
  ConsumerHeartbeatAnswer answer;
  answer.member = "m";
  answer.epoch = 3;
  answer.interval_ms = 3'000;
  Writer without(true);
  write_consumer_heartbeat(without, answer);
  const std::string expected = std::string("\0\0\0\0\0\0\0\2m\0\0\0\3\0\0\x0b\xb8\xff\0", 19);
  EXPECT_EQ(without.take(), expected);
  answer.assigned.emplace();
  Writer with(true);
  write_consumer_heartbeat(with, answer);
  EXPECT_EQ(with.take(), expected.substr(0, 17) + std::string("\1\1\0\0", 4));
}

TEST(ConsumerGroupsTest, WhatIsDescribedIsReadByTheCommands) {
  DescribedConsumerGroup group;
  group.id = "g";
  group.state = "Stable";
  group.epoch = 4;
  group.assignor = "uniform";
  group.members.push_back({.id = "m",
                           .epoch = 4,
                           .client_id = "c",
                           .topics = {"t"},
                           .assigned = {{{1, 2}, "t", {0, 1}}},
                           .target = {{{1, 2}, "t", {0, 1}}}});
  Writer out(true);
  write_describe_consumers(out, 0, {group});
  const std::string body = out.take();
  const auto heard = hear_describe_consumers(body);
  ASSERT_TRUE(heard) << heard.error().context;
  EXPECT_EQ(heard->state, "Stable");
  ASSERT_EQ(heard->members.size(), 1U);
  EXPECT_EQ(assigned_partitions(heard->members[0]), (std::vector<std::string>{"t/0", "t/1"}));

  const Question question = ask_describe_consumers("g");
  const auto asked = read_describe_consumers(question.body, header_of(0));
  ASSERT_TRUE(asked) << asked.error().context;
  EXPECT_EQ(asked->groups, std::vector<std::string>{"g"});
}

}  // namespace
}  // namespace kafka
