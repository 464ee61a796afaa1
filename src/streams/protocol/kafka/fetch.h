#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"
#include "streams/protocol/kafka/produce.h"

namespace kafka {

struct FetchRequest {
  struct Partition {
    std::int32_t index = 0;
    std::int32_t current_epoch = -1;  // -1: the client does not know.
    std::int64_t offset = 0;
    std::int32_t max_bytes = 0;
  };
  struct Topic {
    std::string name;  // Empty from version 13 on.
    Uuid id;
    std::vector<Partition> partitions;
  };
  std::int32_t max_wait_ms = 0;
  std::int32_t min_bytes = 0;
  std::int32_t max_bytes = 0x7fffffff;
  bool is_committed = false;  // No records of transactions that are not, or not yet, committed.
  std::vector<Topic> topics;  // In a session: only the new and the changed partitions.

  static constexpr std::int32_t kNoSession = -1;
  static constexpr std::int32_t kNewSession = 0;
  std::int32_t session_id = 0;
  std::int32_t session_epoch = kNoSession;  // Or kNewSession, or the request's number in it.
  std::vector<Topic> forgotten{};           // These partitions leave the session.
  bool has_topic_ids = false;

  bool is_incremental() const {
    return session_epoch != kNoSession && session_epoch != kNewSession;
  }
};
core::Result<FetchRequest> read_fetch(std::string_view body, const RequestHeader& header);

/// Of what is sent, records of this producer from `first` on up to its next marker do not count.
struct AbortedTransaction {
  std::int64_t producer = -1;
  std::int64_t first = -1;
  bool operator==(const AbortedTransaction&) const = default;
};

struct FetchAnswer {
  struct Partition {
    std::int32_t index = 0;
    ErrorCode error = ErrorCode::none;
    std::int64_t high_watermark = -1;
    std::int64_t decided_end = -1;  // The last stable offset; -1: the same.
    std::int64_t log_start = -1;
    std::vector<core::Bytes> records{};  // Whole stored batches, one after the other.
    std::optional<Leader> leader{};
    std::optional<std::vector<AbortedTransaction>> aborted{};  // None: they were not asked for.
    bool has_more = false;  // More records are ready. It is not sent.
  };
  struct Topic {
    std::string name;
    Uuid id;
    std::vector<Partition> partitions;
  };
  ErrorCode error = ErrorCode::none;
  std::vector<Topic> topics;
  std::vector<Broker> leaders;
  std::int32_t session_id = 0;  // 0: there is no session, or it has ended.
};

/// The whole answer, header included, as parts to be sent one after the other; only small
/// batches are copied.
std::vector<core::Bytes> write_fetch(const RequestHeader& header, FetchAnswer answer);

}  // namespace kafka
