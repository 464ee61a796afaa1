#include "streams/model/record/aborted_scan.h"

#include <algorithm>
#include <set>

#include "streams/model/record/marker.h"
#include "streams/model/record/record_batch.h"

namespace stream {
namespace {

/// Calls `use` for each batch that is of a transaction.
template <class Use>
core::Result<void> for_each_of_transactions(std::string_view batches, Use use) {
  while (!batches.empty()) {
    TRY(const BatchHeader header, peek_batch(batches));
    const std::string_view batch = batches.substr(0, header.size);
    if ((header.attributes & kTransactionalBit) != 0) use(header, batch);
    batches.remove_prefix(header.size);
  }
  return {};
}

}  // namespace

core::Result<void> AbortedScan::take(std::string_view batches, core::Offset until) {
  return for_each_of_transactions(batches,
                                  [this, until](const BatchHeader& header, std::string_view batch) {
                                    if (header.base >= until) return;
                                    if (const auto marker = read_marker(batch)) {
                                      end(marker->producer, marker->commits);
                                    } else {
                                      open_.try_emplace(header.producer, header.base);
                                    }
                                  });
}

void AbortedScan::end(std::int64_t producer, bool commits) {
  const auto found = open_.find(producer);
  if (found == open_.end()) return;
  if (!commits) aborted_.push_back({producer, found->second});
  open_.erase(found);
}

std::vector<AbortedRecords> AbortedScan::finish() && {
  for (const auto& [producer, first] : open_) aborted_.push_back({producer, first});
  std::sort(aborted_.begin(), aborted_.end(),
            [](const auto& left, const auto& right) { return left.first < right.first; });
  return std::move(aborted_);
}

core::Result<std::vector<BatchSlice>> without_aborted(const std::vector<BatchSlice>& slices,
                                                      const std::vector<AbortedRecords>& aborted) {
  std::vector<BatchSlice> kept;
  std::set<std::int64_t> dropped;  // Producers, up to their next marker.
  auto next = aborted.begin();
  for (const BatchSlice& slice : slices) {
    const std::string_view all = slice.batches.view();
    for (std::size_t at = 0; at < all.size();) {
      TRY(const BatchHeader header, peek_batch(all.substr(at)));
      if (header.base >= slice.end) break;
      for (; next != aborted.end() && next->first <= header.base; ++next) {
        dropped.insert(next->producer);
      }
      const bool is_marker = (header.attributes & kControlBit) != 0;
      const bool is_of_one = (header.attributes & kTransactionalBit) != 0;
      if (is_marker) {
        dropped.erase(header.producer);
      } else if (!is_of_one || !dropped.contains(header.producer)) {
        kept.push_back({slice.batches.slice(at, header.size), std::max(header.base, slice.first),
                        std::min(header.end, slice.end)});
      }
      at += header.size;
    }
  }
  // Readers go on behind what they are not shown.
  if (!slices.empty()) kept.push_back({core::Bytes(), slices.back().end, slices.back().end});
  return kept;
}

core::Result<void> MarkerWindow::take(std::string_view batches, core::Offset until) {
  TRY_VOID(for_each_of_transactions(
      batches, [this, until](const BatchHeader& header, std::string_view batch) {
        // Behind a fork point the parent's batches go on, at offsets that mean others here.
        if (header.base >= until) return;
        const auto marker = read_marker(batch);
        if (marker) markers_[{marker->producer, header.base}] = marker->commits;
      }));
  until_ = std::max(until_, until);
  return {};
}

std::optional<bool> MarkerWindow::outcome(std::int64_t producer, core::Offset from,
                                          core::Offset until) const {
  const auto next = markers_.lower_bound({producer, from});
  const bool is_it =
      next != markers_.end() && next->first.first == producer && next->first.second < until;
  return is_it ? std::optional(next->second) : std::nullopt;
}

}  // namespace stream
