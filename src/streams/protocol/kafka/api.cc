#include "streams/protocol/kafka/api.h"

#include <algorithm>
#include <array>

#include "streams/protocol/kafka/sasl.h"

namespace kafka {
namespace {

constexpr std::int16_t kNever = 0x7fff;

// Clients decide by these ranges what they may do; the lies among them are needed: an old
// librdkafka takes Produce from 3 on for "no compression".
constexpr std::array kApis{
    Api{ApiKey::produce, 0, 11, 9, 3, "Produce"},
    Api{ApiKey::fetch, 4, 16, 12, 4, "Fetch"},
    Api{ApiKey::list_offsets, 1, 8, 6, 1, "ListOffsets"},
    Api{ApiKey::metadata, 0, 12, 9, 0, "Metadata"},
    Api{ApiKey::offset_commit, 2, 9, 8, 2, "OffsetCommit"},
    Api{ApiKey::offset_fetch, 1, 9, 6, 1, "OffsetFetch"},
    Api{ApiKey::find_coordinator, 0, 5, 3, 0, "FindCoordinator"},
    Api{ApiKey::join_group, 0, 9, 6, 0, "JoinGroup"},
    Api{ApiKey::heartbeat, 0, 4, 4, 0, "Heartbeat"},
    Api{ApiKey::leave_group, 0, 5, 4, 0, "LeaveGroup"},
    Api{ApiKey::sync_group, 0, 5, 4, 0, "SyncGroup"},
    Api{ApiKey::describe_groups, 0, 5, 5, 0, "DescribeGroups"},
    Api{ApiKey::list_groups, 0, 5, 3, 0, "ListGroups"},
    Api{kSaslHandshake, 0, 1, kNever, 0, "SaslHandshake"},
    Api{ApiKey::api_versions, 0, 4, 3, 0, "ApiVersions"},
    Api{ApiKey::create_topics, 2, 7, 5, 2, "CreateTopics"},
    Api{ApiKey::delete_topics, 1, 6, 4, 1, "DeleteTopics"},
    Api{ApiKey::delete_records, 0, 2, 2, 0, "DeleteRecords"},
    Api{ApiKey::init_producer_id, 0, 4, 2, 0, "InitProducerId"},
    Api{ApiKey::offset_for_leader_epoch, 2, 4, 4, 2, "OffsetForLeaderEpoch"},
    Api{ApiKey::add_partitions_to_txn, 0, 3, 3, 0, "AddPartitionsToTxn"},
    Api{ApiKey::add_offsets_to_txn, 0, 4, 3, 0, "AddOffsetsToTxn"},
    Api{ApiKey::end_txn, 0, 4, 3, 0, "EndTxn"},
    Api{ApiKey::txn_offset_commit, 0, 4, 3, 0, "TxnOffsetCommit"},
    Api{ApiKey::describe_acls, 1, 3, 2, 1, "DescribeAcls"},
    Api{ApiKey::describe_configs, 1, 4, 4, 1, "DescribeConfigs"},
    Api{ApiKey::alter_configs, 0, 2, 2, 0, "AlterConfigs"},
    Api{ApiKey::alter_replica_log_dirs, 1, 2, 2, 1, "AlterReplicaLogDirs"},
    Api{ApiKey::describe_log_dirs, 1, 4, 2, 1, "DescribeLogDirs"},
    Api{kSaslAuthenticate, 0, 2, 2, 0, "SaslAuthenticate"},
    Api{ApiKey::create_partitions, 0, 3, 2, 0, "CreatePartitions"},
    Api{ApiKey::delete_groups, 0, 2, 2, 0, "DeleteGroups"},
    Api{ApiKey::elect_leaders, 0, 2, 2, 0, "ElectLeaders"},
    Api{ApiKey::incremental_alter_configs, 0, 1, 1, 0, "IncrementalAlterConfigs"},
    Api{ApiKey::alter_partition_reassignments, 0, 1, 0, 0, "AlterPartitionReassignments"},
    Api{ApiKey::list_partition_reassignments, 0, 0, 0, 0, "ListPartitionReassignments"},
    Api{ApiKey::offset_delete, 0, 0, kNever, 0, "OffsetDelete"},
    Api{ApiKey::describe_client_quotas, 0, 1, 1, 0, "DescribeClientQuotas"},
    Api{ApiKey::describe_user_scram_credentials, 0, 0, 0, 0, "DescribeUserScramCredentials"},
    Api{ApiKey::describe_quorum, 0, 2, 0, 0, "DescribeQuorum"},
    Api{ApiKey::describe_cluster, 0, 1, 0, 0, "DescribeCluster"},
    Api{ApiKey::describe_producers, 0, 0, 0, 0, "DescribeProducers"},
    Api{ApiKey::describe_transactions, 0, 0, 0, 0, "DescribeTransactions"},
    Api{ApiKey::list_transactions, 0, 1, 0, 0, "ListTransactions"},
    Api{ApiKey::consumer_group_heartbeat, 0, 1, 0, 0, "ConsumerGroupHeartbeat"},
    Api{ApiKey::consumer_group_describe, 0, 1, 0, 0, "ConsumerGroupDescribe"},
    Api{ApiKey::list_config_resources, 0, 1, 0, 0, "ListConfigResources"},
    Api{ApiKey::describe_topic_partitions, 0, 0, 0, 0, "DescribeTopicPartitions"},
};

}  // namespace

std::span<const Api> apis() {
  return kApis;
}

const Api* find_api(std::int16_t key) {
  const auto found = std::find_if(kApis.begin(), kApis.end(), [key](const Api& api) {
    return static_cast<std::int16_t>(api.key) == key;
  });
  return found == kApis.end() ? nullptr : &*found;
}

core::Result<ReadHeader> read_header(std::string_view frame) {
  Reader in(frame, false);
  ReadHeader read;
  RequestHeader& header = read.header;
  header.key = in.i16("api key");
  header.version = in.i16("api version");
  header.correlation = in.i32("correlation id");
  if (!in.ok())
    return core::fail(core::Errc::invalid, "the request is shorter than the minimum of 8 bytes");
  header.api = find_api(header.key);
  header.is_supported = header.api != nullptr && header.version >= header.api->served &&
                        header.version <= header.api->newest;
  if (!header.is_supported) return read;
  header.flexible = header.version >= header.api->flexible;
  header.client_id = in.old_string("client id");
  Reader rest(in.rest(), header.flexible);
  if (in.ok()) rest.end_struct();
  if (!in.ok() || !rest.ok()) {
    return core::fail(core::Errc::invalid,
                      std::string("malformed ") + header.api->name + " request header");
  }
  read.rest = rest.rest();
  return read;
}

void write_header(Writer& out, const RequestHeader& header) {
  out.i32(header.correlation);
  // Who asks for versions does not know yet whether the answer may have tagged fields.
  if (header.key != static_cast<std::int16_t>(ApiKey::api_versions)) out.end_struct();
}

}  // namespace kafka
