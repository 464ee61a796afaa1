#pragma once

#include <optional>

#include "base/core/time.h"

namespace cluster {

/// The time by which streams expire: the machine's wall clock, but for its jumps (rule P16). A
/// clock that is set a day forward must not delete what has a day to live, and one that is set back
/// must not keep it for ever. So a jump is believed only once it has held for an hour of monotonic
/// time; until then time goes on from where it was.
class ExpiryClock {
 public:
  /// What a clock may differ from the monotonic one between two looks and still be believed: it is
  /// being slewed.
  static constexpr core::WallMs kSlewed = 2'000;
  /// How long a jump must hold.
  static constexpr core::Time kHold = std::chrono::hours(1);
  /// For how long nobody may have told the time before a start: longer, and the clock may have
  /// jumped meanwhile.
  static constexpr core::WallMs kAway = 300'000;

  /// `told` is the time that the command log heard last of this node; 0: never.
  ExpiryClock(core::Time monotonic, core::WallMs wall, core::WallMs told);

  /// Looks at both clocks. To be called often.
  core::WallMs look(core::Time monotonic, core::WallMs wall);

  /// An operator says that the clock is right now.
  void believe();

  /// By how much the wall clock is ahead of what is believed; 0: not at all.
  core::WallMs doubted() const { return jump_ ? jump_->offset - offset_ : 0; }

 private:
  struct Jump {
    core::WallMs offset = 0;
    core::Time since{0};
  };

  core::WallMs offset_ = 0;  // Believed time minus monotonic time.
  std::optional<Jump> jump_;
};

}  // namespace cluster
