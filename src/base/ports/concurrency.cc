#include "base/ports/concurrency.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace ports {

void spawn(const asio::any_io_executor& executor, Task<void> task) {
  asio::co_spawn(executor, std::move(task), asio::detached);
}

Task<void> run_on(const asio::any_io_executor& executor, Task<void> task) {
  return asio::co_spawn(executor, std::move(task), asio::use_awaitable);
}

Task<void> both_of(Task<void> first, Task<void> second) {
  return asio::experimental::awaitable_operators::operator&&(std::move(first), std::move(second));
}

Task<std::variant<std::monostate, std::monostate>> first_of(Task<void> first, Task<void> second) {
  return asio::experimental::awaitable_operators::operator||(std::move(first), std::move(second));
}

}  // namespace ports
