#include "streams/kafka/api/api_table.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "streams/kafka/admin/cluster_reports.h"
#include "streams/kafka/admin/partition_mover.h"
#include "streams/kafka/admin/token_reports.h"
#include "streams/kafka/allowed_operations.h"
#include "streams/kafka/api/api_row.h"
#include "streams/kafka/api/special_rules.h"
#include "streams/kafka/groups/group_coordinator.h"
#include "streams/kafka/kafka_service.h"
#include "streams/kafka/transactions/transaction_coordinator.h"
#include "streams/protocol/kafka/admin/quotas.h"
#include "streams/protocol/kafka/api_versions.h"

namespace drivers {

namespace {

using kafka::ErrorCode;
using permit::Right;
using ports::FrameReply;

// Most rows name a codec and a service's method directly. These functions connect the others.

core::Result<CheckedProduce> decode_produce(const KafkaCall& call) {
  TRY(const auto request, kafka::read_produce(call.body, call.header));
  CheckedProduce checked{{}, request.acks};
  const bool has_valid_acks = request.acks >= -1 && request.acks <= 1;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      checked.batches.push_back(check_produced(std::string(topic.name), partition.index,
                                               partition.records, call.header.version,
                                               call.max_batch));
      if (!has_valid_acks) checked.batches.back().error = ErrorCode::invalid_required_acks;
    }
  }
  return checked;
}

auto handle_produce(const KafkaServices& services, const KafkaCall&, CheckedProduce& request) {
  return std::get<ProduceService&>(services).produce(std::move(request.batches));
}

FrameReply encode_produce(const KafkaCall& call, const CheckedProduce& request,
                          const kafka::ProduceAnswer& response) {
  if (request.acks != 0) {
    return reply_with(call.header, kafka::write_produce, call.header.version, response);
  }
  // The producer expects no response, so closing the connection is the only way to report an error.
  FrameReply reply;
  reply.is_silent = true;
  for_each_error(response, [&reply](ErrorCode) { reply.closes = true; });
  return reply;
}

auto handle_fetch(const KafkaServices& services, const KafkaCall& call,
                  kafka::FetchRequest& request) {
  FetchClient client;
  if (call.sender != nullptr) client = {std::string(call.sender->name), call.sender->grants};
  return std::get<FetchService&>(services).fetch(std::move(request), std::move(client),
                                                 &call.fetched);
}

FrameReply encode_fetch(const KafkaCall& call, kafka::FetchAnswer& response) {
  FrameReply reply;
  reply.parts = kafka::write_fetch(call.header, std::move(response));
  call.fetched.attach_to(reply.parts);
  return reply;
}

auto handle_leader_epoch(const KafkaServices& services, const KafkaCall& call,
                         kafka::LeaderEpochRequest& request) {
  return std::get<OffsetService&>(services).leader_epoch_for(call.connection, std::move(request));
}

FrameReply encode_metadata(const KafkaCall& call, const kafka::MetadataRequest& request,
                           kafka::MetadataAnswer& response) {
  if (request.wants_topic_operations) tell_topic_operations(call.sender, response);
  if (request.wants_cluster_operations) tell_cluster_operations(call.sender, response);
  return reply_with(call.header, kafka::write_metadata, call.header.version, response);
}

FrameReply encode_cluster(const KafkaCall& call, const kafka::DescribeClusterRequest& request,
                          kafka::MetadataAnswer& response) {
  if (request.wants_operations) tell_cluster_operations(call.sender, response);
  return reply_with(call.header, kafka::write_describe_cluster, call.header.version, response);
}

FrameReply encode_topic_page(const KafkaCall& call, kafka::TopicPage& response) {
  for (auto& topic : response.topics) {
    if (topic.error == kafka::kTopicDenied || topic.error == ErrorCode::invalid_request) continue;
    topic.operations = topic_operations(call.sender, *topic.name);
  }
  return reply_with(call.header, kafka::write_topic_page, response);
}

FrameReply encode_reassigned(const KafkaCall& call, const kafka::ReassignRequest& request,
                             const kafka::PartitionResults& response) {
  return reply_with(call.header, kafka::write_reassigned, call.header.version,
                    request.allows_factor_change, response);
}

