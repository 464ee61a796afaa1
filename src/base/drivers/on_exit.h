#pragma once

#include <memory>
#include <utility>

namespace drivers {

/// Calls `leave` at the end of a scope, also when the coroutine is cancelled there, unless what it
/// is about is gone: frames may be unwound after their executor's other users.
template <class Function>
class OnExit {
 public:
  OnExit(std::weak_ptr<void> alive, Function leave)
      : alive_(std::move(alive)), leave_(std::move(leave)) {}
  OnExit(const OnExit&) = delete;
  OnExit& operator=(const OnExit&) = delete;
  ~OnExit() {
    if (!alive_.expired()) leave_();
  }

 private:
  std::weak_ptr<void> alive_;
  Function leave_;
};

}  // namespace drivers
