#pragma once

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <chrono>

#include "base/adapters/await.h"
#include "base/core/time.h"
#include "base/ports/concurrency.h"

namespace adapters::network {

namespace asio = ports::asio;

/// After a failed accept, such as for a lack of descriptors.
inline constexpr core::Time kAcceptPause = std::chrono::milliseconds(100);

inline ports::Task<void> sleep_for(core::Time time) {
  asio::steady_timer timer(co_await asio::this_coro::executor, time);
  co_await timer.async_wait(kAwait);
}

/// Cancels the task if it takes longer than `limit`.
inline ports::Task<void> with_time_limit(ports::Task<void> task, core::Time limit) {
  co_await ports::first_of(std::move(task), sleep_for(limit));
}

}  // namespace adapters::network
