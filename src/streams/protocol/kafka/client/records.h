#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "streams/protocol/kafka/client/question.h"
#include "streams/protocol/kafka/fetch.h"
#include "streams/protocol/kafka/list_offsets.h"
#include "streams/protocol/kafka/produce.h"
#include "streams/protocol/kafka/transactions/producer_id.h"

namespace kafka {

/// With a transactional id it is for the coordinator of that, else for anybody.
Question ask_producer_id(const ProducerIdRequest& request);
core::Result<ProducerIdAnswer> hear_producer_id(std::string_view body);

/// One batch, acknowledged once it is durable.
Question ask_produce(std::string_view topic, std::int32_t partition, std::string_view batch,
                     std::string_view transactional_id = {});
core::Result<ProduceAnswer::Partition> hear_produce(std::string_view body);

/// By name; `request` says how long to wait, and where to begin in each partition.
Question ask_fetch(const FetchRequest& request);

struct Fetched {
  std::int32_t partition = 0;
  ErrorCode error = ErrorCode::none;
  std::int64_t high_watermark = -1;
  std::int64_t log_start = -1;
  std::string_view records{};  // Batches, the last one perhaps cut; a view into the answer.
  std::vector<AbortedTransaction> aborted{};
};
/// Of the one topic that was asked for.
core::Result<std::vector<Fetched>> hear_fetch(std::string_view body);

Question ask_list_offsets(const ListOffsetsRequest& request);
core::Result<ListOffsetsAnswer> hear_list_offsets(std::string_view body);

}  // namespace kafka
