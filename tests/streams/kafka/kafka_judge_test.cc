#include "streams/kafka/kafka_judge.h"

#include <gtest/gtest.h>

#include "streams/protocol/kafka/sasl.h"
#include "streams/protocol/kafka/transactions/transaction_admin.h"

namespace drivers {
namespace {

using kafka::ErrorCode;
using kafka::kGroupDenied;
using kafka::kTopicDenied;
using permit::Right;
using Errors = std::vector<std::pair<std::string, ErrorCode>>;

class KafkaJudgeTest : public testing::Test {
 protected:
  KafkaJudge judge_with(std::vector<permit::Grant> some) {
    grants = std::move(some);
    return KafkaJudge(grants, std::make_shared<const stream::View>());
  }
  template <class Answer>
  static Errors errors_of(const Answer& answer) {
    Errors errors;
    for (const auto& topic : answer.topics) {
      for (const auto& one : topic.partitions) errors.emplace_back(topic.name, one.error);
    }
    return errors;
  }

  std::vector<permit::Grant> grants;
};

TEST_F(KafkaJudgeTest, ATopicThatIsDeniedLeavesTheOthersToBeAsked) {
  KafkaJudge judge = judge_with({{Right::read, "a"}});
  kafka::FetchRequest request;
  request.max_wait_ms = 500;
  for (const char* name : {"b", "a", "c"}) {
    request.topics.push_back({.name = name, .id = {}, .partitions = {{.index = 3}}});
  }
  kafka::FetchAnswer denied;
  EXPECT_TRUE(judge.withhold(request, denied));
  ASSERT_EQ(request.topics.size(), 1U);
  EXPECT_EQ(request.topics[0].name, "a");
  EXPECT_EQ(request.max_wait_ms, 0) << "a refusal does not wait for records";
  EXPECT_EQ(errors_of(denied), (Errors{{"b", kTopicDenied}, {"c", kTopicDenied}}));
  EXPECT_EQ(denied.topics[0].partitions[0].index, 3);

  kafka::FetchAnswer answer;
  answer.topics.emplace_back().name = "a";
  add_denied(answer, std::move(denied));
  EXPECT_EQ(answer.topics.size(), 3U);
}

TEST_F(KafkaJudgeTest, WhereNothingIsLeftNobodyIsAsked) {
  KafkaJudge judge = judge_with({{Right::append, "a"}});
  EXPECT_FALSE(judge.has_denied());
  kafka::DeleteTopicsRequest request;
  request.topics.push_back({.name = "a", .id = {}});
  std::vector<kafka::TopicOutcome> answer;
  EXPECT_FALSE(judge.withhold(request, answer));
  EXPECT_EQ(answer.at(0).error, kTopicDenied);
  EXPECT_TRUE(judge.has_denied());
  kafka::ListOffsetsRequest of_nothing;
  kafka::ListOffsetsAnswer empty;
  EXPECT_TRUE(judge.withhold(of_nothing, empty));
}

// Topics go by their names where both are given.
TEST_F(KafkaJudgeTest, AnIdBesideTheNameOfATopicGrantsNothing) {
  KafkaJudge judge = judge_with({{Right::manage, "mine"}});
  kafka::DeleteTopicsRequest request;
  request.topics.push_back({.name = "yours", .id = {1, 2}});
  std::vector<kafka::TopicOutcome> answer;
  EXPECT_FALSE(judge.withhold(request, answer));
  EXPECT_EQ(answer.at(0).error, kTopicDenied);
  kafka::MetadataRequest look;
  look.topics.emplace().push_back({.id = {1, 2}, .name = "yours"});
  kafka::MetadataAnswer told;
  EXPECT_TRUE(judge.withhold(look, told));
  EXPECT_TRUE(look.topics->empty());
}

TEST_F(KafkaJudgeTest, ABatchThatIsDeniedIsAnsweredInItsPlace) {
  KafkaJudge judge = judge_with({{Right::append, "a"}});
  std::vector<ProducedBatch> batches(2);
  batches[0].topic = "b";
  batches[1].topic = "a";
  kafka::ProduceAnswer answer;
  EXPECT_TRUE(judge.withhold(batches, answer));
  EXPECT_EQ(batches[0].error, kTopicDenied);
  EXPECT_EQ(batches[1].error, ErrorCode::none);
}

TEST_F(KafkaJudgeTest, AMemberNeedsToReadItsGroupAndTheTopicsThatItCommits) {
  KafkaJudge judge = judge_with({{Right::read, "workers"}, {Right::read, "jobs"}});
  ErrorCode error = ErrorCode::none;
  kafka::HeartbeatRequest beat;
  beat.group = "others";
  EXPECT_FALSE(judge.withhold(beat, error));
  EXPECT_EQ(error, kGroupDenied);

  kafka::OffsetCommitRequest commit;
  commit.group = "workers";
  commit.topics = {{"jobs", {{}}}, {"secret", {{}}}};
  kafka::OffsetCommitAnswer answer;
  EXPECT_TRUE(judge.withhold(commit, answer));
  EXPECT_EQ(commit.topics.size(), 1U);
  EXPECT_EQ(answer.topics.at(0).partitions.at(0).second, kTopicDenied);
  commit.group = "others";
  kafka::OffsetCommitAnswer whole;
  EXPECT_FALSE(judge.withhold(commit, whole));
  EXPECT_EQ(whole.topics.at(0).partitions.at(0).second, kGroupDenied);
}

TEST_F(KafkaJudgeTest, APatternFindsWhatItsSenderMayRead) {
  KafkaJudge judge = judge_with({{Right::read, "workers"}, {Right::manage, "jobs"}});
  kafka::ConsumerHeartbeatRequest beat;
  beat.group = "workers";
  beat.pattern = ".*";
  kafka::ConsumerHeartbeatAnswer answer;
  EXPECT_TRUE(judge.withhold(beat, answer));
  EXPECT_EQ(beat.readable, (std::vector<std::string>{"workers", "jobs"}));
  beat.topics = {"jobs", "secret"};
  EXPECT_FALSE(judge.withhold(beat, answer));
  EXPECT_EQ(answer.error, kTopicDenied);
}

TEST_F(KafkaJudgeTest, OfAGroupsPositionsItIsToldThoseOfTopicsThatItMaySee) {
  KafkaJudge judge = judge_with({{Right::read, "workers"}, {Right::read, "jobs"}});
  kafka::OffsetFetchRequest request;
  request.groups.push_back({"workers", std::vector<kafka::TopicPartitions>{{"secret", {4}}}});
  request.groups.push_back({"others", std::nullopt});
  kafka::OffsetFetchAnswer denied;
  EXPECT_TRUE(judge.withhold(request, denied));
  ASSERT_EQ(request.groups.size(), 1U);

  kafka::OffsetFetchAnswer answer;  // As if it had asked for all.
  answer.groups.push_back({"workers", {{"hidden", {}}, {"jobs", {}}}});
  judge.hide(answer);
  add_denied(answer, std::move(denied));
  ASSERT_EQ(answer.groups.size(), 2U);
  EXPECT_EQ(answer.groups[0].topics.at(0).name, "jobs");
  EXPECT_EQ(answer.groups[0].topics.at(1).partitions.at(0).error, kTopicDenied);
  EXPECT_EQ(answer.groups[1].error, kGroupDenied);
}

TEST_F(KafkaJudgeTest, ATransactionGetsAllOfItsPartitionsOrNone) {
  KafkaJudge judge = judge_with({{Right::append, "tx"}, {Right::append, "a"}});
  kafka::AddPartitionsRequest request;
  request.producer.transactional_id = "tx";
  request.topics = {{"a", {0}}, {"b", {0}}};
  std::vector<kafka::OffsetCommitAnswer::Topic> answer;
  EXPECT_FALSE(judge.withhold(request, answer));
  ASSERT_EQ(answer.size(), 2U);
  EXPECT_EQ(answer[0].partitions.at(0).second, kTopicDenied);
  EXPECT_EQ(answer[1].partitions.at(0).second, ErrorCode::operation_not_attempted);

  kafka::EndTransactionRequest end;
  end.producer.transactional_id = "other";
  ErrorCode error = ErrorCode::none;
  EXPECT_FALSE(judge.withhold(end, error));
  EXPECT_EQ(error, ErrorCode::transactional_id_authorization_failed);
}

TEST_F(KafkaJudgeTest, ListsHaveWhatTheirReaderMaySee) {
  KafkaJudge judge = judge_with({{Right::append, "a"}});
  kafka::MetadataAnswer topics;
  for (const char* name : {"a", "b"}) topics.topics.emplace_back().name = name;
  judge.hide(topics);
  ASSERT_EQ(topics.topics.size(), 1U);
  kafka::ListedGroups groups;
  for (const char* name : {"b", "a1"}) groups.groups.emplace_back().id = name;
  judge.hide(groups);
  ASSERT_EQ(groups.groups.size(), 1U);
  EXPECT_EQ(groups.groups[0].id, "a1");
}

TEST_F(KafkaJudgeTest, ATopicIsMadeForWhoMayManageIt) {
  KafkaJudge judge = judge_with({{Right::append, "a"}, {Right::manage, "b"}});
  kafka::MetadataRequest request;
  request.topics.emplace();
  for (const char* name : {"a", "b", "c"}) request.topics->emplace_back().name = name;
  kafka::MetadataAnswer answer;
  EXPECT_TRUE(judge.withhold(request, answer));
  ASSERT_EQ(request.topics->size(), 2U);
  EXPECT_FALSE(request.topics->at(0).may_create);
  EXPECT_TRUE(request.topics->at(1).may_create);
  EXPECT_EQ(answer.topics.at(0).error, kTopicDenied);
}

}  // namespace
}  // namespace drivers
