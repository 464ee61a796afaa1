#include "streams/model/cleaner/transaction_scan.h"

#include <algorithm>

#include "streams/model/record/marker.h"
#include "streams/model/record/record_batch.h"

namespace stream {

core::Result<void> TransactionScan::take(std::string_view batches) {
  while (!batches.empty()) {
    TRY(const BatchHeader header, peek_batch(batches));
    const std::string_view batch = batches.substr(0, header.size);
    batches.remove_prefix(header.size);
    end_ = header.end;
    if ((header.attributes & kTransactionalBit) == 0) continue;
    const auto open = open_.find(header.producer);
    if (const std::optional<Marker> marker = read_marker(batch)) {
      if (open == open_.end()) continue;
      if (!marker->commits) aborted_[{header.producer, header.base}] = open->second;
      open_.erase(open);
    } else if (open == open_.end() && !is_full()) {
      if (aborted_.size() < std::max<std::size_t>(max_aborted_, 1)) {
        open_.emplace(header.producer, header.base);
      } else {
        ignored_from_ = header.base;
      }
    }
  }
  return {};
}

core::Offset TransactionScan::decided_end() const {
  core::Offset end = ignored_from_.value_or(end_);
  for (const auto& [producer, first] : open_) end = std::min(end, first);
  return end;
}

bool TransactionScan::is_aborted(std::int64_t producer, core::Offset base) const {
  const auto next = aborted_.lower_bound({producer, base});
  return next != aborted_.end() && next->first.first == producer && next->second <= base;
}

void TransactionScan::end_at_loss(core::Offset offset) {
  for (const auto& [producer, first] : open_) aborted_[{producer, offset}] = first;
  open_.clear();
  losses_.insert(offset);
}

bool TransactionScan::is_in_doubt(std::int64_t producer, core::Offset base) const {
  return is_aborted(producer, base) &&
         losses_.contains(aborted_.lower_bound({producer, base})->first.second);
}

}  // namespace stream
