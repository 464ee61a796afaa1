#pragma once

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/cli/quantity.h"
#include "base/ports/task.h"
#include "main/doctor/findings.h"

namespace app::doctor {

// Facts about this machine. Everything here blocks, and changes nothing.

DirectoryFacts inspect_directory(const std::string& path);
/// `address` has an IP address or `localhost`.
PortFacts inspect_port(const HostPort& address);
std::optional<bool> is_clock_synchronized();
CgroupFacts inspect_cgroups();

/// Runs a check of `path` on another thread, and reports a failure after five seconds: a network
/// mount can block forever. `run` must own everything that it uses.
Finding unless_hung(const std::string& check, const std::string& path,
                    std::function<Finding()> run);

/// `loop` has not run before.
template <class T>
T run_to_end(boost::asio::io_context& loop, ports::Task<T> task) {
  std::optional<T> result;
  boost::asio::co_spawn(loop, std::move(task), [&](const std::exception_ptr& error, T value) {
    if (error) std::rethrow_exception(error);
    result = std::move(value);
  });
  while (!result) loop.run_one();
  return std::move(*result);
}

}  // namespace app::doctor
