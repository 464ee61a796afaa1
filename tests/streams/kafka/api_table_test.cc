#include "streams/kafka/api/api_table.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "streams/kafka/api/kafka_exchange.h"

namespace drivers {
namespace {
namespace api_table_test {

using Names = std::set<std::string>;

/// Returns a request body in which every array has one element and every name has one byte.
std::string sample_body(const kafka::RequestHeader& header) {
  std::string twos(1000, '\2');  // A compact length of 2 means one element.
  if (header.flexible) return twos;
  kafka::Writer offset_delete(false);
  offset_delete.string("g");
  offset_delete.array(0);
  return offset_delete.take();
}

kafka::RequestHeader header_of(const kafka::Api& api, std::int16_t version) {
  kafka::RequestHeader header;
  header.key = api.key;
  header.api = &api;
  header.version = version;
  header.flexible = version >= api.flexible;
  return header;
}

bool is_denied(const kafka::Api& api, const std::vector<permit::Grant>& grants) {
  const bool has_only_topic_ids = kafka::ApiKey{api.key} == kafka::ApiKey::fetch;
  const auto header = header_of(api, has_only_topic_ids ? api.flexible : api.newest);
  const std::string body = sample_body(header);
  std::atomic<std::uint64_t> refusals{0};
  const KafkaSender sender{grants, refusals};
  ports::MemoryHold fetched;
  KafkaConnection connection;
  const KafkaCall call{header, body, &sender, 1000, fetched, connection};
  const auto exchange = decode_request(call);
  EXPECT_TRUE(exchange) << api.name;
  if (!exchange) return false;
  const stream::View view;
  KafkaApiMeter meter;
  (*exchange)->admit(&view);
  (*exchange)->finish(meter);
  return refusals == 1;
}

std::string sufficient_grants(const kafka::Api& api) {
  if (!needs_token(api)) return "no token";
  if (!is_denied(api, {})) return "any token";
  std::string found;
  for (const char* grant : {"read:", "append:", "manage:", "viewer", "operator", "admin"}) {
    if (is_denied(api, {permit::parse_grant(grant).value()})) continue;
    if (!found.empty()) found += ' ';
    found += grant;
  }
  return found;
}

TEST(ApiTableTest, EachApiNeedsItsGrant) {
  const std::map<std::string, Names> expected{
      {"no token", {"ApiVersions", "SaslHandshake", "SaslAuthenticate"}},
      // Except for the first two, these restrict their responses to visible names.
      {"any token",
       {"DescribeCluster", "DescribeClientQuotas", "DescribeAcls", "DescribeLogDirs",
        "DescribeTopicPartitions", "DescribeUserScramCredentials", "ListConfigResources",
        "ListGroups", "ListTransactions"}},
      {"read: append: manage: admin",
       {"Metadata", "ListOffsets", "OffsetForLeaderEpoch", "OffsetFetch", "FindCoordinator",
        "DescribeGroups", "ConsumerGroupDescribe", "DescribeConfigs", "DescribeProducers",
        "DescribeTransactions"}},
      {"read: append: manage: viewer operator admin", {"ListPartitionReassignments"}},
      {"read: manage: admin",
       {"Fetch", "OffsetCommit", "JoinGroup", "SyncGroup", "Heartbeat", "LeaveGroup",
        "ConsumerGroupHeartbeat"}},
      {"append: manage: admin", {"Produce", "InitProducerId", "AddPartitionsToTxn", "EndTxn"}},
      // The first two also accept `read` together with `append`.
      {"manage: admin",
       {"AddOffsetsToTxn", "TxnOffsetCommit", "CreateTopics", "DeleteTopics", "CreatePartitions",
        "DeleteRecords", "AlterConfigs", "IncrementalAlterConfigs", "DeleteGroups",
        "OffsetDelete"}},
      {"viewer operator admin", {"DescribeQuorum"}},
      {"operator admin", {"AlterPartitionReassignments", "AlterReplicaLogDirs", "ElectLeaders"}}};
  std::map<std::string, Names> found;
  for (const kafka::Api& api : kafka_apis()) found[sufficient_grants(api)].insert(api.name);
  EXPECT_EQ(found, expected);
}

TEST(ApiTableTest, AnEmptyBodyIsMalformed) {
  ports::MemoryHold fetched;
  for (const kafka::Api& api : kafka_apis()) {
    if (!needs_token(api)) continue;
    const auto header = header_of(api, api.newest);
    KafkaConnection connection;
    const KafkaCall call{header, "", nullptr, 1000, fetched, connection};
    EXPECT_FALSE(decode_request(call)) << api.name;
  }
}

}  // namespace api_table_test
}  // namespace
}  // namespace drivers
