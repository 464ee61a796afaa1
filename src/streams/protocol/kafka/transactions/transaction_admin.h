#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"
#include "streams/protocol/kafka/transactions/transactions.h"

namespace kafka {

struct DescribeProducersRequest {
  std::vector<AddPartitionsRequest::Topic> topics;
};
core::Result<DescribeProducersRequest> read_describe_producers(std::string_view body,
                                                               const RequestHeader& header);

struct DescribedProducers {
  struct Producer {
    std::int64_t id = -1;
    std::int32_t epoch = -1;
    std::int32_t last_sequence = -1;
    std::int64_t last_time = -1;
    std::int64_t open_from = -1;  // Where its transaction begins; -1: it has none.
  };
  struct Partition {
    std::int32_t index = 0;
    ErrorCode error = ErrorCode::none;
    std::vector<Producer> producers;
  };
  struct Topic {
    std::string name;
    std::vector<Partition> partitions;
  };
  std::vector<Topic> topics;
};
void write_describe_producers(Writer& out, const DescribedProducers& answer);

struct TransactionNames {
  std::vector<std::string> ids;
};
core::Result<TransactionNames> read_describe_transactions(std::string_view body,
                                                          const RequestHeader& header);

struct DescribedTransaction {
  ErrorCode error = ErrorCode::none;
  TransactionalProducer producer;
  std::string state;
  std::int32_t timeout_ms = 0;
  std::int64_t began_ms = -1;
  std::vector<AddPartitionsRequest::Topic> topics;
};
void write_describe_transactions(Writer& out, const std::vector<DescribedTransaction>& all);

struct ListTransactionsRequest {
  std::vector<std::string> states;      // None: all.
  std::vector<std::int64_t> producers;  // Likewise.
  std::int64_t longer_than_ms = -1;     // Negative: however long.
};
core::Result<ListTransactionsRequest> read_list_transactions(std::string_view body,
                                                             const RequestHeader& header);

struct ListedTransactions {
  std::vector<std::string> unknown_states;  // Of those that were asked for.
  std::vector<DescribedTransaction> all;
};
void write_list_transactions(Writer& out, const ListedTransactions& answer);

}  // namespace kafka
