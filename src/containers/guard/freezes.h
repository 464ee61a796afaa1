#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

#include "base/core/time.h"
#include "containers/guard/board.h"

namespace guard {

/// The runs that are frozen for a snapshot, each with the time at which it must be thawed. It is
/// not stored: a guard that starts thaws every run. Nothing here allocates.
class Freezes {
 public:
  static constexpr std::size_t kMaxRuns = 512;  // Frozen or recovering at one time, on one node.

  /// Records a freeze until `thaw_at`. The run counts as recovering for `recovery` after its thaw.
  Verdict freeze(std::string_view run, core::Time thaw_at, core::Time recovery, core::Time now);

  /// Ends the freeze. past: it had ended already, so the run may have made progress.
  Verdict thaw(std::string_view run, core::Time now);

  /// Ends the freezes whose time has come, and calls `thaw_run` with each of their runs.
  template <class Thaw>
  void pass(core::Time now, Thaw thaw_run) {
    for (Entry& entry : entries_) {
      if (!entry.is_frozen || now < entry.thaw_at) continue;
      entry.is_frozen = false;
      thaw_run(std::string_view(entry.name.data()));
    }
  }

  /// When pass() has something to do next.
  std::optional<core::Time> next_due() const;

  bool is_frozen(std::string_view run) const;

  /// Whether the run is frozen, or may still fail its health check because it was.
  bool is_recovering(std::string_view run, core::Time now) const;

 private:
  struct Entry {
    std::array<char, kLongestRun + 1> name{};
    core::Time thaw_at{};
    core::Time recovery{};
    bool is_frozen = false;

    bool is_used(core::Time now) const { return is_frozen || now < thaw_at + recovery; }
  };

  /// kMaxRuns: there is none.
  std::size_t index_of(std::string_view run) const;

  std::array<Entry, kMaxRuns> entries_{};
};

}  // namespace guard
