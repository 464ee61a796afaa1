#include "streams/kafka/admin/topic_pager.h"

#include <gtest/gtest.h>

#include "streams/kafka/admin/topic_scan.h"
#include "streams/kafka/api/special_rules.h"
#include "streams/model/topic.h"
#include "streams/protocol/kafka/sasl.h"
#include "tests/streams/model/balance/balance_world.h"

namespace drivers {
namespace {
namespace topic_pager_test {

using Names = std::vector<std::string>;

class TopicPagerTest : public testing::Test, public stream::BalanceWorld {
 protected:
  TopicPagerTest() : BalanceWorld(1) {
    // The order of these streams differs from the order of their topics.
    for (const char* name : {"a/0", "a/1", "a/2", "a-b/0", "a-b.c/0", "a-b.c/1", "a.d", "b", "b/0",
                             "c/x", "c-e/0", "__groups/0"}) {
      run(stream::CreateStream{.life = life(1), .name = name});
    }
  }

  Names scan(const std::string& from, std::size_t limit, const std::string& hidden = "") const {
    TopicScan scan(view, from, limit, [&](const std::string& topic) { return topic != hidden; });
    while (scan.step()) {
    }
    return scan.take();
  }

  kafka::TopicPage page(kafka::TopicPageRequest request,
                        const KafkaSender* sender = nullptr) const {
    if (sender != nullptr) {
      rule::Check check{*sender};
      kafka::TopicPage denied;
      EXPECT_TRUE(rule::TopicPage::admit(check, request, denied));
    }
    TopicPager pager(view, request);
    const std::string from = request.cursor ? request.cursor->topic : "";
    const Names topics =
        request.topics.empty() ? scan(from, pager.topics_needed()) : request.topics;
    for (const std::string& topic : topics) pager.add(topic);
    return pager.take();
  }
};

TEST_F(TopicPagerTest, AScanReturnsTheFirstTopicsInNameOrder) {
  const Names all = stream::topics(view);
  ASSERT_EQ(all, (Names{"a", "a-b", "a-b.c", "a.d", "b", "c-e"}));
  for (const std::string from : {"", "a", "a-", "a-b", "a-b.c", "a.", "a0", "c", "z"}) {
    for (const std::string hidden : {"", "a", "a-b", "a-b.c"}) {
      for (std::size_t limit = 1; limit <= all.size() + 1; ++limit) {
        Names expected;
        for (const std::string& topic : all) {
          if (topic >= from && topic != hidden && expected.size() < limit)
            expected.push_back(topic);
        }
        EXPECT_EQ(scan(from, limit, hidden), expected) << from << " " << hidden << " " << limit;
      }
    }
  }
}

TEST_F(TopicPagerTest, PagesOfAnySizeHaveEachPartitionOnce) {
  const Names expected{"a:0", "a:1", "a:2", "a-b:0", "a-b.c:0", "a-b.c:1", "a.d:0", "b:0", "c-e:0"};
  for (std::int32_t limit = 0; limit <= 10; ++limit) {
    kafka::TopicPageRequest request{{}, limit, std::nullopt};
    Names found;
    do {
      const kafka::TopicPage one = page(request);
      const std::size_t before = found.size();
      for (const auto& topic : one.topics) {
        for (const auto& partition : topic.partitions) {
          found.push_back(*topic.name + ":" + std::to_string(partition.index));
        }
      }
      const auto size = static_cast<std::int32_t>(found.size() - before);
      ASSERT_TRUE(size == std::max(limit, 1) || (!one.next && size < limit)) << limit;
      request.cursor = one.next;
    } while (request.cursor && found.size() <= expected.size());
    EXPECT_EQ(found, expected) << limit;
  }
}

TEST_F(TopicPagerTest, ACursorPastTheLastPartitionContinuesWithTheNextTopic) {
  const kafka::TopicPage one = page({{}, 1, kafka::TopicCursor{"a", 3}});
  ASSERT_EQ(one.topics.size(), 2U);
  EXPECT_TRUE(one.topics[0].partitions.empty());
  EXPECT_EQ(one.next, (kafka::TopicCursor{"a-b.c", 0}));
}

TEST_F(TopicPagerTest, ADeniedTopicLooksTheSameWhetherOrNotItExists) {
  const std::vector<permit::Grant> grants{{permit::Right::read, "c"}};
  std::atomic<std::uint64_t> refusals{0};
  const KafkaSender sender{grants, refusals};
  const kafka::TopicPage one = page({{"a", "aa", "c-e", "d"}, 1, std::nullopt}, &sender);
  ASSERT_EQ(one.topics.size(), 4U);
  EXPECT_EQ(one.topics[0].name, "c-e");
  for (std::size_t i = 1; i < one.topics.size(); ++i) {
    EXPECT_EQ(one.topics[i].error, kafka::kTopicDenied);
    EXPECT_FALSE(one.topics[i].id.is_known());
    EXPECT_TRUE(one.topics[i].partitions.empty());
  }
  EXPECT_FALSE(one.next);
}

TEST_F(TopicPagerTest, APartitionWithoutAnOwnerHasTheStandInAsItsLeader) {
  run(cluster::RegisterNode{.node = core::NodeId{9}, .address = "http://n", .kafka = "n:9092"});
  fence(1);
  EXPECT_EQ(page({{"b"}, 1, std::nullopt}).topics.at(0).partitions.at(0).leader, 9);
}

TEST(TopicCursorTest, ACursorMustNameARequestedTopicAndAPartition) {
  EXPECT_TRUE(has_valid_cursor({{"a"}, 1, kafka::TopicCursor{"a", 5}}));
  EXPECT_TRUE(has_valid_cursor({{}, 1, kafka::TopicCursor{"b", 0}}));
  EXPECT_FALSE(has_valid_cursor({{"a"}, 1, kafka::TopicCursor{"b", 0}}));
  EXPECT_FALSE(has_valid_cursor({{"a"}, 1, kafka::TopicCursor{"a", -1}}));
}

}  // namespace topic_pager_test
}  // namespace
}  // namespace drivers
