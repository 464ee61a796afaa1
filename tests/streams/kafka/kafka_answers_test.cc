#include <gtest/gtest.h>

#include "streams/kafka/allowed_operations.h"
#include "streams/kafka/answer_errors.h"
#include "streams/protocol/kafka/groups/group_offsets.h"
#include "streams/protocol/kafka/produce.h"
#include "streams/protocol/kafka/sasl.h"

namespace drivers {
namespace {

using kafka::ErrorCode;
using permit::Right;

std::vector<ErrorCode> errors_in(const auto& answer) {
  std::vector<ErrorCode> errors;
  for_each_error(answer, [&errors](ErrorCode error) { errors.push_back(error); });
  return errors;
}

TEST(AnswerErrorsTest, EachErrorOfAnAnswerIsFoundWhereverItIs) {
  kafka::ProduceAnswer produced;
  produced.topics.resize(2);
  produced.topics[0].partitions.resize(2);
  produced.topics[0].partitions[1].error = ErrorCode::invalid_record;
  produced.topics[1].partitions.emplace_back().error = ErrorCode::message_too_large;
  EXPECT_EQ(errors_in(produced),
            (std::vector{ErrorCode::invalid_record, ErrorCode::message_too_large}));

  kafka::OffsetFetchAnswer positions;
  positions.groups.push_back({"g", {}, ErrorCode::not_coordinator});
  EXPECT_EQ(errors_in(positions), std::vector{ErrorCode::not_coordinator});

  const std::vector<kafka::DeletedGroup> groups{{"a", ErrorCode::none},
                                                {"b", ErrorCode::non_empty_group}};
  EXPECT_EQ(errors_in(groups), std::vector{ErrorCode::non_empty_group});
  EXPECT_EQ(errors_in(ErrorCode::illegal_generation), std::vector{ErrorCode::illegal_generation});
}

class AllowedOperationsTest : public testing::Test {
 protected:
  std::int32_t of_topic(const KafkaSender* sender) {
    kafka::MetadataAnswer answer;
    answer.topics.emplace_back().name = "a";
    tell_topic_operations(sender, answer);
    return answer.topics.front().operations;
  }
  std::atomic<std::uint64_t> refusals{0};
};

/// The numbers are those that a Kafka broker without an authorizer tells.
TEST_F(AllowedOperationsTest, WhereNobodyIsAskedWhoItIsEverythingIsAllowed) {
  EXPECT_EQ(of_topic(nullptr), 3576);
  kafka::MetadataAnswer cluster;
  tell_cluster_operations(nullptr, cluster);
  EXPECT_EQ(cluster.operations, 8096);
  std::vector<kafka::DescribedGroup> groups(2);
  groups[1].error = ErrorCode::not_coordinator;
  tell_operations(nullptr, groups);
  EXPECT_EQ(groups[0].operations, 3400);
  EXPECT_EQ(groups[1].operations, kafka::kNoOperations);
}

TEST_F(AllowedOperationsTest, OfATokenItIsWhatItGrants) {
  const std::vector<permit::Grant> grants{{Right::read, "a"}, {Right::manage, "b"}};
  const KafkaSender sender{grants, refusals};
  EXPECT_EQ(of_topic(&sender), (1 << 3) | (1 << 8) | (1 << 10)) << "to read, to describe";
}

}  // namespace
}  // namespace drivers
