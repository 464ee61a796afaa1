#pragma once

#include <optional>
#include <string>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"

namespace kafka {

struct ProducerIdRequest {
  std::optional<std::string> transactional_id;
  std::int32_t timeout_ms = 0;  // Of its transactions.
  std::int64_t id = -1;         // From version 3 on: what the producer had.
  std::int16_t epoch = -1;
};
core::Result<ProducerIdRequest> read_producer_id(std::string_view body,
                                                 const RequestHeader& header);

struct ProducerIdAnswer {
  ErrorCode error = ErrorCode::none;
  std::int64_t id = -1;
  std::int16_t epoch = -1;
};
void write_producer_id(Writer& out, const ProducerIdAnswer& answer);

}  // namespace kafka
