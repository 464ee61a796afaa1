#include "streams/model/cleaner/minimum_lag.h"

#include <algorithm>
#include <cstddef>

#include "streams/model/cleaner/cleaner_rules.h"

namespace stream {
namespace {

// These limit the DateStreams commands for a producer whose clock is always ahead.
constexpr core::WallMs kAgesPerLag = 16;
constexpr core::WallMs kMinAgePauseMs = 1'000;

// At 64 ages, a row drops its oldest one, which retention waits for. Retention adds up to 17.
constexpr std::ptrdiff_t kMaxAgesWithRetention = 40;

std::ptrdiff_t untrimmed_ages(const StreamRow& row) {
  return std::count_if(row.ages->begin(), row.ages->end(),
                       [&row](const StreamAge& age) { return age.end > row.start; });
}

}  // namespace

core::Offset appended_until(const StreamRow& row, core::WallMs limit_ms) {
  if (!row.ages) return 0;
  core::Offset end = 0;
  for (const StreamAge& age : *row.ages) {
    if (age.at_ms <= limit_ms) end = std::max(end, age.end);
  }
  return end;
}

bool needs_append_time(const StreamRow& row, core::WallMs min_lag_ms, bool has_retention,
                       core::WallMs now) {
  if (min_lag_ms == 0) return false;
  const core::WallMs pause = std::max(min_lag_ms / kAgesPerLag, kMinAgePauseMs);
  core::Offset from = row.start;
  if (row.ages) {
    if (now - row.ages->back().at_ms < pause) return false;
    if (has_retention && untrimmed_ages(row) >= kMaxAgesWithRetention) return false;
    from = std::max(from, row.ages->back().end);
  }
  // The records that a fork shares become dirty when the fork is deleted.
  const CleanerProgress& progress = cleaner_row(row).progress;
  if (progress.floor <= from) from = std::max(from, progress.end);
  for (auto one = row.extents.rbegin(); one != row.extents.rend() && one->end > from; ++one) {
    if (one->newest_ms > now + pause) return true;
  }
  return false;
}

}  // namespace stream
