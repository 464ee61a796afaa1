#include "streams/kafka/admin/token_reports.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "streams/kafka/api/special_rules.h"
#include "streams/protocol/kafka/sasl.h"

namespace drivers {
namespace {
namespace token_reports_test {

using kafka::AclOperation;
using kafka::AclPattern;
using kafka::AclResourceType;
using kafka::ErrorCode;
using permit::Right;
using testing::ElementsAre;

class TokenReportsTest : public testing::Test {
 protected:
  TokenReportsTest() {
    add("root", {{Right::admin}});
    add("ops", {{Right::operate}});
    add("app", {{Right::read, "in"}, {Right::append, "out"}, {Right::manage, "own"}});
    add("reader", {{Right::read, ""}});
  }
  void add(const std::string& name, std::vector<permit::Grant> grants) {
    tokens[name] = {name, std::move(grants), "", {.rounds = 4096}, {.rounds = 8192}};
  }
  KafkaSender sender(const std::string& name) {
    const permit::Token& token = tokens.at(name);
    return {token.grants, refusals, token.name, &tokens};
  }
  std::set<std::string> principals(const std::string& name, kafka::AclFilter filter = {}) {
    const KafkaSender caller = sender(name);
    rule::Check check{caller};
    kafka::Acls acls;
    if (rule::OwnAcls::admit(check, filter, acls)) acls = report_acls(&tokens, filter);
    std::set<std::string> found;
    for (const auto& [resource, entries] : acls.entries) {
      for (const kafka::AclEntry& entry : entries) found.insert(entry.principal);
    }
    return found;
  }
  kafka::ScramUsers scram_users(const KafkaSender& caller, kafka::ScramUsersRequest request) {
    rule::Check check{caller};
    kafka::ScramUsers users;
    EXPECT_TRUE(rule::OwnUser::admit(check, request, users));
    users = report_scram_users(&tokens, request);
    rule::OwnUser::filter(check, users);
    return users;
  }

  permit::Tokens tokens;
  std::atomic<std::uint64_t> refusals{0};
};

TEST_F(TokenReportsTest, OnlyAnAdminSeesTheAclsOfOtherTokens) {
  EXPECT_THAT(principals("root"), ElementsAre("User:app", "User:ops", "User:reader", "User:root"));
  EXPECT_THAT(principals("ops"), ElementsAre("User:ops"));
  EXPECT_THAT(principals("app"), ElementsAre("User:app"));
  EXPECT_THAT(principals("app", {.principal = "User:root"}), ElementsAre());
}

TEST_F(TokenReportsTest, TheAclsAllowExactlyTheOperationsThatTheGrantsAllow) {
  struct Check {
    AclResourceType type;
    AclOperation operation;
    Right right;
  };
  const std::vector<Check> checks{
      {AclResourceType::topic, AclOperation::read, Right::read},
      {AclResourceType::topic, AclOperation::write, Right::append},
      {AclResourceType::topic, AclOperation::alter, Right::manage},
      {AclResourceType::topic, AclOperation::describe_configs, Right::see},
      {AclResourceType::group, AclOperation::read, Right::read},
      {AclResourceType::group, AclOperation::describe, Right::see},
      {AclResourceType::transactional_id, AclOperation::write, Right::append},
      {AclResourceType::transactional_id, AclOperation::describe, Right::see}};
  for (const auto& [token_name, token] : tokens) {
    for (const std::string name : {"in-1", "out", "own.x", "o", "other"}) {
      for (const Check& check : checks) {
        kafka::AclFilter filter{check.type, name, AclPattern::match, "User:" + token_name};
        filter.operation = check.operation;
        const bool has_operation = !principals("root", filter).empty();
        filter.operation = AclOperation::all;
        EXPECT_EQ(has_operation || !principals("root", filter).empty(),
                  permit::is_granted(token.grants, {check.right, name}))
            << token_name << " " << name << " " << static_cast<int>(check.operation);
      }
    }
  }
}

TEST_F(TokenReportsTest, ScramUsersDoNotRevealWhetherAnotherTokenExists) {
  const KafkaSender app = sender("app");
  const kafka::ScramUsers named = scram_users(app, {{"none", "root"}});
  ASSERT_EQ(named.users.size(), 2U);
  for (const auto& user : named.users) {
    EXPECT_EQ(user.error, ErrorCode::cluster_authorization_failed);
    EXPECT_TRUE(user.credentials.empty());
  }
  const kafka::ScramUsers all = scram_users(app, {});
  ASSERT_EQ(all.users.size(), 1U);
  EXPECT_EQ(all.users[0].name, "app");
}

TEST_F(TokenReportsTest, AnAdminSeesTheMechanismsOfEveryToken) {
  using Credential = kafka::ScramUsers::Credential;
  using Mechanism = kafka::ScramUsers::Mechanism;
  const KafkaSender root = sender("root");
  EXPECT_EQ(scram_users(root, {}).users.size(), 4U);
  const kafka::ScramUsers named = scram_users(root, {{"app", "none", "ops", "ops"}});
  ASSERT_EQ(named.users.size(), 3U);
  EXPECT_EQ(named.users[0].credentials,
            (std::vector<Credential>{{Mechanism::sha256, 4096}, {Mechanism::sha512, 8192}}));
  EXPECT_EQ(named.users[1].error, ErrorCode::resource_not_found);
  EXPECT_EQ(named.users[2].error, ErrorCode::duplicate_resource);
}

TEST_F(TokenReportsTest, AListenerWithoutAuthenticationRevealsNoTokens) {
  EXPECT_EQ(report_acls(nullptr, {}).error, ErrorCode::security_disabled);
  EXPECT_TRUE(report_scram_users(nullptr, {}).users.empty());
  EXPECT_EQ(report_scram_users(nullptr, {{"root"}}).users.at(0).error,
            ErrorCode::resource_not_found);
}

TEST_F(TokenReportsTest, GroupConfigsNeedManageAndLogLevelsNeedOperator) {
  const auto denied = [this](const std::string& token, kafka::ConfigKind kind, const char* name) {
    const KafkaSender caller = sender(token);
    rule::Check check{caller};
    kafka::AlterConfigsRequest request;
    request.resources.push_back({static_cast<std::int8_t>(kind), name, {}});
    std::vector<kafka::AlteredResource> response;
    rule::AlterConfigs::admit(check, request, response);
    EXPECT_EQ(request.resources.size() + response.size(), 1U);
    return response.empty() ? ErrorCode::none : response[0].error;
  };
  EXPECT_EQ(denied("app", kafka::ConfigKind::group, "own"), ErrorCode::none);
  EXPECT_EQ(denied("app", kafka::ConfigKind::group, "in"), kafka::kGroupDenied);
  EXPECT_EQ(denied("app", kafka::ConfigKind::broker_logger, "1"),
            ErrorCode::cluster_authorization_failed);
  EXPECT_EQ(denied("ops", kafka::ConfigKind::broker_logger, "1"), ErrorCode::none);
}

}  // namespace token_reports_test
}  // namespace
}  // namespace drivers
