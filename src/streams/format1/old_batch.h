#pragma once

#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "streams/model/producer/producer.h"
#include "streams/model/record/record_batch.h"

namespace format1 {

/// One append in format 1: a Kafka record batch with the producer and Stream-Seq in the headers of
/// its first record.
struct OldBatch {
  stream::BatchHeader header{};
  std::vector<std::string_view> values{};  // Point into the parsed bytes.
  stream::AppendIdentity identity{};
};

/// Parses the batch at the start of `bytes`. corrupt: it is malformed or has a wrong checksum.
core::Result<OldBatch> parse_old_batch(std::string_view bytes);

}  // namespace format1
