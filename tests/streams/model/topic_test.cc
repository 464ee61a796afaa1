#include "streams/model/topic.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "streams/model/state/apply.h"
#include "tests/streams/support/founding.h"

namespace stream {
namespace {

using testing::ElementsAre;

class TopicTest : public testing::Test {
 protected:
  TopicTest() {
    run(tests::founding());
    run(cluster::RegisterNode{.node = core::NodeId{1}, .address = "http://h", .token = 5});
  }
  void run(const Command& command) { EXPECT_TRUE(apply(view, command).holds()); }
  void create(const std::string& name) { run(CreateStream{.life = life, .name = name}); }
  std::size_t partitions(const std::string& topic) { return partitions_of(view, topic).size(); }

  const core::Life life{core::NodeId{1}, core::Epoch{1}};
  View view;
};

TEST_F(TopicTest, NamesAreThoseThatKafkaAllows) {
  EXPECT_TRUE(is_topic_name("orders.eu_1-x"));
  EXPECT_TRUE(is_topic_name(std::string(249, 'a')));
  EXPECT_TRUE(is_topic_name("__consumer_offsets"));
  for (const char* ours : {"__groups", "__access", "__ds"}) EXPECT_FALSE(is_topic_name(ours));
  for (const std::string& bad : {std::string(), std::string("."), std::string(".."),
                                 std::string("a/b"), std::string("a b"), std::string(250, 'a')}) {
    EXPECT_FALSE(is_topic_name(bad)) << bad;
  }
}

TEST_F(TopicTest, ATopicHasThePartitionsThatAreThereWithoutAGap) {
  for (const char* name : {"orders/0", "orders/1", "orders/3"}) create(name);
  EXPECT_EQ(partitions("orders"), 2u);
  EXPECT_EQ(partition_of(view, "orders", 1).row->name, "orders/1");
  EXPECT_EQ(partition_of(view, "orders", 2).row, nullptr);
  EXPECT_EQ(partition_of(view, "orders", -1).row, nullptr);
  EXPECT_EQ(partitions("other"), 0u);
}

TEST_F(TopicTest, AStreamByItselfIsATopicOfOnePartitionUnlessThereAreNumberedOnes) {
  create("events");
  EXPECT_EQ(partitions("events"), 1u);
  EXPECT_EQ(partition_of(view, "events", 0).row->name, "events");
  EXPECT_EQ(topic_of(view, *view.find(std::string_view("events"))), "events");
  create("events/0");
  EXPECT_EQ(partition_of(view, "events", 0).row->name, "events/0");
  EXPECT_EQ(topic_of(view, *view.find(std::string_view("events"))), std::nullopt);
}

TEST_F(TopicTest, OnlyWhatTopicsCanBeIsListed) {
  for (const char* name : {"a-b", "a/0", "a/1", "b/c/0", "c d", "e/x", "f/01", "__groups/0"}) {
    create(name);
  }
  EXPECT_THAT(topics(view), ElementsAre("a", "a-b"));
  EXPECT_EQ(partitions(std::string(kGroupStreams)), 0u);
  EXPECT_EQ(partition_of(view, kGroupStreams, 0).row, nullptr);
}

TEST_F(TopicTest, WhateverElseIsBelowATopicsNameHidesNoOther) {
  for (const char* name : {"/0", "a", "a/", "a/+", "a/0", "a/0/x", "a/zz", "a.b/9", "a0", "a0/0",
                           "b", "b/1", "c/!", "c/0", "c/~~"}) {
    create(name);
  }
  EXPECT_THAT(topics(view), ElementsAre("a", "a0", "b", "c"));
}

TEST_F(TopicTest, ATopicThatIsMadeAgainHasAnotherId) {
  create("t/0");
  const auto first = id_of_topic(view, "t");
  ASSERT_TRUE(first);
  EXPECT_EQ(topic_with_id(view, *first), "t");
  run(DeleteStream{.life = life, .stream = *view.names.find("t/0")});
  EXPECT_EQ(topic_with_id(view, *first), std::nullopt);
  create("t/0");
  EXPECT_NE(id_of_topic(view, "t"), first);
  EXPECT_EQ(topic_with_id(view, *first), std::nullopt);
  EXPECT_EQ(topic_with_id(view, {first->first + 1, first->second}), std::nullopt);
}

}  // namespace
}  // namespace stream
