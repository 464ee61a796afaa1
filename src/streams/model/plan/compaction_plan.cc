#include "streams/model/plan/compaction_plan.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>

namespace stream {
namespace {

constexpr std::size_t kMostCollected = 64;
constexpr std::size_t kFragments = 32;

/// Tiny objects all count as equally large, because rewriting one costs less than its request.
std::uint64_t merge_weight(std::uint64_t bytes, const CompactionLimits& limits) {
  constexpr std::uint64_t kTinyFraction = 1'024;
  return std::max(bytes, limits.small_bytes / kTinyFraction);
}

std::map<core::ObjectId, std::uint64_t> moved_bytes(const std::vector<StreamRewrite>& rewrites) {
  std::map<core::ObjectId, std::uint64_t> moved;
  for (const StreamRewrite& rewrite : rewrites) {
    for (const Extent& extent : rewrite.from) moved[extent.object] += extent.bytes;
  }
  return moved;
}

}  // namespace

void CompactionSearch::look(core::ObjectId id, const ObjectRow& row, bool may_have_garbage) {
  constexpr std::uint64_t kWorth = 4;  // Three quarters are garbage.
  if (!row.is_needed() || stuck_.contains(id)) return;
  if (row.bytes < limits_.small_bytes) look_at_small(id, {row.bytes, row.extents});
  if (may_have_garbage && row.live * kWorth < row.bytes)
    look_at_hollow(id, {row.live, row.extents});
}

void CompactionSearch::look_at_small(core::ObjectId id, const Load& one) {
  if (is_window_full_ || one.extents > limits_.extents) return;
  const Load with{in_window_.bytes + one.bytes, in_window_.extents + one.extents};
  is_window_full_ = !fits(with) && !newest_in_window().empty();
  if (is_window_full_) return;
  if (stranded_.empty() && !window_.empty() &&
      one.bytes > 2 * merge_weight(window_.back().second.bytes, limits_)) {
    stranded_ = newest_in_window();
  }
  window_.emplace_back(id, one);
  in_window_ = with;
  while (!fits(in_window_)) {
    in_window_.bytes -= window_.front().second.bytes;
    in_window_.extents -= window_.front().second.extents;
    window_.pop_front();
  }
}

void CompactionSearch::look_at_hollow(core::ObjectId id, const Load& one) {
  if (is_hollow_full_) return;
  in_hollow_.bytes += one.bytes;
  in_hollow_.extents += one.extents;
  is_hollow_full_ = !hollow_.empty() && (!fits(in_hollow_) || hollow_.size() >= kMostCollected);
  if (!is_hollow_full_) hollow_.push_back(id);
}

/// Returns the longest end of the window that is worth a merge. The merged object gets the newest
/// ID, so merging an end keeps the objects in the order of their records.
std::vector<core::ObjectId> CompactionSearch::newest_in_window() const {
  std::uint64_t total = 0;
  std::uint64_t largest = 0;
  std::size_t length = 0;
  for (std::size_t count = 1; count <= window_.size(); ++count) {
    const std::uint64_t weight =
        merge_weight(window_[window_.size() - count].second.bytes, limits_);
    total += weight;
    largest = std::max(largest, weight);
    // Half an object of tolerance, because sizes vary.
    if (largest * (2 * enough() - 1) <= 2 * total) length = count;
  }
  std::vector<core::ObjectId> chosen;
  for (std::size_t i = window_.size() - length; i < window_.size(); ++i) {
    chosen.push_back(window_[i].first);
  }
  return chosen;
}

std::vector<core::ObjectId> CompactionSearch::small_ones() const {
  std::vector<core::ObjectId> newest = newest_in_window();
  return newest.empty() ? stranded_ : newest;
}

bool has_garbage(const ObjectIndex& index, const ObjectRow& row) {
  std::uint64_t bytes = 0;
  for (const ObjectStream& part : index.streams()) bytes += part.bytes;
  return index.is_segment() || bytes > row.live;
}

StreamRewrite plan_defragmentation(core::StreamId id, const StreamRow& row,
                                   std::uint64_t output_bytes,
                                   const std::set<core::ObjectId>& damaged) {
  constexpr std::array<std::uint64_t, 3> kTiers{64 << 10, 1 << 20, 16 << 20};
  for (const std::uint64_t tier : kTiers) {
    StreamRewrite run{.stream = id, .from = {}, .to = {}};
    std::uint64_t bytes = 0;
    for (const Extent& extent : row.extents) {
      const bool may_move =
          extent.bytes < tier && !extent.is_lost() && !damaged.contains(extent.object);
      const bool fits = may_move && bytes + extent.bytes <= output_bytes;
      if (!fits && run.from.size() >= kFragments) break;
      if (!fits) {
        run.from.clear();
        bytes = 0;
      }
      if (!may_move) continue;
      run.from.push_back(extent);
      bytes += extent.bytes;
    }
    if (run.from.size() >= kFragments) return run;
  }
  return StreamRewrite{.stream = id, .from = {}, .to = {}};
}

StreamRewrite plan_rewrite(core::StreamId id, const StreamRow& row,
                           const std::vector<core::ObjectId>& objects) {
  const auto is_chosen = [&objects](const Extent& extent) {
    return !extent.is_lost() && std::binary_search(objects.begin(), objects.end(), extent.object);
  };
  StreamRewrite longest{.stream = id, .from = {}, .to = {}};
  for (auto at = row.extents.begin(); at != row.extents.end();) {
    at = std::find_if(at, row.extents.end(), is_chosen);
    const auto end = std::find_if_not(at, row.extents.end(), is_chosen);
    if (static_cast<std::size_t>(end - at) > longest.from.size()) longest.from.assign(at, end);
    at = end;
  }
  return longest;
}

std::size_t count_emptied(const View& view, const std::vector<StreamRewrite>& rewrites) {
  const std::map<core::ObjectId, std::uint64_t> moved = moved_bytes(rewrites);
  return static_cast<std::size_t>(std::count_if(moved.begin(), moved.end(), [&](const auto& one) {
    const ObjectRow* row = view.objects.find(one.first);
    return row != nullptr && row->live == one.second;
  }));
}

bool is_worth_merging(const View& view, const std::vector<StreamRewrite>& rewrites,
                      const CompactionLimits& limits) {
  std::uint64_t total = 0;
  std::uint64_t largest = 0;
  for (const auto& [object, bytes] : moved_bytes(rewrites)) {
    total += merge_weight(bytes, limits);
    largest = std::max(largest, merge_weight(bytes, limits));
  }
  return count_emptied(view, rewrites) >= 2 && 3 * largest <= 2 * total;
}

std::vector<std::vector<StreamRewrite>> group_by_stream_size(const View& view,
                                                             std::vector<StreamRewrite> rewrites) {
  constexpr std::array<std::uint64_t, 2> kSizeClasses{256 << 10, 16 << 20};
  constexpr std::uint64_t kMinSeparateBytes = 64 << 10;  // Copying less costs less than a request.
  std::array<std::vector<StreamRewrite>, kSizeClasses.size() + 1> classes;
  std::array<std::uint64_t, kSizeClasses.size() + 1> moved{};
  for (StreamRewrite& rewrite : rewrites) {
    const StreamRow* row = view.find(rewrite.stream);
    std::uint64_t total = 0;
    for (const Extent& extent : row == nullptr ? rewrite.from : row->extents) {
      total += extent.bytes;
      if (total >= kSizeClasses.back()) break;
    }
    const auto index = static_cast<std::size_t>(std::ranges::upper_bound(kSizeClasses, total) -
                                                kSizeClasses.begin());
    for (const Extent& extent : rewrite.from) moved[index] += extent.bytes;
    classes[index].push_back(std::move(rewrite));
  }
  std::vector<std::vector<StreamRewrite>> groups;
  for (std::size_t i = 0; i < classes.size(); ++i) {
    if (classes[i].empty()) continue;
    if (groups.empty() || moved[i] >= kMinSeparateBytes) groups.emplace_back();
    std::ranges::move(classes[i], std::back_inserter(groups.back()));
    std::ranges::sort(groups.back(), {}, &StreamRewrite::stream);
  }
  return groups;
}

}  // namespace stream
