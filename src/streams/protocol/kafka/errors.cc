#include "streams/protocol/kafka/errors.h"

#include <algorithm>
#include <array>
#include <utility>

#include "streams/protocol/kafka/sasl.h"

namespace kafka {
namespace {

constexpr std::array kNames{
    std::pair{ErrorCode::unknown_server_error, "UNKNOWN_SERVER_ERROR"},
    std::pair{ErrorCode::none, "NONE"},
    std::pair{ErrorCode::offset_out_of_range, "OFFSET_OUT_OF_RANGE"},
    std::pair{ErrorCode::corrupt_message, "CORRUPT_MESSAGE"},
    std::pair{ErrorCode::unknown_topic_or_partition, "UNKNOWN_TOPIC_OR_PARTITION"},
    std::pair{ErrorCode::leader_not_available, "LEADER_NOT_AVAILABLE"},
    std::pair{ErrorCode::not_leader_or_follower, "NOT_LEADER_OR_FOLLOWER"},
    std::pair{ErrorCode::request_timed_out, "REQUEST_TIMED_OUT"},
    std::pair{ErrorCode::replica_not_available, "REPLICA_NOT_AVAILABLE"},
    std::pair{ErrorCode::message_too_large, "MESSAGE_TOO_LARGE"},
    std::pair{ErrorCode::offset_metadata_too_large, "OFFSET_METADATA_TOO_LARGE"},
    std::pair{ErrorCode::coordinator_load_in_progress, "COORDINATOR_LOAD_IN_PROGRESS"},
    std::pair{ErrorCode::coordinator_not_available, "COORDINATOR_NOT_AVAILABLE"},
    std::pair{ErrorCode::not_coordinator, "NOT_COORDINATOR"},
    std::pair{ErrorCode::invalid_topic, "INVALID_TOPIC"},
    std::pair{ErrorCode::invalid_required_acks, "INVALID_REQUIRED_ACKS"},
    std::pair{ErrorCode::illegal_generation, "ILLEGAL_GENERATION"},
    std::pair{ErrorCode::inconsistent_group_protocol, "INCONSISTENT_GROUP_PROTOCOL"},
    std::pair{ErrorCode::invalid_group_id, "INVALID_GROUP_ID"},
    std::pair{ErrorCode::unknown_member_id, "UNKNOWN_MEMBER_ID"},
    std::pair{ErrorCode::invalid_session_timeout, "INVALID_SESSION_TIMEOUT"},
    std::pair{ErrorCode::rebalance_in_progress, "REBALANCE_IN_PROGRESS"},
    std::pair{ErrorCode::cluster_authorization_failed, "CLUSTER_AUTHORIZATION_FAILED"},
    std::pair{ErrorCode::invalid_timestamp, "INVALID_TIMESTAMP"},
    std::pair{ErrorCode::unsupported_version, "UNSUPPORTED_VERSION"},
    std::pair{ErrorCode::topic_already_exists, "TOPIC_ALREADY_EXISTS"},
    std::pair{ErrorCode::invalid_partitions, "INVALID_PARTITIONS"},
    std::pair{ErrorCode::invalid_replication_factor, "INVALID_REPLICATION_FACTOR"},
    std::pair{ErrorCode::invalid_replica_assignment, "INVALID_REPLICA_ASSIGNMENT"},
    std::pair{ErrorCode::invalid_config, "INVALID_CONFIG"},
    std::pair{ErrorCode::invalid_request, "INVALID_REQUEST"},
    std::pair{ErrorCode::unsupported_for_message_format, "UNSUPPORTED_FOR_MESSAGE_FORMAT"},
    std::pair{ErrorCode::policy_violation, "POLICY_VIOLATION"},
    std::pair{ErrorCode::out_of_order_sequence, "OUT_OF_ORDER_SEQUENCE_NUMBER"},
    std::pair{ErrorCode::duplicate_sequence, "DUPLICATE_SEQUENCE_NUMBER"},
    std::pair{ErrorCode::invalid_producer_epoch, "INVALID_PRODUCER_EPOCH"},
    std::pair{ErrorCode::invalid_txn_state, "INVALID_TXN_STATE"},
    std::pair{ErrorCode::invalid_producer_id_mapping, "INVALID_PRODUCER_ID_MAPPING"},
    std::pair{ErrorCode::invalid_transaction_timeout, "INVALID_TRANSACTION_TIMEOUT"},
    std::pair{ErrorCode::concurrent_transactions, "CONCURRENT_TRANSACTIONS"},
    std::pair{ErrorCode::transactional_id_authorization_failed,
              "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"},
    std::pair{ErrorCode::security_disabled, "SECURITY_DISABLED"},
    std::pair{ErrorCode::operation_not_attempted, "OPERATION_NOT_ATTEMPTED"},
    std::pair{ErrorCode::kafka_storage_error, "KAFKA_STORAGE_ERROR"},
    std::pair{ErrorCode::log_dir_not_found, "LOG_DIR_NOT_FOUND"},
    std::pair{ErrorCode::unknown_producer_id, "UNKNOWN_PRODUCER_ID"},
    std::pair{ErrorCode::non_empty_group, "NON_EMPTY_GROUP"},
    std::pair{ErrorCode::group_id_not_found, "GROUP_ID_NOT_FOUND"},
    std::pair{ErrorCode::fetch_session_id_not_found, "FETCH_SESSION_ID_NOT_FOUND"},
    std::pair{ErrorCode::invalid_fetch_session_epoch, "INVALID_FETCH_SESSION_EPOCH"},
    std::pair{ErrorCode::fenced_leader_epoch, "FENCED_LEADER_EPOCH"},
    std::pair{ErrorCode::unknown_leader_epoch, "UNKNOWN_LEADER_EPOCH"},
    std::pair{ErrorCode::unsupported_compression_type, "UNSUPPORTED_COMPRESSION_TYPE"},
    std::pair{ErrorCode::member_id_required, "MEMBER_ID_REQUIRED"},
    std::pair{ErrorCode::preferred_leader_not_available, "PREFERRED_LEADER_NOT_AVAILABLE"},
    std::pair{ErrorCode::group_max_size_reached, "GROUP_MAX_SIZE_REACHED"},
    std::pair{ErrorCode::fenced_instance_id, "FENCED_INSTANCE_ID"},
    std::pair{ErrorCode::eligible_leaders_not_available, "ELIGIBLE_LEADERS_NOT_AVAILABLE"},
    std::pair{ErrorCode::election_not_needed, "ELECTION_NOT_NEEDED"},
    std::pair{ErrorCode::no_reassignment_in_progress, "NO_REASSIGNMENT_IN_PROGRESS"},
    std::pair{ErrorCode::group_subscribed_to_topic, "GROUP_SUBSCRIBED_TO_TOPIC"},
    std::pair{ErrorCode::invalid_record, "INVALID_RECORD"},
    std::pair{ErrorCode::unstable_offset_commit, "UNSTABLE_OFFSET_COMMIT"},
    std::pair{ErrorCode::producer_fenced, "PRODUCER_FENCED"},
    std::pair{ErrorCode::resource_not_found, "RESOURCE_NOT_FOUND"},
    std::pair{ErrorCode::duplicate_resource, "DUPLICATE_RESOURCE"},
    std::pair{ErrorCode::unknown_topic_id, "UNKNOWN_TOPIC_ID"},
    std::pair{ErrorCode::transactional_id_not_found, "TRANSACTIONAL_ID_NOT_FOUND"},
    std::pair{ErrorCode::fetch_session_topic_id_error, "FETCH_SESSION_TOPIC_ID_ERROR"},
    std::pair{ErrorCode::fenced_member_epoch, "FENCED_MEMBER_EPOCH"},
    std::pair{ErrorCode::unreleased_instance_id, "UNRELEASED_INSTANCE_ID"},
    std::pair{ErrorCode::unsupported_assignor, "UNSUPPORTED_ASSIGNOR"},
    std::pair{ErrorCode::stale_member_epoch, "STALE_MEMBER_EPOCH"},
    std::pair{ErrorCode::invalid_regular_expression, "INVALID_REGULAR_EXPRESSION"},
    std::pair{kTopicDenied, "TOPIC_AUTHORIZATION_FAILED"},
    std::pair{kGroupDenied, "GROUP_AUTHORIZATION_FAILED"},
};

}  // namespace

std::string name_of(ErrorCode error) {
  const auto found = std::find_if(kNames.begin(), kNames.end(),
                                  [error](const auto& one) { return one.first == error; });
  if (found != kNames.end()) return found->second;
  return "error " + std::to_string(static_cast<int>(error));
}

}  // namespace kafka