auto handle_find_coordinator(const KafkaServices& services, const KafkaCall&,
                             kafka::FindCoordinatorRequest& request) {
  if (request.is_of_transactions()) {
    return std::get<TransactionCoordinator&>(services).find(std::move(request));
  }
  return std::get<GroupShards&>(services).find(std::move(request));
}

/// Kafka's brokers report a host with a leading slash.
GroupClient client_of(const kafka::RequestHeader& header) {
  return {std::string(header.client_id.value_or("")), "/" + std::string(header.from)};
}

auto handle_join(const KafkaServices& services, const KafkaCall& call,
                 kafka::JoinGroupRequest& request) {
  return std::get<ClassicGroups&>(services).join(std::move(request), call.header.version,
                                                 client_of(call.header));
}

auto handle_consumer_heartbeat(const KafkaServices& services, const KafkaCall& call,
                               kafka::ConsumerHeartbeatRequest& request) {
  return std::get<ConsumerGroups&>(services).beat(std::move(request), client_of(call.header));
}

auto handle_describe_groups(const KafkaServices& services, const KafkaCall& call,
                            kafka::GroupNames& request) {
  return std::get<GroupAdmin&>(services).describe(request, call.header.version);
}

FrameReply encode_groups(const KafkaCall& call, const kafka::GroupNames& request,
                         std::vector<kafka::DescribedGroup>& response) {
  if (request.wants_operations) tell_operations(call.sender, response);
  return reply_with(call.header, kafka::write_describe_groups, call.header.version, response);
}

FrameReply encode_consumers(const KafkaCall& call, const kafka::GroupNames& request,
                            std::vector<kafka::DescribedConsumerGroup>& response) {
  if (request.wants_operations) tell_operations(call.sender, response);
  return reply_with(call.header, kafka::write_describe_consumers, call.header.version, response);
}

auto handle_producer_id(const KafkaServices& services, const KafkaCall&,
                        kafka::ProducerIdRequest& request) {
  if (!request.transactional_id) return std::get<ProducerService&>(services).producer_id();
  return std::get<TransactionCoordinator&>(services).begin(std::move(request));
}

FrameReply encode_producer_id(const KafkaCall& call, kafka::ProducerIdAnswer& response) {
  response.error = kafka::error_for(response.error, call.header);
  return reply_with(call.header, kafka::write_producer_id, response);
}

FrameReply encode_added_partitions(const KafkaCall& call,
                                   std::vector<kafka::OffsetCommitAnswer::Topic>& topics) {
  for (auto& topic : topics) {
    for (auto& [index, error] : topic.partitions) error = kafka::error_for(error, call.header);
  }
  return reply_with(call.header, kafka::write_partition_errors, topics);
}

FrameReply encode_transaction_error(const KafkaCall& call, ErrorCode error) {
  return reply_with(call.header, kafka::write_transaction_error,
                    kafka::error_for(error, call.header));
}

void encode_staged_offsets(kafka::Writer& out, const kafka::OffsetCommitAnswer& response) {
  kafka::write_partition_errors(out, response.topics);
}

kafka::Acls handle_acls(const KafkaCall& call, const kafka::AclFilter& filter) {
  return report_acls(call.sender == nullptr ? nullptr : call.sender->tokens, filter);
}

kafka::ScramUsers handle_scram_users(const KafkaCall& call,
                                     const kafka::ScramUsersRequest& request) {
  return report_scram_users(call.sender == nullptr ? nullptr : call.sender->tokens, request);
}

kafka::Quotas handle_quotas(const KafkaCall&, const kafka::QuotasRequest& request) {
  return kafka::describe_quotas(request);
}

struct NoFields {};

core::Result<NoFields> decode_nothing(const KafkaCall&) {
  return NoFields{};
}

NoFields handle_nothing(const KafkaCall&, const NoFields&) {
  return {};
}

core::Result<NoFields> decode_api_versions(const KafkaCall& call) {
  TRY_VOID(kafka::check_api_versions(call.body, call.header));
  return NoFields{};
}

void encode_api_versions(kafka::Writer& out, std::int16_t version, NoFields) {
  kafka::write_api_versions(out, version, kafka_apis());
}

