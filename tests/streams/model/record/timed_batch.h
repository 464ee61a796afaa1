#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/streams/model/record/packed_batch.h"

namespace stream {

/// Returns a batch with one record for each of `times`, and `header_max` as the maximum timestamp
/// in its header. Record i has the offset delta i * `step`.
inline std::string timed_batch(const std::vector<core::WallMs>& times, core::WallMs header_max,
                               std::int64_t step = 1) {
  std::string records;
  std::int64_t delta = 0;
  for (const core::WallMs time : times) {
    std::string record(1, '\0');
    core::put_uvarint(record, core::zigzag(time - times.front()));
    core::put_uvarint(record, core::zigzag(delta));
    record += std::string("\1\2v\0", 4);  // No key, the value "v", no headers.
    core::put_uvarint(records, core::zigzag(static_cast<std::int64_t>(record.size())));
    records += record;
    delta += step;
  }
  const std::vector<std::string_view> values(times.size(), "v");
  std::string batch = frame_batch(values, times.front()).bytes;
  core::store_be(batch.data() + 35, header_max);
  return with_records(batch, 0, records);
}

}  // namespace stream
