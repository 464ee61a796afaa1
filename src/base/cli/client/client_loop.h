#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "base/ports/task.h"

namespace app {

/// Runs a client's coroutine on a loop of its own until it returns; gives back what it returned.
int run_client(const std::function<ports::Task<int>(ports::asio::any_io_executor)>& body);

/// The same for a command that checks its `--timeout` between requests. If a request is still
/// unanswered five seconds after `timeout`, it prints an error and returns kFailed.
int run_client_within(const std::string& command, std::chrono::microseconds timeout,
                      const std::function<ports::Task<int>(ports::asio::any_io_executor)>& body);

/// Waits.
ports::Task<void> pause_for(std::chrono::microseconds time);

}  // namespace app
