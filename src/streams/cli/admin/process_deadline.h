#pragma once

#include <cstdlib>
#include <future>
#include <string>
#include <thread>
#include <utility>

#include "base/cli/command.h"
#include "base/core/time.h"

namespace app {

/// Prints an error and ends the process unless it is destroyed within `timeout`. Unlike a timer, it
/// also ends calls that block in a database client or on a hung mount.
class ProcessDeadline {
 public:
  ProcessDeadline(std::string command, core::Time timeout, std::string error)
      : thread_([done = done_.get_future(), command = std::move(command), timeout,
                 error = std::move(error)] {
          if (done.wait_for(timeout) == std::future_status::ready) return;
          std::_Exit(complain(command, error, kFailed));
        }) {}
  ~ProcessDeadline() { done_.set_value(); }

 private:
  std::promise<void> done_;
  std::jthread thread_;
};

}  // namespace app
