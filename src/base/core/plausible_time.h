#pragma once

#include <algorithm>
#include <chrono>
#include <limits>

#include "base/core/check.h"
#include "base/core/future_time.h"
#include "base/core/time.h"

namespace core {

/// The longest downtime that a date allows for when no clock bounds the present.
inline constexpr WallMs kMaxUnseenDowntimeMs = WallMs{30} * 24 * 3600 * 1000;

/// The present, as the range of times that the known clocks allow. Data is dated with the latest
/// of them and deleted by the earliest, so that a wrong clock only delays a deletion.
///
/// Every decision to delete by age takes this type. It has no conversion from or to WallMs, and
/// the earliest time is available only through comparisons. See docs/internals/wall-clock.md.
class PlausibleTime {
 public:
  struct Bounds {
    WallMs earliest_ms = 0;
    WallMs latest_ms = 0;
    Time monotonic{0};
    bool is_exact = true;
    bool is_paused = false;
  };

  explicit PlausibleTime(const Bounds& bounds) : bounds_(bounds) {
    CHECK(bounds.earliest_ms <= bounds.latest_ms);
  }

  /// A time that no clock contradicts. The monotonic clock has the same value.
  static PlausibleTime exact(WallMs ms) {
    return PlausibleTime({ms, ms, std::chrono::milliseconds(ms)});
  }

  /// The date for data that is stored now. The true time is not later.
  WallMs date_ms() const { return bounds_.latest_ms; }
  /// The date for data that gets a better one once the time is exact. Until then it also allows for
  /// a wrong clock during a downtime.
  WallMs provisional_date_ms() const { return date_ms() + (is_exact() ? 0 : kMaxUnseenDowntimeMs); }
  Time monotonic() const { return bounds_.monotonic; }

  /// Whether all clocks agree. Only then is a date fit to be stored where it cannot be corrected.
  bool is_exact() const { return bounds_.is_exact; }
  /// Whether nothing may be deleted by age. All three `has_` methods then return false.
  bool is_paused() const { return bounds_.is_paused; }

  bool has_passed(WallMs deadline_ms) const { return deadline_ms <= cutoff_ms(0) && !is_paused(); }
  bool has_aged(WallMs date_ms, WallMs age_ms) const {
    return date_ms <= cutoff_ms(age_ms) && !is_paused();
  }
  /// Whether data that existed at the monotonic time `since` has this age, whatever its date.
  bool has_elapsed(Time since, WallMs age_ms) const {
    return elapsed_ms(since) >= age_ms && !is_paused();
  }

  /// The newest date that has this age. While deletion is paused, it is before every date.
  WallMs cutoff_ms(WallMs age_ms) const {
    return is_paused() ? std::numeric_limits<WallMs>::min() : bounds_.earliest_ms - age_ms;
  }
  /// The time until the deadline passes, if no clock jumps. 0: it has passed.
  WallMs until_ms(WallMs deadline_ms) const {
    return std::max(deadline_ms, bounds_.earliest_ms) - bounds_.earliest_ms;
  }
  WallMs elapsed_ms(Time since) const {
    return std::chrono::duration_cast<std::chrono::milliseconds>(monotonic() - since).count();
  }

  /// Whether a stored date came from a clock that was wrong, or that may have been.
  bool is_future(WallMs stored_ms) const { return is_from_the_future(stored_ms, date_ms()); }
  /// Replaces a date in the future by the present one, because stored data exists already.
  WallMs corrected(WallMs stored_ms) const {
    return is_exact() && is_future(stored_ms) ? date_ms() : stored_ms;
  }

 private:
  Bounds bounds_;
};

}  // namespace core
