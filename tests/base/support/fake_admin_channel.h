#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <utility>

#include "base/ports/admin_channel.h"
#include "base/ports/concurrency.h"

namespace tests {

/// Passes each request to a function.
class FakeAdminChannel final : public ports::AdminChannel {
 public:
  ports::Task<core::Result<ports::AdminResponse>> send(ports::AdminRequest request) override {
    co_return respond(request);
  }

  /// Runs a task that waits for nothing but this channel.
  template <class T>
  T run(ports::Task<T> task) {
    std::optional<T> result;
    boost::asio::io_context loop;
    ports::spawn(loop.get_executor(), ports::store_result(std::move(task), result));
    loop.run();
    return std::move(result).value();
  }

  std::function<core::Result<ports::AdminResponse>(const ports::AdminRequest&)> respond;
};

}  // namespace tests
