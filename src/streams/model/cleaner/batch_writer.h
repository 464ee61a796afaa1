#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/bytes.h"
#include "streams/model/cleaner/batch_records.h"

namespace stream {

/// Copies consecutive batches without some of their records. The output covers the same offsets:
/// consecutive batches that lose all records become one gap batch.
class BatchWriter {
 public:
  void write(std::string_view batch);
  void write_gap(const BatchHeader& header);

  /// Writes the batch with the records for which `keeps` returns true, and returns their number.
  /// corrupt, limit: the records cannot be read.
  template <class Keeps>
  core::Result<std::uint32_t> write_filtered(const BatchHeader& header, std::string_view batch,
                                             Keeps keeps) {
    BatchHeader kept = header;
    kept.records = 0;
    kept.max_timestamp = std::numeric_limits<core::WallMs>::min();
    records_.clear();
    TRY_VOID(for_each_record(batch, [&](const Record& record, std::string_view encoded) {
      if (!keeps(record)) return true;
      kept.records += 1;
      kept.max_timestamp = std::max(kept.max_timestamp, record.timestamp);
      records_ += encoded;
      return true;
    }));
    if (kept.records == 0) {
      write_gap(header);
    } else if (kept.records == header.records) {
      write(batch);
    } else {
      TRY_VOID(write_with_records(kept, batch));
    }
    return kept.records;
  }

  /// Adds the last gap to the output. Until then it can still grow.
  void end_gap();

  /// Returns the output since the previous call, without spare capacity.
  core::Bytes take();

 private:
  struct Gap {
    core::Offset base = 0;
    core::Offset end = 0;
    core::Epoch epoch{};
  };

  core::Result<void> write_with_records(const BatchHeader& header, std::string_view batch);

  std::optional<Gap> gap_;
  std::string output_;
  std::string records_;  // The encoded records that stay of the current batch.
};

}  // namespace stream
