#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/core/time.h"
#include "streams/model/producer/producer_table.h"
#include "streams/model/request.h"

namespace stream {

/// How a Kafka producer's transaction ended, as its streams say it: a control batch of one record,
/// which consumers know and do not show (docs/internals/formats/record-batch.md).
struct Marker {
  std::int64_t producer = 0;
  std::int16_t epoch = 0;
  bool commits = false;
  bool operator==(const Marker&) const = default;
};

FramedBatch frame_marker(const Marker& marker, core::WallMs at_ms);

/// The marker that `batch`, one whole batch, is; none: it is none.
std::optional<Marker> read_marker(std::string_view batch);

/// Whether the batch is of a transaction: its records or its marker.
bool is_transactional(std::string_view batch);

/// What the batch, which has its place, is to the transaction of its producer.
TransactionStep step_of(std::string_view batch);

}  // namespace stream
