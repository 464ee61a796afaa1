#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/core/result.h"
#include "base/core/time.h"
#include "streams/model/cleaner/key_index.h"
#include "streams/model/cleaner/transaction_scan.h"
#include "streams/model/record/record_batch.h"

namespace stream {

/// The first half of a pass: puts the keys of committed dirty records into an index.
class KeyScan {
 public:
  enum class State : std::uint8_t {
    reading,
    needs_transactions,  // Scan the transactions from end() on, and pass the batches again.
    full,                // Memory ran out at end().
    blocked,             // The record at end() is too new, or its transaction is undecided.
  };

  /// Stops at the first batch that has a timestamp after `newest_ms` and ends after `aged_end`.
  /// `index` must outlive the scan.
  KeyScan(KeyIndex& index, core::Offset from, std::optional<core::WallMs> newest_ms,
          core::Offset aged_end = 0)
      : index_(index), end_(from), newest_ms_(newest_ms), aged_end_(aged_end) {}

  /// Takes whole batches, of which it skips those before end(). `transactions` is null until the
  /// scan has asked for it. corrupt, limit: a batch cannot be read.
  core::Result<void> take(std::string_view batches, const TransactionScan* transactions);

  State state() const { return state_; }
  core::Offset end() const { return end_; }       // All keys before it are in the index.
  std::uint64_t bytes() const { return bytes_; }  // Of the batches before end().

 private:
  State state_before(const BatchHeader& header, const TransactionScan* transactions) const;
  core::Result<void> index_records(std::string_view batch);

  KeyIndex& index_;
  core::Offset end_;
  std::optional<core::WallMs> newest_ms_;
  core::Offset aged_end_;
  std::uint64_t bytes_ = 0;
  State state_ = State::reading;
};

}  // namespace stream
