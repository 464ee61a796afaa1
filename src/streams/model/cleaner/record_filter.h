#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/result.h"
#include "streams/model/cleaner/batch_writer.h"
#include "streams/model/cleaner/inherited_keys.h"
#include "streams/model/cleaner/key_index.h"
#include "streams/model/cleaner/transaction_scan.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/record/record_reader.h"

namespace stream {

/// The inputs of a RecordFilter, which they must outlive.
struct FilterRules {
  const KeyIndex* keys = nullptr;
  const TransactionScan* transactions = nullptr;  // Null: the dirty records have none.
  const InheritedKeys* inherited = nullptr;       // Null: there are none, or nothing expires.
  // Only records from `floor` to `end` are removed.
  core::Offset floor = 0;
  core::Offset end = 0;
  core::Offset expired_end = 0;  // See CleanerPlan.
  /// The stream's last uploaded record stays, as in Kafka, because some consumers take only a
  /// record as proof that they have reached the end.
  core::Offset last_offset = 0;
};

/// Filtered batches, which cover the same offsets as the original ones.
struct FilteredRun {
  core::Offset base = 0;
  core::Offset end = 0;
  std::vector<core::Bytes> batches{};
  std::uint64_t bytes = 0;
  std::uint64_t removed_records = 0;
  core::Offset changed_end = 0;  // The end of the last batch that lost a record.

  bool empty() const { return base == end; }
  /// Adds the run that follows this one.
  void append(FilteredRun next);
};

/// The second half of a pass: copies batches without the records that compaction removes. It must
/// see every batch from the floor on, in order.
class RecordFilter {
 public:
  explicit RecordFilter(const FilterRules& rules);

  /// Takes the next whole batches. corrupt, limit: a batch cannot be read.
  core::Result<void> take(std::string_view batches);

  /// Whether the output since the previous finish_run() lacks a record.
  bool has_removed() const { return run_.removed_records > 0; }

  /// Returns the output since the previous call.
  FilteredRun finish_run();

  /// See CleanerProgress::first_expirable.
  std::optional<core::Offset> first_expirable() const { return first_expirable_; }

 private:
  void take_marker(const BatchHeader& header, std::string_view batch);
  core::Result<void> take_records(const BatchHeader& header, std::string_view batch);
  bool keeps(const Record& record, bool is_aborted);
  bool has_expired(core::Offset offset);
  void flush_output();

  FilterRules rules_;
  std::set<std::int64_t> producers_with_records_;  // Since their last marker.
  std::optional<core::Offset> first_expirable_;
  BatchWriter output_;
  FilteredRun run_;
};

}  // namespace stream
