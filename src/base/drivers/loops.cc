#include "base/drivers/loops.h"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <utility>

namespace drivers {

namespace asio = ports::asio;

Loops::Loops(asio::any_io_executor executor) : executor_(executor), ended_(std::move(executor)) {}

void Loops::spawn(ports::Task<void> loop) {
  running_ += 1;
  signals_.push_back(std::make_unique<asio::cancellation_signal>());
  auto on_end = [this, alive = std::weak_ptr<void>(alive_)](std::exception_ptr) {
    if (alive.expired()) return;
    running_ -= 1;
    ended_.notify_all();
  };
  asio::co_spawn(executor_, std::move(loop),
                 asio::bind_cancellation_slot(signals_.back()->slot(), std::move(on_end)));
}

ports::Task<void> Loops::end() {
  for (const auto& signal : signals_) signal->emit(asio::cancellation_type::all);
  while (running_ > 0) co_await ended_.wait();
}

}  // namespace drivers
