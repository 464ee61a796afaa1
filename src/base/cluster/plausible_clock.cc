#include "base/cluster/plausible_clock.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace cluster {
namespace {

core::WallMs monotonic_ms(ClockReading reading) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(reading.monotonic).count();
}

}  // namespace

core::WallMs last_known_time(const Nodes& nodes, core::NodeId self) {
  const NodeRow* own = nodes.find(self);
  if (own != nullptr && own->told_ms != 0) return own->told_ms;
  core::WallMs latest_ms = 0;
  for (const auto& [id, row] : nodes.rows) {
    // A node that adopted the time of a live one could not show that this time is wrong.
    if (id != self && !row.fenced) return 0;
    latest_ms = std::max(latest_ms, row.told_ms);
  }
  return latest_ms;
}

PlausibleClock::PlausibleClock(const Options& options, ClockReading reading)
    : options_(options),
      own_(reading.monotonic, reading.wall_ms, options.last_report_ms),
      others_(options.self, options.tolerance_ms),
      is_downtime_unknown_(own_.doubted() < -ExpiryClock::kAway),
      accepted_offset_ms_(own_.look(reading.monotonic, reading.wall_ms) - monotonic_ms(reading)),
      highest_offset_ms_(accepted_offset_ms_) {}

core::WallMs PlausibleClock::report_ms(ClockReading reading) {
  const core::WallMs accepted_ms = own_.look(reading.monotonic, reading.wall_ms);
  if (own_.doubted() >= 0) is_downtime_unknown_ = false;
  const core::WallMs offset_ms = accepted_ms - monotonic_ms(reading);
  if (std::abs(offset_ms - std::exchange(accepted_offset_ms_, offset_ms)) > ExpiryClock::kSlewed) {
    others_.forget();
  }
  // A time that the wall clock has shown stays plausible until all clocks agree on another.
  const core::WallMs shown_ms = std::max(accepted_ms, reading.wall_ms) - monotonic_ms(reading);
  const bool is_settled = doubted() == 0 && (others_.is_agreed() || is_disputed());
  highest_offset_ms_ = is_settled ? shown_ms : std::max(highest_offset_ms_, shown_ms);
  return accepted_ms;
}

core::PlausibleTime PlausibleClock::now(ClockReading reading) {
  const core::WallMs accepted_ms = report_ms(reading);
  const core::WallMs earliest_ms = std::min(accepted_ms, reading.wall_ms);
  core::WallMs latest_ms = monotonic_ms(reading) + highest_offset_ms_;
  if (is_downtime_unknown_) latest_ms += core::kMaxUnseenDowntimeMs;
  for (const auto& [id, other] : dissenters_) {
    latest_ms = std::max(latest_ms, monotonic_ms(reading) + other.offset_ms);
  }
  const core::WallMs offset_ms = earliest_ms - monotonic_ms(reading);
  if (std::abs(offset_ms - earliest_offset_ms_) > ExpiryClock::kSlewed) {
    earliest_offset_ms_ = offset_ms;
    jumps_ += 1;
  }
  const bool is_agreed = dissenters_.empty() && others_.is_agreed();
  return core::PlausibleTime({.earliest_ms = earliest_ms,
                              .latest_ms = latest_ms,
                              .monotonic = reading.monotonic,
                              .is_exact = is_agreed && doubted() == 0,
                              .is_paused = !is_agreed || options_.is_paused});
}

void PlausibleClock::compare(const Nodes& nodes, ClockReading reading) {
  (void)report_ms(reading);
  if (doubted() != 0 && ClockComparison::is_confirmed(nodes, options_.self, reading.wall_ms)) {
    own_.believe();
  }
  (void)others_.look(nodes, report_ms(reading));
  for (const auto& [id, row] : nodes.rows) {
    if (others_.agrees(id)) dissenters_.erase(id);
    if (!others_.differs(id)) continue;
    const auto [known, is_new] = dissenters_.try_emplace(id);
    if (!is_new && known->second.report_ms == row.told_ms && !known->second.left_at) continue;
    // A report can be one interval old when this node first sees it.
    const core::WallMs time_ms = row.told_ms + ClockComparison::kTellAgain;
    known->second = {.report_ms = row.told_ms, .offset_ms = time_ms - monotonic_ms(reading)};
  }
  // A node that leaves may have had the right clock. It counts for as long as a jump is doubted,
  // unless another node has this node's time.
  for (auto at = dissenters_.begin(); at != dissenters_.end();) {
    std::optional<core::Time>& left_at = at->second.left_at;
    if (!left_at && !others_.differs(at->first)) left_at = reading.monotonic;
    const bool is_over =
        left_at && (others_.any_agrees() || reading.monotonic - *left_at >= ExpiryClock::kHold);
    at = is_over ? dissenters_.erase(at) : std::next(at);
  }
}

core::WallMs PlausibleClock::believe(ClockReading reading) {
  (void)report_ms(reading);
  const core::WallMs jump_ms = doubted();
  own_.believe();
  std::erase_if(dissenters_, [](const auto& other) { return other.second.left_at.has_value(); });
  return jump_ms;
}

std::vector<core::NodeId> PlausibleClock::dissenters() const {
  std::vector<core::NodeId> ids;
  ids.reserve(dissenters_.size());
  for (const auto& [id, other] : dissenters_) ids.push_back(id);
  return ids;
}

}  // namespace cluster
