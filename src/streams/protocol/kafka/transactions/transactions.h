#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"
#include "streams/protocol/kafka/groups/group_offsets.h"

namespace kafka {

/// Who speaks: a producer with a transactional id, at an epoch.
struct TransactionalProducer {
  std::string transactional_id;
  std::int64_t id = -1;
  std::int16_t epoch = -1;
  bool operator==(const TransactionalProducer&) const = default;
};

struct AddPartitionsRequest {
  using Topic = TopicPartitions;
  TransactionalProducer producer;
  std::vector<Topic> topics;
};
core::Result<AddPartitionsRequest> read_add_partitions(std::string_view body,
                                                       const RequestHeader& header);

struct AddOffsetsRequest {
  TransactionalProducer producer;
  std::string group;
};
core::Result<AddOffsetsRequest> read_add_offsets(std::string_view body,
                                                 const RequestHeader& header);

struct EndTransactionRequest {
  TransactionalProducer producer;
  bool commits = false;
};
core::Result<EndTransactionRequest> read_end_transaction(std::string_view body,
                                                         const RequestHeader& header);

/// Positions that count once the transaction is committed.
struct TransactionOffsetsRequest {
  TransactionalProducer producer;
  OffsetCommitRequest commit;
};
core::Result<TransactionOffsetsRequest> read_transaction_offsets(std::string_view body,
                                                                 const RequestHeader& header);

/// Errors of partitions, as AddPartitionsToTxn and TxnOffsetCommit answer.
void write_partition_errors(Writer& out, const std::vector<OffsetCommitAnswer::Topic>& topics);

/// As AddOffsetsToTxn and EndTxn answer.
void write_transaction_error(Writer& out, ErrorCode error);

/// Older versions know only of an epoch that is invalid, and take it for the same: those of
/// InitProducerId before 4, of the others before 2.
ErrorCode error_for(ErrorCode error, const RequestHeader& header);

}  // namespace kafka
