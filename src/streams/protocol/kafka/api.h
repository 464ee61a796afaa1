#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "streams/protocol/kafka/wire.h"

namespace kafka {

/// The keys that the client and the codecs refer to. The server's table of APIs does not need them.
enum class ApiKey : std::int16_t {
  produce = 0,
  fetch = 1,
  list_offsets = 2,
  metadata = 3,
  offset_commit = 8,
  offset_fetch = 9,
  find_coordinator = 10,
  join_group = 11,
  describe_groups = 15,
  list_groups = 16,
  api_versions = 18,
  create_topics = 19,
  delete_topics = 20,
  init_producer_id = 22,
  add_partitions_to_txn = 24,
  end_txn = 26,
  txn_offset_commit = 28,
  describe_configs = 32,
  delete_groups = 42,
  incremental_alter_configs = 44,
  list_transactions = 66,
  consumer_group_heartbeat = 68,
  consumer_group_describe = 69,
};

/// The versions of an API that a server supports.
struct Api {
  std::int16_t key;
  const char* name;     // For messages and metrics.
  std::int16_t oldest;  // The oldest version that is advertised.
  std::int16_t newest;
  std::int16_t flexible;         // The first version with compact lengths and tagged fields.
  std::int16_t served = oldest;  // The oldest version that is accepted.
};

/// Returns null if no API has the key.
const Api* find_api(std::span<const Api> apis, std::int16_t key);

struct RequestHeader {
  std::int16_t key = 0;
  std::int16_t version = 0;
  std::int32_t correlation = 0;
  std::optional<std::string_view> client_id;
  std::string_view from{};   // The address that it comes from, which is not in its bytes.
  const Api* api = nullptr;  // Null: not spoken here.
  bool is_supported = false;
  bool flexible = false;
  mutable std::size_t elements = 0;  // Of all arrays that a request_reader() has read.
};

/// Array elements in one request, over all of its arrays. Bounds the memory for decoding it.
/// `kafka-topics --describe` names every topic and partition of the cluster in one request.
inline constexpr std::size_t kMaxRequestElements = 1'000'000;

/// A reader for the body of a request. `header` must outlive it.
inline Reader request_reader(std::string_view body, const RequestHeader& header,
                             std::size_t max_elements = kMaxRequestElements) {
  return Reader(body, header.flexible, max_elements, &header.elements);
}

/// The head of a request; `rest` is what follows it. Of a request that is not supported only key,
/// version and correlation are read.
/// invalid: it makes no sense.
struct ReadHeader {
  RequestHeader header;
  std::string_view rest;
};
core::Result<ReadHeader> read_header(std::string_view frame, std::span<const Api> apis);

/// What every answer begins with.
void write_header(Writer& out, const RequestHeader& header);

}  // namespace kafka
