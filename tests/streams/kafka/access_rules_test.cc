#include <gtest/gtest.h>

#include "streams/kafka/api/special_rules.h"
#include "streams/protocol/kafka/groups/group_members.h"
#include "streams/protocol/kafka/list_offsets.h"
#include "streams/protocol/kafka/sasl.h"
#include "streams/protocol/kafka/topics.h"
#include "streams/protocol/kafka/transactions/transaction_admin.h"

namespace drivers {
namespace {

using kafka::ErrorCode;
using kafka::kGroupDenied;
using kafka::kTopicDenied;
using permit::Right;
using Errors = std::vector<std::pair<std::string, ErrorCode>>;

class AccessRulesTest : public testing::Test {
 protected:
  using Commit = rule::Group<Right::read, rule::Topics<Right::read>>;
  using Beat = rule::Group<Right::read, rule::Subscription>;

  rule::Check check_with(std::vector<permit::Grant> some) {
    grants = std::move(some);
    return {sender, &view};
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
  std::atomic<std::uint64_t> refusals{0};
  const KafkaSender sender{grants, refusals};
  stream::View view;
};

TEST_F(AccessRulesTest, ATopicThatIsDeniedLeavesTheOthersToBeAsked) {
  rule::Check check = check_with({{Right::read, "a"}});
  kafka::FetchRequest request;
  request.max_wait_ms = 500;
  for (const char* name : {"b", "a", "c"}) {
    request.topics.push_back({.name = name, .id = {}, .partitions = {{.index = 3}}});
  }
  kafka::FetchAnswer denied;
  EXPECT_TRUE(rule::Fetch::admit(check, request, denied));
  ASSERT_EQ(request.topics.size(), 1U);
  EXPECT_EQ(request.topics[0].name, "a");
  EXPECT_EQ(request.max_wait_ms, 0) << "a refusal does not wait for records";
  EXPECT_EQ(errors_of(denied), (Errors{{"b", kTopicDenied}, {"c", kTopicDenied}}));
  EXPECT_EQ(denied.topics[0].partitions[0].index, 3);

  kafka::FetchAnswer answer;
  answer.topics.emplace_back().name = "a";
  rule::add_denied(answer, std::move(denied));
  EXPECT_EQ(answer.topics.size(), 3U);
}

TEST_F(AccessRulesTest, AFetchWithADeniedTopicHasNoSession) {
  rule::Check check = check_with({{Right::read, "a"}});
  kafka::FetchRequest full{.topics = {{"a", {}, {{}}}, {"b", {}, {{}}}}, .session_epoch = 0};
  kafka::FetchRequest incremental = full;
  incremental.session_epoch = 1;
  kafka::FetchAnswer denied;
  EXPECT_TRUE(rule::Fetch::admit(check, full, denied));
  EXPECT_EQ(full.session_epoch, kafka::FetchRequest::kNoSession);
  denied = {};
  EXPECT_FALSE(rule::Fetch::admit(check, incremental, denied));
  EXPECT_EQ(denied.error, ErrorCode::fetch_session_id_not_found);
}

TEST_F(AccessRulesTest, WhereNothingIsLeftNobodyIsAsked) {
  rule::Check check = check_with({{Right::append, "a"}});
  EXPECT_FALSE(check.has_denied);
  kafka::DeleteTopicsRequest request;
  request.topics.push_back({.name = "a", .id = {}});
  std::vector<kafka::TopicOutcome> answer;
  EXPECT_FALSE(rule::Topics<Right::manage>::admit(check, request, answer));
  EXPECT_EQ(answer.at(0).error, kTopicDenied);
  EXPECT_TRUE(check.has_denied);
  kafka::ListOffsetsRequest of_nothing;
  kafka::ListOffsetsAnswer empty;
  EXPECT_TRUE(rule::Topics<Right::see>::admit(check, of_nothing, empty));
}

// Topics go by their names where both are given.
TEST_F(AccessRulesTest, AnIdBesideTheNameOfATopicGrantsNothing) {
  rule::Check check = check_with({{Right::manage, "mine"}});
  kafka::DeleteTopicsRequest request;
  request.topics.push_back({.name = "yours", .id = {1, 2}});
  std::vector<kafka::TopicOutcome> answer;
  EXPECT_FALSE(rule::Topics<Right::manage>::admit(check, request, answer));
  EXPECT_EQ(answer.at(0).error, kTopicDenied);
  kafka::MetadataRequest look;
  look.topics.emplace().push_back({.id = {1, 2}, .name = "yours"});
  kafka::MetadataAnswer told;
  EXPECT_TRUE(rule::Metadata::admit(check, look, told));
  EXPECT_TRUE(look.topics->empty());
}

TEST_F(AccessRulesTest, ABatchThatIsDeniedIsAnsweredInItsPlace) {
  rule::Check check = check_with({{Right::append, "a"}});
  CheckedProduce request{std::vector<ProducedBatch>(2)};
  std::vector<ProducedBatch>& batches = request.batches;
  batches[0].topic = "b";
  batches[1].topic = "a";
  kafka::ProduceAnswer answer;
  EXPECT_TRUE(rule::Produce::admit(check, request, answer));
  EXPECT_EQ(batches[0].error, kTopicDenied);
  EXPECT_EQ(batches[1].error, ErrorCode::none);
}

TEST_F(AccessRulesTest, AMemberNeedsToReadItsGroupAndTheTopicsThatItCommits) {
  rule::Check check = check_with({{Right::read, "workers"}, {Right::read, "jobs"}});
  ErrorCode error = ErrorCode::none;
  kafka::HeartbeatRequest beat;
  beat.group = "others";
  EXPECT_FALSE(rule::Group<Right::read>::admit(check, beat, error));
  EXPECT_EQ(error, kGroupDenied);

  kafka::OffsetCommitRequest commit;
  commit.group = "workers";
  commit.topics = {{"jobs", {{}}}, {"secret", {{}}}};
  kafka::OffsetCommitAnswer answer;
  EXPECT_TRUE(Commit::admit(check, commit, answer));
  EXPECT_EQ(commit.topics.size(), 1U);
  EXPECT_EQ(answer.topics.at(0).partitions.at(0).second, kTopicDenied);
  commit.group = "others";
  kafka::OffsetCommitAnswer whole;
  EXPECT_FALSE(Commit::admit(check, commit, whole));
  EXPECT_EQ(whole.topics.at(0).partitions.at(0).second, kGroupDenied);
}

TEST_F(AccessRulesTest, APatternFindsWhatItsSenderMayRead) {
  rule::Check check = check_with({{Right::read, "workers"}, {Right::manage, "jobs"}});
  kafka::ConsumerHeartbeatRequest beat;
  beat.group = "workers";
  beat.pattern = ".*";
  kafka::ConsumerHeartbeatAnswer answer;
  EXPECT_TRUE(Beat::admit(check, beat, answer));
  EXPECT_EQ(beat.readable, (std::vector<std::string>{"workers", "jobs"}));
  beat.topics = {"jobs", "secret"};
  EXPECT_FALSE(Beat::admit(check, beat, answer));
  EXPECT_EQ(answer.error, kTopicDenied);
}

TEST_F(AccessRulesTest, OfAGroupsPositionsItIsToldThoseOfTopicsThatItMaySee) {
  rule::Check check = check_with({{Right::read, "workers"}, {Right::read, "jobs"}});
  kafka::OffsetFetchRequest request;
  request.groups.push_back({"workers", std::vector<kafka::TopicPartitions>{{"secret", {4}}}});
  request.groups.push_back({"others", std::nullopt});
  kafka::OffsetFetchAnswer denied;
  EXPECT_TRUE(rule::OffsetFetch::admit(check, request, denied));
  ASSERT_EQ(request.groups.size(), 1U);

  kafka::OffsetFetchAnswer answer;  // As if it had asked for all.
  answer.groups.push_back({"workers", {{"hidden", {}}, {"jobs", {}}}});
  rule::OffsetFetch::filter(check, answer);
  rule::add_denied(answer, std::move(denied));
  ASSERT_EQ(answer.groups.size(), 2U);
  EXPECT_EQ(answer.groups[0].topics.at(0).name, "jobs");
  EXPECT_EQ(answer.groups[0].topics.at(1).partitions.at(0).error, kTopicDenied);
  EXPECT_EQ(answer.groups[1].error, kGroupDenied);
}

TEST_F(AccessRulesTest, ATransactionGetsAllOfItsPartitionsOrNone) {
  rule::Check check = check_with({{Right::append, "tx"}, {Right::append, "a"}});
  kafka::AddPartitionsRequest request;
  request.producer.transactional_id = "tx";
  request.topics = {{"a", {0}}, {"b", {0}}};
  std::vector<kafka::OffsetCommitAnswer::Topic> answer;
  EXPECT_FALSE(rule::Transaction<rule::AllTopicsOrNone>::admit(check, request, answer));
  ASSERT_EQ(answer.size(), 2U);
  EXPECT_EQ(answer[0].partitions.at(0).second, kTopicDenied);
  EXPECT_EQ(answer[1].partitions.at(0).second, ErrorCode::operation_not_attempted);

  kafka::EndTransactionRequest end;
  end.producer.transactional_id = "other";
  ErrorCode error = ErrorCode::none;
  EXPECT_FALSE(rule::Transaction<>::admit(check, end, error));
  EXPECT_EQ(error, ErrorCode::transactional_id_authorization_failed);
}

TEST_F(AccessRulesTest, ListsHaveWhatTheirReaderMaySee) {
  rule::Check check = check_with({{Right::append, "a"}});
  kafka::MetadataAnswer topics;
  for (const char* name : {"a", "b"}) topics.topics.emplace_back().name = name;
  rule::Metadata::filter(check, topics);
  ASSERT_EQ(topics.topics.size(), 1U);
  kafka::ListedGroups groups;
  for (const char* name : {"b", "a1"}) groups.groups.emplace_back().id = name;
  rule::Visible<&kafka::ListedGroups::groups>::filter(check, groups);
  ASSERT_EQ(groups.groups.size(), 1U);
  EXPECT_EQ(groups.groups[0].id, "a1");
}

TEST_F(AccessRulesTest, ATopicIsMadeForWhoMayManageIt) {
  rule::Check check = check_with({{Right::append, "a"}, {Right::manage, "b"}});
  kafka::MetadataRequest request;
  request.topics.emplace();
  for (const char* name : {"a", "b", "c"}) request.topics->emplace_back().name = name;
  kafka::MetadataAnswer answer;
  EXPECT_TRUE(rule::Metadata::admit(check, request, answer));
  ASSERT_EQ(request.topics->size(), 2U);
  EXPECT_FALSE(request.topics->at(0).may_create);
  EXPECT_TRUE(request.topics->at(1).may_create);
  EXPECT_EQ(answer.topics.at(0).error, kTopicDenied);
}

}  // namespace
}  // namespace drivers
