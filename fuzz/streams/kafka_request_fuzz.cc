// Requests of Kafka's clients: whatever the bytes are, reading ends, stays within them, and never
// makes more elements than there are bytes.

#include <cstdint>
#include <string_view>

#include "base/core/check.h"
#include "streams/protocol/kafka/admin/acls.h"
#include "streams/protocol/kafka/admin/config_resources.h"
#include "streams/protocol/kafka/admin/log_dir_moves.h"
#include "streams/protocol/kafka/admin/quorum.h"
#include "streams/protocol/kafka/admin/quotas.h"
#include "streams/protocol/kafka/admin/reassignments.h"
#include "streams/protocol/kafka/admin/scram_users.h"
#include "streams/protocol/kafka/admin/topic_page.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/api_versions.h"
#include "streams/protocol/kafka/cluster.h"
#include "streams/protocol/kafka/configs.h"
#include "streams/protocol/kafka/fetch.h"
#include "streams/protocol/kafka/groups/consumer_groups.h"
#include "streams/protocol/kafka/groups/group_admin.h"
#include "streams/protocol/kafka/groups/group_members.h"
#include "streams/protocol/kafka/groups/group_offsets.h"
#include "streams/protocol/kafka/leader_epoch.h"
#include "streams/protocol/kafka/list_offsets.h"
#include "streams/protocol/kafka/log_dirs.h"
#include "streams/protocol/kafka/metadata.h"
#include "streams/protocol/kafka/produce.h"
#include "streams/protocol/kafka/topics.h"
#include "streams/protocol/kafka/transactions/producer_id.h"
#include "streams/protocol/kafka/transactions/transaction_admin.h"
#include "streams/protocol/kafka/transactions/transactions.h"

namespace {

using kafka::ApiKey;

void read_body(const kafka::RequestHeader& header, std::string_view body) {
  switch (header.api->key) {
    case ApiKey::produce: {
      const auto request = kafka::read_produce(body, header);
      if (request) CHECK(request->topics.size() <= body.size());
      break;
    }
    case ApiKey::fetch: {
      const auto request = kafka::read_fetch(body, header);
      if (request) CHECK(request->topics.size() <= body.size());
      break;
    }
    case ApiKey::list_offsets: (void)kafka::read_list_offsets(body, header); break;
    case ApiKey::metadata: (void)kafka::read_metadata(body, header); break;
    case ApiKey::offset_commit: (void)kafka::read_offset_commit(body, header); break;
    case ApiKey::offset_fetch: (void)kafka::read_offset_fetch(body, header); break;
    case ApiKey::find_coordinator: (void)kafka::read_find_coordinator(body, header); break;
    case ApiKey::join_group: (void)kafka::read_join_group(body, header); break;
    case ApiKey::heartbeat: (void)kafka::read_heartbeat(body, header); break;
    case ApiKey::leave_group: (void)kafka::read_leave_group(body, header); break;
    case ApiKey::sync_group: (void)kafka::read_sync_group(body, header); break;
    case ApiKey::describe_groups: (void)kafka::read_describe_groups(body, header); break;
    case ApiKey::list_groups: (void)kafka::read_list_groups(body, header); break;
    case ApiKey::api_versions: (void)kafka::check_api_versions(body, header); break;
    case ApiKey::create_topics: (void)kafka::read_create_topics(body, header); break;
    case ApiKey::delete_topics: (void)kafka::read_delete_topics(body, header); break;
    case ApiKey::delete_records: (void)kafka::read_delete_records(body, header); break;
    case ApiKey::init_producer_id: (void)kafka::read_producer_id(body, header); break;
    case ApiKey::offset_for_leader_epoch: (void)kafka::read_leader_epoch(body, header); break;
    case ApiKey::describe_configs: (void)kafka::read_describe_configs(body, header); break;
    case ApiKey::alter_configs: (void)kafka::read_alter_configs(body, header); break;
    case ApiKey::describe_log_dirs: (void)kafka::read_log_dirs(body, header); break;
    case ApiKey::offset_delete: (void)kafka::read_offset_delete(body, header); break;
    case ApiKey::incremental_alter_configs:
      (void)kafka::read_incremental_alter_configs(body, header);
      break;
    case ApiKey::create_partitions: (void)kafka::read_create_partitions(body, header); break;
    case ApiKey::delete_groups: (void)kafka::read_delete_groups(body, header); break;
    case ApiKey::describe_cluster: (void)kafka::read_describe_cluster(body, header); break;
    case ApiKey::add_partitions_to_txn: (void)kafka::read_add_partitions(body, header); break;
    case ApiKey::add_offsets_to_txn: (void)kafka::read_add_offsets(body, header); break;
    case ApiKey::end_txn: (void)kafka::read_end_transaction(body, header); break;
    case ApiKey::txn_offset_commit: (void)kafka::read_transaction_offsets(body, header); break;
    case ApiKey::describe_producers: (void)kafka::read_describe_producers(body, header); break;
    case ApiKey::describe_transactions:
      (void)kafka::read_describe_transactions(body, header);
      break;
    case ApiKey::list_transactions: (void)kafka::read_list_transactions(body, header); break;
    case ApiKey::consumer_group_heartbeat:
      (void)kafka::read_consumer_heartbeat(body, header);
      break;
    case ApiKey::consumer_group_describe: (void)kafka::read_describe_consumers(body, header); break;
    case ApiKey::describe_topic_partitions: (void)kafka::read_topic_page(body, header); break;
    case ApiKey::list_config_resources: (void)kafka::read_config_resources(body, header); break;
    case ApiKey::describe_quorum: (void)kafka::read_quorum(body, header); break;
    case ApiKey::alter_replica_log_dirs: (void)kafka::read_log_dir_moves(body, header); break;
    case ApiKey::elect_leaders: (void)kafka::read_elect(body, header); break;
    case ApiKey::alter_partition_reassignments: (void)kafka::read_reassign(body, header); break;
    case ApiKey::list_partition_reassignments:
      (void)kafka::read_list_reassignments(body, header);
      break;
    case ApiKey::describe_client_quotas: {
      const auto request = kafka::read_quotas(body, header);
      if (request) (void)kafka::describe_quotas(*request);
      break;
    }
    case ApiKey::describe_user_scram_credentials:
      (void)kafka::read_scram_users(body, header);
      break;
    case ApiKey::describe_acls: (void)kafka::read_acl_filter(body, header); break;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view frame(reinterpret_cast<const char*>(data), size);
  const auto read = kafka::read_header(frame);
  if (!read || !read->header.is_supported) return 0;
  CHECK(read->rest.size() <= frame.size());
  read_body(read->header, read->rest);
  return 0;
}
