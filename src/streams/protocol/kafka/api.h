#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "streams/protocol/kafka/wire.h"

namespace kafka {

enum class ApiKey : std::int16_t {
  produce = 0,
  fetch = 1,
  list_offsets = 2,
  metadata = 3,
  offset_commit = 8,
  offset_fetch = 9,
  find_coordinator = 10,
  join_group = 11,
  heartbeat = 12,
  leave_group = 13,
  sync_group = 14,
  describe_groups = 15,
  list_groups = 16,
  api_versions = 18,
  create_topics = 19,
  delete_topics = 20,
  delete_records = 21,
  init_producer_id = 22,
  offset_for_leader_epoch = 23,
  add_partitions_to_txn = 24,
  add_offsets_to_txn = 25,
  end_txn = 26,
  txn_offset_commit = 28,
  describe_acls = 29,
  describe_configs = 32,
  alter_configs = 33,
  alter_replica_log_dirs = 34,
  describe_log_dirs = 35,
  create_partitions = 37,
  delete_groups = 42,
  elect_leaders = 43,
  incremental_alter_configs = 44,
  alter_partition_reassignments = 45,
  list_partition_reassignments = 46,
  offset_delete = 47,
  describe_client_quotas = 48,
  describe_user_scram_credentials = 50,
  describe_quorum = 55,
  describe_cluster = 60,
  describe_producers = 61,
  describe_transactions = 65,
  list_transactions = 66,
  consumer_group_heartbeat = 68,
  consumer_group_describe = 69,
  list_config_resources = 74,
  describe_topic_partitions = 75,
};

/// What this server speaks of an API.
struct Api {
  ApiKey key;
  std::int16_t oldest;  // As it is advertised; `served` says what is really answered.
  std::int16_t newest;
  std::int16_t flexible;  // The first version with compact lengths and tagged fields.
  std::int16_t served;    // The oldest version that is answered.
  const char* name;       // For people and metrics.
};

/// All of them, by key.
std::span<const Api> apis();
const Api* find_api(std::int16_t key);

struct RequestHeader {
  std::int16_t key = 0;
  std::int16_t version = 0;
  std::int32_t correlation = 0;
  std::optional<std::string_view> client_id;
  std::string_view from{};   // The address that it comes from, which is not in its bytes.
  const Api* api = nullptr;  // Null: not spoken here.
  bool is_supported = false;
  bool flexible = false;
};

/// The head of a request; `rest` is what follows it. Of a request that is not supported only key,
/// version and correlation are read.
/// invalid: it makes no sense.
struct ReadHeader {
  RequestHeader header;
  std::string_view rest;
};
core::Result<ReadHeader> read_header(std::string_view frame);

/// What every answer begins with.
void write_header(Writer& out, const RequestHeader& header);

}  // namespace kafka
