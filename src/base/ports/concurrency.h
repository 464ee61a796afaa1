#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/ports/task.h"

// Ways to run tasks concurrently. Asio's own take seconds to compile for each result type and each
// translation unit, so these functions instantiate them once, for Task<void>.

namespace ports {

/// Starts the task on the executor, and does not wait for it.
void spawn(const asio::any_io_executor& executor, Task<void> task);

/// Runs the task on the executor, then resumes the caller on its own. Passes a cancellation on.
Task<void> run_on(const asio::any_io_executor& executor, Task<void> task);

/// Runs both tasks until both have ended.
Task<void> both_of(Task<void> first, Task<void> second);

/// Runs both tasks until one ends, then cancels the other and waits for it. The index of the result
/// identifies the task that ended first.
Task<std::variant<std::monostate, std::monostate>> first_of(Task<void> first, Task<void> second);

/// Runs the task and stores its result. Read `result` only after the returned task has ended.
template <class T>
Task<void> store_result(Task<T> task, std::optional<T>& result) {
  result.emplace(co_await std::move(task));
}

inline Task<void> store_result(Task<void> task, std::optional<std::monostate>& result) {
  result.emplace();
  return task;
}

namespace detail {

template <class T>
using ValueOf = std::conditional_t<std::is_void_v<T>, std::monostate, T>;

template <class T>
Task<void> drop_result(Task<T> task) {
  co_await std::move(task);
}

}  // namespace detail

template <class T>
void spawn(const asio::any_io_executor& executor, Task<T> task) {
  spawn(executor, detail::drop_result(std::move(task)));
}

template <class T>
Task<T> run_on(asio::any_io_executor executor, Task<T> task) {
  std::optional<T> result;
  co_await run_on(executor, store_result(std::move(task), result));
  co_return std::move(*result);
}

template <class A, class B, class Either = std::variant<detail::ValueOf<A>, detail::ValueOf<B>>>
Task<Either> first_of(Task<A> first, Task<B> second) {
  std::optional<detail::ValueOf<A>> a;
  std::optional<detail::ValueOf<B>> b;
  const auto ended =
      co_await first_of(store_result(std::move(first), a), store_result(std::move(second), b));
  if (ended.index() == 0) co_return Either(std::in_place_index<0>, std::move(*a));
  co_return Either(std::in_place_index<1>, std::move(*b));
}

template <class A, class B, class C,
          class Any = std::variant<detail::ValueOf<A>, detail::ValueOf<B>, detail::ValueOf<C>>>
Task<Any> first_of(Task<A> first, Task<B> second, Task<C> third) {
  auto ended = co_await first_of(first_of(std::move(first), std::move(second)), std::move(third));
  if (ended.index() == 1) co_return Any(std::in_place_index<2>, std::get<1>(std::move(ended)));
  auto& inner = std::get<0>(ended);
  if (inner.index() == 0) co_return Any(std::in_place_index<0>, std::get<0>(std::move(inner)));
  co_return Any(std::in_place_index<1>, std::get<1>(std::move(inner)));
}

}  // namespace ports
