#include "base/adapters/clock/asio_timers.h"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <ctime>

namespace adapters {

namespace asio = ports::asio;

core::Time AsioTimers::now() const {
  timespec time{};
  ::clock_gettime(CLOCK_BOOTTIME, &time);
  return std::chrono::duration_cast<core::Time>(std::chrono::seconds(time.tv_sec) +
                                                std::chrono::nanoseconds(time.tv_nsec));
}

core::WallMs AsioTimers::wall_now() const {
  const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(since_epoch).count();
}

ports::Task<void> AsioTimers::sleep_until(core::Time wake_at) {
  const auto executor = co_await asio::this_coro::executor;
  for (;;) {
    asio::steady_timer timer(executor, std::max(wake_at - now(), core::Time(0)));
    const auto [cancelled] = co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
    if (cancelled || now() >= wake_at) co_return;
  }
}

}  // namespace adapters
