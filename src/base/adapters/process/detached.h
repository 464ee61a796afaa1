#pragma once

#include <future>
#include <thread>
#include <utility>

namespace adapters {

/// Runs a call that can hang in the kernel on a thread that nobody joins. Unlike with std::async,
/// the caller can drop the future without waiting, so `call` must own everything that it uses.
template <class Call>
auto run_detached(Call call) {
  std::packaged_task<decltype(call())()> task(std::move(call));
  auto result = task.get_future();
  std::thread(std::move(task)).detach();
  return result;
}

}  // namespace adapters
