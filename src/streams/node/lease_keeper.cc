#include "streams/node/lease_keeper.h"

namespace drivers {

ports::Task<void> LeaseKeeper::run() {
  while (!is_released_) {
    if (timers_.now() < rests_until_) {
      co_await timers_.sleep_until(rests_until_);
      continue;
    }
    const core::Time asked = timers_.now();
    const auto holder = co_await lease_.acquire(self_, ttl_);
    if (is_released_) break;
    if (timers_.now() < rests_until_) {  // It was handed on meanwhile.
      (void)co_await lease_.release(self_);
      continue;
    }
    if (holder) {
      holder_ = *holder;
      held_until_ = *holder == self_ ? asked + ttl_ : core::Time{0};
    }
    co_await timers_.sleep_until(asked + ttl_ / 4);
  }
}

ports::Task<void> LeaseKeeper::hand_on() {
  rests_until_ = timers_.now() + ttl_;
  held_until_ = core::Time{0};
  holder_.reset();
  (void)co_await lease_.release(self_);
}

ports::Task<void> LeaseKeeper::release() {
  is_released_ = true;
  held_until_ = core::Time{0};
  (void)co_await lease_.release(self_);
}

}  // namespace drivers
