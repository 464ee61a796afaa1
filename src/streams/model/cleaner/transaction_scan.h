#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "base/core/ids.h"
#include "base/core/result.h"

namespace stream {

/// Finds the aborted transactions of a run of batches, in bounded memory. A batch's outcome is that
/// of its producer's next marker, as for readers (aborted_scan.h).
class TransactionScan {
 public:
  /// Ignores the transactions that begin after `max_aborted` have been found.
  explicit TransactionScan(std::size_t max_aborted) : max_aborted_(max_aborted) {}

  /// Takes the next whole batches. corrupt: they are malformed.
  core::Result<void> take(std::string_view batches);

  /// Abandoned records begin at `offset`, and may have held the marker of any open transaction.
  /// Those transactions count as aborted, as for readers, and are in doubt.
  void end_at_loss(core::Offset offset);

  /// Whether a transaction was ignored.
  bool is_full() const { return ignored_from_.has_value(); }
  /// Whether further batches cannot change the result.
  bool is_done() const { return is_full() && open_.empty(); }

  /// The outcome of every batch that was taken and begins before this offset is known.
  core::Offset decided_end() const;
  /// Whether the producer's batch at `base` is known to be aborted.
  bool is_aborted(std::int64_t producer, core::Offset base) const;
  bool is_in_doubt(std::int64_t producer, core::Offset base) const;

 private:
  std::size_t max_aborted_;
  core::Offset end_ = 0;
  std::optional<core::Offset> ignored_from_;
  std::map<std::int64_t, core::Offset> open_;  // The first offset, by producer.
  // The first offset, by producer and offset of the marker.
  std::map<std::pair<std::int64_t, core::Offset>, core::Offset> aborted_;
  std::set<core::Offset> losses_;
};

}  // namespace stream
