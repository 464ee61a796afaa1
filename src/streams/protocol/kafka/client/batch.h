#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/core/time.h"

namespace kafka {

struct KeyedValue {
  std::optional<std::string_view> key;
  std::string_view value;
};

/// Who sends a batch, so that the server knows it again when it is repeated.
struct ProducerPlace {
  std::int64_t id = -1;
  std::int16_t epoch = -1;
  std::int32_t sequence = -1;  // Of the first record, for each partition from 0 on.
  bool is_in_transaction = false;
};

/// One batch of one or more records as a producer sends it, not compressed.
std::string frame_records(std::span<const KeyedValue> records, const ProducerPlace& producer,
                          core::WallMs at_ms);

/// The partition, of `count`, where records of that key belong: as the Java client has it, so that
/// a key stays in one place whoever produces.
std::int32_t partition_of_key(std::string_view key, std::int32_t count);

}  // namespace kafka
