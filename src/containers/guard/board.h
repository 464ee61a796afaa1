#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <type_traits>

#include "base/core/time.h"

namespace guard {

constexpr std::size_t kLongestRun = 191;  // Bytes of a run's name.
constexpr std::size_t kMostRuns = 4096;   // On one node, those that are not released yet included.

/// What a guard says to what it is asked. Numbers of the protocol: only ever appended.
enum class Verdict : std::uint32_t {
  done = 0,
  fenced = 1,     // The deadline has passed, and this does not open it.
  past = 2,       // The new deadline is over already.
  not_found = 3,  // No such run is watched.
  killed = 4,     // That run was killed: it never runs again.
  full = 5,       // kMostRuns are watched.
  invalid = 6,    // Not a name that a run may have.
  busy = 7,       // Something still runs in it.
  failed = 8,     // The system refused; the answer says what.
};

/// One start of one container.
struct Watched {
  std::array<char, kLongestRun + 1> name{};
  std::int64_t grace_us = 0;
  std::uint8_t is_used = 0;
  std::uint8_t is_doomed = 0;  // To be killed whenever something is in it; for good.

  std::string_view run() const { return name.data(); }
};

/// Everything that a guard knows, and every decision that it takes: until when which runs may go
/// on. The process (containers/guard/process.h) and its simulated twin carry out one rule: whatever
/// is doomed is killed, as often as something turns up in it.
///
/// Plain memory of a fixed size. It lies in a file of the system's memory, so that it outlives the
/// process at whatever instruction that dies; nothing here allocates. docs/internals/guard.md has
/// the layout.
///
/// All times are CLOCK_BOOTTIME.
class Board {
 public:
  static constexpr std::uint32_t kVersion = 1;

  /// May be called again for the same run. The run is doomed `grace` after the deadline.
  Verdict watch(std::string_view run, core::Time grace, core::Time now);

  /// Forgets a run in which nothing is left.
  Verdict release(std::string_view run);

  Verdict doom(std::string_view run);

  /// Takes up a run of which nothing is known but that it has a cgroup: it is doomed.
  Verdict adopt(std::string_view run);

  /// Moves the deadline. Only an opening does once it has passed (rule Q23), and nothing saves a
  /// run that is doomed.
  Verdict renew(core::Time deadline, bool opens, core::Time now);

  /// Dooms what may not go on any longer. True if there was any.
  bool pass(core::Time now);

  /// When `pass` has something to do next; none: never, as things are.
  std::optional<core::Time> next_due() const;

  bool is_open(core::Time now) const { return now < deadline(); }
  core::Time deadline() const { return core::Time(deadline_us_); }

  const Watched* find(std::string_view run) const;

  /// Calls `see` with each run that is watched.
  template <class See>
  void each(See see) const {
    for (std::size_t i = 0; i < end_; ++i) {
      if (runs_[i].is_used != 0) see(runs_[i]);
    }
  }

  /// Whether `name` can name a run: it becomes a directory of the system's.
  static bool is_name(std::string_view name);

 private:
  Watched* entry_of(std::string_view run);
  Verdict add(std::string_view run, core::Time grace, bool is_doomed);

  std::int64_t deadline_us_ = 0;
  std::uint64_t end_ = 0;  // Entries from here on have never been used.
  std::array<Watched, kMostRuns> runs_{};
};

static_assert(std::is_trivially_copyable_v<Board>);

}  // namespace guard
