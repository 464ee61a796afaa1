#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "streams/protocol/kafka/admin/acls.h"
#include "streams/protocol/kafka/admin/config_resources.h"
#include "streams/protocol/kafka/admin/limits.h"
#include "streams/protocol/kafka/admin/quotas.h"
#include "streams/protocol/kafka/admin/reassignments.h"

namespace kafka {
namespace {
namespace admin_requests_test {

using testing::ElementsAre;
using testing::HasSubstr;

RequestHeader flexible_header(std::int16_t version) {
  RequestHeader header;
  header.version = version;
  header.flexible = true;
  return header;
}

std::string reassignment_body(std::size_t replicas) {
  Writer out(true);
  out.i32(1000);
  out.boolean(false);
  out.array(1);
  out.string("t");
  out.array(2);
  out.i32(4);
  out.array(replicas);
  for (std::size_t i = 0; i < replicas; ++i) out.i32(7);
  out.end_struct();
  out.i32(5);
  out.null_array();
  for (int depth = 0; depth < 3; ++depth) out.end_struct();
  return out.take();
}

TEST(AdminRequestsTest, NullReplicasAreACancellation) {
  const auto request = read_reassign(reassignment_body(1), flexible_header(1));
  ASSERT_TRUE(request);
  EXPECT_FALSE(request->allows_factor_change);
  const auto& partitions = request->topics.at(0).partitions;
  EXPECT_THAT(partitions.at(0).replicas.value(), ElementsAre(7));
  EXPECT_EQ(partitions.at(1).index, 5);
  EXPECT_FALSE(partitions.at(1).replicas);
}

TEST(AdminRequestsTest, EveryTruncationOfAReassignmentIsAnError) {
  const std::string body = reassignment_body(2);
  for (std::size_t size = 0; size < body.size(); ++size) {
    EXPECT_FALSE(read_reassign(body.substr(0, size), flexible_header(1))) << size;
  }
}

TEST(AdminRequestsTest, TheElementLimitCountsAllArraysOfARequest) {
  constexpr std::size_t kTopicAndPartitions = 3;
  const std::size_t fitting = kMaxAdminElements - kTopicAndPartitions;
  EXPECT_TRUE(read_reassign(reassignment_body(fitting), flexible_header(1)));
  const auto refused = read_reassign(reassignment_body(fitting + 1), flexible_header(1));
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context,
              HasSubstr("'replicas' exceeds the request's limit of 100000"));
}

TEST(AdminRequestsTest, AMovingPartitionHasBothNodesAsReplicas) {
  Reassignments response;
  response.topics.push_back({"t", {{.index = 3, .from = 1, .to = 2}}});
  Writer out(true);
  write_reassignments(out, response);
  const std::string bytes = out.take();
  Reader in(bytes, true);
  in.i32("throttle");
  EXPECT_EQ(in.i16("error"), 0);
  EXPECT_FALSE(in.nullable_string("message"));
  EXPECT_EQ(in.array("topics"), 1U);
  EXPECT_EQ(in.string("name"), "t");
  EXPECT_EQ(in.array("partitions"), 1U);
  EXPECT_EQ(in.i32("index"), 3);
  const auto ids = [&in] {
    std::vector<std::int32_t> found(in.array("ids"));
    for (std::int32_t& id : found) id = in.i32("id");
    return found;
  };
  EXPECT_THAT(ids(), ElementsAre(2, 1)) << "all replicas";
  EXPECT_THAT(ids(), ElementsAre(2)) << "adding";
  EXPECT_THAT(ids(), ElementsAre(1)) << "removing";
}

TEST(AdminRequestsTest, ConfigResourcesDefaultToClientMetricsInVersion0AndToAllTypesLater) {
  const auto old = read_config_resources(std::string(1, '\0'), flexible_header(0));
  EXPECT_THAT(old.value().types, ElementsAre(ConfigKind::client_metrics));
  const auto all = read_config_resources(std::string("\1\0", 2), flexible_header(1));
  EXPECT_EQ(all.value().types.size(), 5U);
  EXPECT_TRUE(has_known_types(*all));
  const auto odd = read_config_resources(std::string("\3\2\3\0", 4), flexible_header(1));
  EXPECT_FALSE(has_known_types(odd.value()));
}

TEST(AdminRequestsTest, QuotaFiltersAreValidated) {
  using Match = QuotasRequest::MatchType;
  const auto error = [](std::vector<QuotasRequest::Component> components) {
    return describe_quotas({std::move(components)}).error;
  };
  EXPECT_EQ(error({{"user", Match::exact, true}, {"client-id", Match::any}}), ErrorCode::none);
  EXPECT_EQ(error({{"user", Match::exact, false}}), ErrorCode::invalid_request);
  EXPECT_EQ(error({{"user", Match::any}, {"ip", Match::any}}), ErrorCode::invalid_request);
  EXPECT_EQ(error({{"ip", Match::any}, {"ip", Match::any}}), ErrorCode::invalid_request);
  EXPECT_EQ(error({{"group", Match::any}}), ErrorCode::unsupported_version);
}

TEST(AdminRequestsTest, AnAclFilterMatchesPatternsAsInKafka) {
  const AclResource prefixed{AclResourceType::topic, AclPattern::prefixed, "ord"};
  const AclResource wildcard{AclResourceType::topic, AclPattern::literal, "*"};
  AclFilter filter{.name = "orders", .pattern = AclPattern::match};
  EXPECT_TRUE(filter.matches(prefixed));
  EXPECT_TRUE(filter.matches(wildcard));
  filter.pattern = AclPattern::any;
  EXPECT_FALSE(filter.matches(prefixed)) << "only MATCH resolves prefixes";
  EXPECT_FALSE(filter.matches(wildcard));
  filter.name = "ord";
  EXPECT_TRUE(filter.matches(prefixed));
  filter.pattern = AclPattern::literal;
  EXPECT_FALSE(filter.matches(prefixed));
  EXPECT_FALSE(AclFilter{.type = AclResourceType::group}.matches(prefixed));

  const AclEntry entry{"User:a", AclOperation::all};
  EXPECT_TRUE((AclFilter{.principal = "User:a", .host = "*"}.matches(entry)));
  EXPECT_FALSE(AclFilter{.principal = "User:b"}.matches(entry));
  EXPECT_FALSE(AclFilter{.host = "10.0.0.1"}.matches(entry));
  EXPECT_FALSE(AclFilter{.operation = AclOperation::read}.matches(entry));
  EXPECT_FALSE(AclFilter{.permission = AclPermission::deny}.matches(entry));
}

}  // namespace admin_requests_test
}  // namespace
}  // namespace kafka
