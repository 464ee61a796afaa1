#include "base/cluster/expiry_clock.h"

#include <cstdlib>

namespace cluster {
namespace {

core::WallMs ms(core::Time time) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
}

}  // namespace

ExpiryClock::ExpiryClock(core::Time monotonic, core::WallMs wall, core::WallMs told)
    : offset_(wall - ms(monotonic)) {
  const bool may_have_jumped = told != 0 && (wall < told - kSlewed || wall > told + kAway);
  if (!may_have_jumped) return;
  jump_ = Jump{offset_, monotonic};
  offset_ = told - ms(monotonic);
}

void ExpiryClock::believe() {
  if (jump_) offset_ = jump_->offset;
  jump_.reset();
}

core::WallMs ExpiryClock::look(core::Time monotonic, core::WallMs wall) {
  const core::WallMs seen = wall - ms(monotonic);
  if (std::abs(seen - offset_) <= kSlewed) {
    offset_ = seen;
    jump_.reset();
  } else if (!jump_ || std::abs(seen - jump_->offset) > kSlewed) {
    jump_ = Jump{seen, monotonic};
  } else if (monotonic - jump_->since >= kHold) {
    offset_ = seen;
    jump_.reset();
  } else {
    jump_->offset = seen;
  }
  return ms(monotonic) + offset_;
}

}  // namespace cluster
