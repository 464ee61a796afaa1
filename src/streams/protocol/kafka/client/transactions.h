#pragma once

#include <string_view>

#include "streams/protocol/kafka/client/question.h"
#include "streams/protocol/kafka/transactions/transactions.h"

namespace kafka {

// For the coordinator of the transactional id.

/// Answered as a commit of positions is: hear_commit.
Question ask_add_partitions(const AddPartitionsRequest& request);

Question ask_end_transaction(const EndTransactionRequest& request);
core::Result<ErrorCode> hear_end_transaction(std::string_view body);

}  // namespace kafka