// KafkaDoor handles SASL on a listener with authentication. Other listeners return an error,
// because a client would retry forever if the connection closed.
void encode_no_mechanisms(kafka::Writer& out, NoFields) {
  kafka::write_sasl_handshake(out, kafka::kIllegalSaslState, {});
}

void encode_no_sasl(kafka::Writer& out, std::int16_t version, NoFields) {
  kafka::write_sasl_words(
      out, version, kafka::kIllegalSaslState,
      "this listener does not use SASL; set security.protocol to PLAINTEXT or SSL", "");
}

constexpr std::int16_t kNever = 0x7fff;
constexpr char kQuorumDenied[] =
    "describing the quorum needs an access token with the viewer grant";

// Each row has {key, name, oldest version, newest version, first flexible version}, the access
// rule, and Steps<decoder, handler, encoder>.
// clang-format off
constexpr std::array kApiRows{
  // An old librdkafka disables compression unless Produce is advertised from version 0.
  ApiRow{{0, "Produce", 0, 11, 9, 3}, rule::Produce{},
    Steps<decode_produce, handle_produce, encode_produce>{}},
  ApiRow{{1, "Fetch", 4, 16, 12}, rule::Fetch{},
    Steps<kafka::read_fetch, handle_fetch, encode_fetch>{}},
  ApiRow{{2, "ListOffsets", 1, 8, 6}, rule::Topics<Right::see>{},
    Steps<kafka::read_list_offsets, &OffsetService::list_offsets, kafka::write_list_offsets>{}},
  ApiRow{{3, "Metadata", 0, 12, 9}, rule::Metadata{},
    Steps<kafka::read_metadata, &MetadataService::metadata, encode_metadata>{}},
  ApiRow{{8, "OffsetCommit", 2, 9, 8}, rule::Group<Right::read, rule::Topics<Right::read>>{},
    Steps<kafka::read_offset_commit, &GroupCommits::commit, kafka::write_offset_commit>{}},
  ApiRow{{9, "OffsetFetch", 1, 9, 6}, rule::OffsetFetch{},
    Steps<kafka::read_offset_fetch, &GroupCommits::offsets, kafka::write_offset_fetch>{}},
  ApiRow{{10, "FindCoordinator", 0, 5, 3}, rule::Coordinators{},
    Steps<kafka::read_find_coordinator, handle_find_coordinator, kafka::write_find_coordinator>{}},
  ApiRow{{11, "JoinGroup", 0, 9, 6}, rule::Group<Right::read>{},
    Steps<kafka::read_join_group, handle_join, kafka::write_join_group>{}},
  ApiRow{{12, "Heartbeat", 0, 4, 4}, rule::Group<Right::read>{},
    Steps<kafka::read_heartbeat, &ClassicGroups::heartbeat, kafka::write_heartbeat>{}},
  ApiRow{{13, "LeaveGroup", 0, 5, 4}, rule::Group<Right::read>{},
    Steps<kafka::read_leave_group, &ClassicGroups::leave, kafka::write_leave_group>{}},
  ApiRow{{14, "SyncGroup", 0, 5, 4}, rule::Group<Right::read>{},
    Steps<kafka::read_sync_group, &ClassicGroups::sync, kafka::write_sync_group>{}},
  ApiRow{{15, "DescribeGroups", 0, 5, 5}, rule::Groups<Right::see>{},
    Steps<kafka::read_describe_groups, handle_describe_groups, encode_groups>{}},
  ApiRow{{16, "ListGroups", 0, 5, 3}, rule::Visible<&kafka::ListedGroups::groups>{},
    Steps<kafka::read_list_groups, &GroupAdmin::list, kafka::write_list_groups>{}},
  ApiRow{{17, "SaslHandshake", 0, 1, kNever}, rule::NoToken{},
    Steps<decode_nothing, handle_nothing, encode_no_mechanisms>{}},
  ApiRow{{18, "ApiVersions", 0, 4, 3}, rule::NoToken{},
    Steps<decode_api_versions, handle_nothing, encode_api_versions>{}},
  ApiRow{{19, "CreateTopics", 2, 7, 5}, rule::Topics<Right::manage>{},
    Steps<kafka::read_create_topics, &TopicAdmin::create_topics, kafka::write_create_topics>{}},
  ApiRow{{20, "DeleteTopics", 1, 6, 4}, rule::Topics<Right::manage>{},
    Steps<kafka::read_delete_topics, &TopicAdmin::delete_topics, kafka::write_delete_topics>{}},
  ApiRow{{21, "DeleteRecords", 0, 2, 2}, rule::Topics<Right::manage>{},
    Steps<kafka::read_delete_records, &TopicAdmin::delete_records, kafka::write_delete_records>{}},
  ApiRow{{22, "InitProducerId", 0, 4, 2}, rule::ProducerId{},
    Steps<kafka::read_producer_id, handle_producer_id, encode_producer_id>{}},
  ApiRow{{23, "OffsetForLeaderEpoch", 2, 4, 4}, rule::Topics<Right::see>{},
    Steps<kafka::read_leader_epoch, handle_leader_epoch, kafka::write_leader_epoch>{}},
  ApiRow{{24, "AddPartitionsToTxn", 0, 3, 3}, rule::Transaction<rule::AllTopicsOrNone>{},
    Steps<kafka::read_add_partitions, &TransactionCoordinator::join, encode_added_partitions>{}},
  ApiRow{{25, "AddOffsetsToTxn", 0, 4, 3}, rule::Transaction<rule::Group<Right::read>>{},
    Steps<kafka::read_add_offsets, &TransactionCoordinator::join_offsets,
          encode_transaction_error>{}},
  ApiRow{{26, "EndTxn", 0, 4, 3}, rule::Transaction<>{},
    Steps<kafka::read_end_transaction, &TransactionCoordinator::end, encode_transaction_error>{}},
  ApiRow{{28, "TxnOffsetCommit", 0, 4, 3}, rule::TransactionOffsets{},
    Steps<kafka::read_transaction_offsets, &GroupCommits::commit_in_transaction,
          encode_staged_offsets>{}},
  ApiRow{{29, "DescribeAcls", 1, 3, 2}, rule::OwnAcls{},
    Steps<kafka::read_acl_filter, handle_acls, kafka::write_acls>{}},
  ApiRow{{32, "DescribeConfigs", 1, 4, 4}, rule::ReadConfigs{},
    Steps<kafka::read_describe_configs, &ConfigAdmin::describe_configs,
          kafka::write_describe_configs>{}},
  ApiRow{{33, "AlterConfigs", 0, 2, 2}, rule::AlterConfigs{},
    Steps<kafka::read_alter_configs, &ConfigAdmin::alter_configs, kafka::write_altered>{}},
  ApiRow{{34, "AlterReplicaLogDirs", 1, 2, 2}, rule::MovePartitions{},
    Steps<kafka::read_log_dir_moves, &PartitionMover::confirm_log_dirs,
          kafka::write_log_dir_moves>{}},
  ApiRow{{35, "DescribeLogDirs", 1, 4, 2}, rule::Visible<&kafka::LogDirs::topics>{},
    Steps<kafka::read_log_dirs, &MetadataService::log_dirs, kafka::write_log_dirs>{}},
  ApiRow{{36, "SaslAuthenticate", 0, 2, 2}, rule::NoToken{},
    Steps<decode_nothing, handle_nothing, encode_no_sasl>{}},
  ApiRow{{37, "CreatePartitions", 0, 3, 2}, rule::Topics<Right::manage>{},
    Steps<kafka::read_create_partitions, &TopicAdmin::create_partitions,
          kafka::write_create_partitions>{}},
  ApiRow{{42, "DeleteGroups", 0, 2, 2}, rule::Groups<Right::manage>{},
    Steps<kafka::read_delete_groups, &GroupAdmin::remove, kafka::write_delete_groups>{}},
  ApiRow{{43, "ElectLeaders", 0, 2, 2}, rule::MovePartitions{},
    Steps<kafka::read_elect, &PartitionMover::elect, kafka::write_elected>{}},
  ApiRow{{44, "IncrementalAlterConfigs", 0, 1, 1}, rule::AlterConfigs{},
    Steps<kafka::read_incremental_alter_configs, &ConfigAdmin::alter_configs,
          kafka::write_altered>{}},
  ApiRow{{45, "AlterPartitionReassignments", 0, 1, 0}, rule::MovePartitions{},
    Steps<kafka::read_reassign, &PartitionMover::reassign, encode_reassigned>{}},
  ApiRow{{46, "ListPartitionReassignments", 0, 0, 0}, rule::Reassignments{},
    Steps<kafka::read_list_reassignments, &PartitionMover::list, kafka::write_reassignments>{}},
  ApiRow{{47, "OffsetDelete", 0, 0, kNever},
    rule::Group<Right::manage, rule::Topics<Right::read>>{},
    Steps<kafka::read_offset_delete, &GroupAdmin::forget_offsets, kafka::write_offset_delete>{}},
  ApiRow{{48, "DescribeClientQuotas", 0, 1, 1}, rule::AnyToken{},
    Steps<kafka::read_quotas, handle_quotas, kafka::write_quotas>{}},
  ApiRow{{50, "DescribeUserScramCredentials", 0, 0, 0}, rule::OwnUser{},
    Steps<kafka::read_scram_users, handle_scram_users, kafka::write_scram_users>{}},
  ApiRow{{55, "DescribeQuorum", 0, 2, 0}, rule::Cluster<Right::view, kQuorumDenied>{},
    Steps<kafka::read_quorum, &ClusterReports::quorum, kafka::write_quorum>{}},
  ApiRow{{60, "DescribeCluster", 0, 1, 0}, rule::AnyToken{},
    Steps<kafka::read_describe_cluster, &MetadataService::describe_cluster, encode_cluster>{}},
  ApiRow{{61, "DescribeProducers", 0, 0, 0}, rule::Topics<Right::see>{},
    Steps<kafka::read_describe_producers, &ProducerService::describe_producers,
          kafka::write_describe_producers>{}},
  ApiRow{{65, "DescribeTransactions", 0, 0, 0}, rule::DescribeTransactions{},
    Steps<kafka::read_describe_transactions, &TransactionCoordinator::describe,
          kafka::write_describe_transactions>{}},
  ApiRow{{66, "ListTransactions", 0, 1, 0}, rule::Visible<&kafka::ListedTransactions::all>{},
    Steps<kafka::read_list_transactions, &TransactionCoordinator::list,
          kafka::write_list_transactions>{}},
  ApiRow{{68, "ConsumerGroupHeartbeat", 0, 1, 0}, rule::Group<Right::read, rule::Subscription>{},
    Steps<kafka::read_consumer_heartbeat, handle_consumer_heartbeat,
          kafka::write_consumer_heartbeat>{}},
  ApiRow{{69, "ConsumerGroupDescribe", 0, 1, 0}, rule::DescribeConsumers{},
    Steps<kafka::read_describe_consumers, &ConsumerGroups::describe_consumers, encode_consumers>{}},
  ApiRow{{74, "ListConfigResources", 0, 1, 0}, rule::Visible<&kafka::ConfigResources::resources>{},
    Steps<kafka::read_config_resources, &ClusterReports::config_resources,
          kafka::write_config_resources>{}},
  ApiRow{{75, "DescribeTopicPartitions", 0, 0, 0}, rule::TopicPage{},
    Steps<kafka::read_topic_page, &ClusterReports::topic_page, encode_topic_page>{}},
};
// clang-format on

constexpr auto kApis = [] {
  std::array<kafka::Api, kApiRows.size()> apis{};
  std::ranges::transform(kApiRows, apis.begin(), &ApiRow::api);
  return apis;
}();
static_assert(std::ranges::adjacent_find(kApis, std::greater_equal(), &kafka::Api::key) ==
                  kApis.end(),
              "the rows must have ascending keys");

const ApiRow& api_row_of(const kafka::Api& api) {
  return kApiRows.at(static_cast<std::size_t>(&api - kApis.data()));
}

}  // namespace

std::span<const kafka::Api> kafka_apis() {
  return kApis;
}

bool needs_token(const kafka::Api& api) {
  return api_row_of(api).needs_token;
}

core::Result<std::unique_ptr<KafkaExchange>> decode_request(const KafkaCall& call) {
  return api_row_of(*call.header.api).open(call);
}

}  // namespace drivers
