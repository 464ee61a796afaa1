#include "base/drivers/rounds.h"

namespace drivers {

ports::Task<core::Result<void>> Rounds::ask() {
  const std::uint64_t wanted = begun_ + 1;
  while (done_ < wanted) {
    if (is_running_) {
      co_await ended_.wait();
      continue;
    }
    is_running_ = true;
    if (timers_.now() < not_before_) co_await timers_.sleep_until(not_before_);
    begun_ += 1;
    not_before_ = timers_.now() + pause_;
    answer_ = co_await question_();
    done_ = begun_;
    is_running_ = false;
    ended_.notify_all();
  }
  co_return answer_;
}

}  // namespace drivers
